"""The Airflow cluster policy. Airflow loads it through the entry point airflow.policy."""

from __future__ import annotations

from functools import wraps
from typing import Any

from airflow.policies import hookimpl

from .._errors import log, tolerate
from . import host
from .attempt import Attempt
from .graph import provider_class
from .operators import ADAPTERS, CLOSERS
from .settings import setting


def task_policy(task: Any) -> None:
    """Instrument a supported operator. This runs while DAGs are parsed, so it makes no request."""
    with tolerate("cannot apply the cluster policy"):
        # The class is wrapped because Airflow copies tasks, and creates mapped ones later.
        kind = provider_class(task, {*ADAPTERS, *CLOSERS})
        if kind and setting("api") and "_karasu" not in vars(kind):
            kind._karasu = True
            kind.execute = _wrap_execute(kind.execute)
            kind.resume_execution = _wrap_resume(kind.resume_execution)


if host.version() >= host.MIN_VERSION:
    hookimpl(task_policy)
else:
    log.warning("karasu: the cluster policy is off: it needs Airflow %d.%d", *host.MIN_VERSION)


def _wrap_execute(execute: Any) -> Any:
    @wraps(execute)
    def wrapper(self: Any, context: Any, *args: Any, **kwargs: Any) -> Any:
        attempt = Attempt(self, context)
        return attempt.around(attempt.begin, lambda: execute(self, context, *args, **kwargs))

    return wrapper


def _wrap_resume(resume: Any) -> Any:
    @wraps(resume)
    def wrapper(self: Any, next_method: str, next_kwargs: Any, context: Any) -> Any:
        attempt = Attempt(self, context)
        return attempt.around(
            lambda: attempt.resume(submits=next_method == "execute"),
            lambda: resume(self, next_method, next_kwargs, context),
        )

    return wrapper
