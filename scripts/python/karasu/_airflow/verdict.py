"""The state that Airflow 3's task runner gives a task after its operator has completed."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any

from .._errors import tolerate
from . import host

# The runner calls the callbacks of one of these kinds in the task's process, unless it defers.
_RESULTS = {
    "on_success_callback": "SUCCEEDED",
    "on_skipped_callback": "EXCUSED",
    "on_retry_callback": "FAILED",
    "on_failure_callback": "FAILED",
}


def subscribe(task: Any, instance: Any, receive: Callable[[str], None]) -> bool:
    """Pass the task's RunResult to receive once it is decided, and report whether it will be."""
    if host.version() < (3,) or getattr(instance, "task", None) is not task:
        return False
    for kind, result in _RESULTS.items():
        # The running task is a shallow copy, so its lists are replaced rather than changed.
        own = getattr(task, kind) or ()
        setattr(task, kind, [partial(_deliver, receive, result), *own])
    return True


def _deliver(receive: Callable[[str], None], result: str, _context: Any) -> None:
    with tolerate("the run was not reported"):
        receive(result)
