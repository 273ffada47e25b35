"""Wrappers around the operators' methods.

Classes are wrapped, because Airflow copies tasks and creates mapped ones later. Every class is
wrapped, because a template file or a callable may use the macro without the policy seeing it.
"""

from __future__ import annotations

import inspect
import sys
from collections.abc import Callable
from contextvars import ContextVar
from functools import partial, wraps
from typing import Any

from .attempt import Attempt
from .graph import provider_base
from .operators import ADAPTERS

_active: ContextVar[Attempt | None] = ContextVar("karasu_attempt", default=None)


def instrument(kind: type) -> None:
    """Make the tasks of an operator class run inside an Attempt."""
    _wrap(kind, "execute", _execute)
    _wrap(kind, "resume_execution", _resume)
    if provider := provider_base(kind, ADAPTERS):  # A subclass may have its own execute.
        _wrap(provider, "execute", _execute)


def is_instrumented(task: Any) -> bool:
    """Report whether the task's outcome will be seen."""
    return hasattr(type(task).execute, "_karasu")


def _wrap(kind: type, name: str, through: Callable[..., Any]) -> None:
    owner = next(base for base in kind.__mro__ if name in vars(base))
    method = vars(owner)[name]
    plain = inspect.isfunction(method) and not inspect.iscoroutinefunction(method)
    if not plain or hasattr(method, "_karasu"):
        return

    @wraps(method)
    def wrapper(self: Any, *args: Any, **kwargs: Any) -> Any:
        return through(owner, self, partial(method, self, *args, **kwargs), args, kwargs)

    vars(wrapper)["_karasu"] = True
    setattr(owner, name, wrapper)


def _execute(owner: type, task: Any, call: Callable[[], Any], args: Any, kwargs: Any) -> Any:
    context = args[0] if args else kwargs.get("context")
    submits = owner is provider_base(type(task), ADAPTERS)
    if outer := _active.get():
        if not (submits and outer.hand_over(task)):
            if submits and task is not outer.task:
                outer.note_nested(task)
            return call()
    elif not _is_running(task, context):
        return call()
    attempt = Attempt.of(task, context)
    return _run(attempt, partial(attempt.begin, submits=submits), call)


def _resume(owner: type, task: Any, call: Callable[[], Any], args: Any, kwargs: Any) -> Any:
    given = {**dict(zip(("next_method", "next_kwargs", "context"), args)), **kwargs}
    if _active.get() or not _is_running(task, given.get("context")):
        return call()
    attempt = Attempt.of(task, given["context"])
    return _run(attempt, partial(attempt.resume, submits=given["next_method"] == "execute"), call)


def _is_running(task: Any, context: Any) -> bool:
    """Report whether Airflow runs an operator as a task, as opposed to a test or a callback."""
    instance = context.get("ti") if hasattr(context, "get") else None
    return instance is not None and instance.task_id == getattr(task, "task_id", None)


def _run(attempt: Attempt, prepare: Callable[[], None], call: Callable[[], Any]) -> Any:
    def prepare_and_watch() -> None:
        prepare()
        if attempt.report:
            _instrument_loaded_operators()

    token = _active.set(attempt)
    try:
        return attempt.around(prepare_and_watch, call)
    finally:
        _active.reset(token)


def _instrument_loaded_operators() -> None:
    """Wrap the supported operators that a callable may use although no task has their class."""
    for name, module in list(sys.modules.items()):
        if name.startswith("airflow.providers.") and ".operators." in name:
            for operator in ADAPTERS.keys() & vars(module).keys():
                _wrap(vars(module)[operator], "execute", _execute)
