"""The section [karasu] of Airflow's configuration."""

from __future__ import annotations

import re
from fnmatch import fnmatchcase
from importlib import import_module
from typing import Any

from .._client import Client
from . import host

# The daemon may take this long before a task, and again after it. Many tasks start at midnight.
WAIT_SECONDS = 10.0

TARGET_TAG = "karasu:target="
_UNIT_SECONDS = {"h": 3600, "m": 60, "s": 1}
_DURATION_PART = re.compile(r"(\d+(?:\.\d+)?)([hms])")


def setting(name: str) -> str:
    """Return an option, or "" if it is not set."""
    return str(import_module("airflow.configuration").conf.get("karasu", name, fallback=""))


def _entries(name: str) -> list[str]:
    return re.sub(r"\s*=\s*", "=", setting(name)).replace(",", " ").split()


def _names(pattern: str, task: Any) -> bool:
    return fnmatchcase(f"{task.dag_id}.{task.task_id}", pattern)


def matches(name: str, task: Any) -> bool:
    """Report whether one of an option's patterns matches a task's DAG.TASK."""
    return any(_names(pattern, task) for pattern in _entries(name))


def target_seconds(task: Any) -> float:
    """Return the deadline that the user has set for a task, or 0. Raises ValueError."""
    entries = (entry.partition("=") for entry in _entries("targets"))
    given = [duration for pattern, _, duration in entries if _names(pattern, task)]
    tags = sorted(tag for tag in task.dag.tags or () if tag.startswith(TARGET_TAG))
    given += [tag.removeprefix(TARGET_TAG) for tag in tags]
    if not given:
        return 0
    parts = _DURATION_PART.findall(given[0])
    seconds = sum(float(number) * _UNIT_SECONDS[unit] for number, unit in parts)
    if not seconds or _DURATION_PART.sub("", given[0]):
        raise ValueError(f"the target {given[0]!r} is not a duration")
    return seconds


def client() -> Client:
    """Return a client of the configured daemon."""
    api = setting("api")
    return Client(
        "" if api.startswith("/") else api,
        home=api if api.startswith("/") else "",
        token=_token(),
        token_file=setting("token_file"),
        ca_file=setting("ca_file"),
        state_dir=setting("state_dir"),
        job_timeout=WAIT_SECONDS,
    )


def _token() -> str:
    if not (conn_id := setting("conn_id")):
        return ""
    if not (token := host.connection(conn_id).password):
        raise ValueError(f"the connection {conn_id} has no password; store the token there")
    return str(token)
