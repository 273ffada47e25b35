"""The Airflow cluster policy. Airflow loads it through the entry point airflow.policy."""

from __future__ import annotations

from typing import Any

from airflow.policies import hookimpl

from .._errors import log, tolerate
from . import host
from .instrument import instrument
from .settings import setting


def task_policy(task: Any) -> None:
    """Instrument a task's operator. This runs while DAGs are parsed, so it makes no request."""
    with tolerate("cannot apply the cluster policy"):
        if setting("api"):
            instrument(getattr(task, "operator_class", type(task)))


if host.version() >= host.MIN_VERSION:
    hookimpl(task_policy)
else:
    log.warning("karasu: the cluster policy is off: it needs Airflow %d.%d", *host.MIN_VERSION)
