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


def running_context() -> Any:
    """Return the context of the task that this process runs, or None."""
    module = "airflow.sdk" if version() >= (3,) else "airflow.operators.python"
    get_current_context = import_module(module).get_current_context
    try:
        return get_current_context()
    except Exception:  # Its type depends on the version.
        return None


def load_dags(folder: str) -> Any:
    """Parse a folder of DAG files into a DagBag; "" is Airflow's own folder."""
    module = "airflow.dag_processing.dagbag" if version() >= (3, 2) else "airflow.models.dagbag"
    return import_module(module).DagBag(folder or None)
