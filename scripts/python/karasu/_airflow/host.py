"""The parts of Airflow that moved between its versions."""

from __future__ import annotations

import re
from importlib import import_module
from typing import Any

MIN_VERSION = (2, 10)


def version() -> tuple[int, ...]:
    """Return Airflow's major and minor version."""
    return tuple(map(int, re.findall(r"\d+", import_module("airflow").__version__)[:2]))


def connection(conn_id: str) -> Any:
    """Return a connection from any of Airflow's secrets backends."""
    module = "airflow.sdk" if version() >= (3, 1) else "airflow.hooks.base"
    return import_module(module).BaseHook.get_connection(conn_id)
