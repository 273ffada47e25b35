"""What the policy will do with each task, as far as the parsed DAGs show."""

from __future__ import annotations

import inspect
import re
from contextlib import suppress
from dataclasses import dataclass, replace
from enum import Enum
from importlib import import_module
from typing import Any

from . import eligibility
from .cluster import Cluster
from .daemon import Daemon
from .definition import Definition
from .eligibility import USE_MACRO, Obstacle
from .graph import operator_class
from .operators import Adapter, adapter_for

_MACRO = re.compile(r"karasu\W{1,3}nodes\b")
_TEMPLATE = re.compile(r"\{\{.*?\}\}")


class Status(str, Enum):
    """How much the policy does for a task."""

    TUNED, OBSERVED, SKIPPED = "tuned", "observed", "skipped"


@dataclass(frozen=True)
class Coverage:
    """A task's status, its reason, and the edit that would change it."""

    task: str
    operator: str
    status: Status
    reason: str = ""
    edit: str = ""


class _Unmapped:
    """A mapped task, with the options that its instances will share."""

    def __init__(self, task: Any) -> None:
        self._task = task

    def __getattr__(self, name: str) -> Any:
        if name in self._task.partial_kwargs:
            return self._task.partial_kwargs[name]
        for base in self._task.operator_class.__mro__:
            option = inspect.signature(base.__init__).parameters.get(name)
            if option and option.default is not option.empty and not hasattr(self._task, name):
                return option.default
        return getattr(self._task, name)


def survey(dags: Any) -> list[Coverage]:
    """Classify all tasks, in the order of their names. Raises KarasuError without a daemon."""
    variable = import_module("airflow.models").Variable.get(eligibility.SWITCH, "on")
    switch = eligibility.switched_off(variable)
    tasks = [task for dag in dags for task in dag.tasks]
    return sorted((_classify(task, switch) for task in tasks), key=lambda c: c.task)


def _classify(task: Any, switch: Obstacle | None) -> Coverage:
    row = Coverage(f"{task.dag_id}.{task.task_id}", operator_class(task).__name__, Status.SKIPPED)
    adapter = adapter_for(_Unmapped(task) if hasattr(task, "partial_kwargs") else task)
    by_macro, by_name = _uses_macro(task), eligibility.is_observed_by_name(task)
    if not (by_macro or by_name or adapter.format) and (cluster := _cluster_around(task)):
        creator = _classify(cluster.creator, switch)
        return replace(row, status=creator.status, reason=f"part of the run of {creator.task}")

    definition, late = (None, False) if by_macro else _read(adapter)
    if not (by_macro or definition or late or by_name):
        reason = "the task has no Spark definition that Karasu can read, and no pattern names it"
        return replace(row, reason=reason, edit=f"add it to [karasu] observe, or {USE_MACRO}")

    created = Cluster.created_by(task) if adapter.may_create_cluster(by_macro=by_macro) else None
    obstacle = _size_obstacle(adapter, definition) if definition else None
    if adapter.format and not (by_macro or definition or late):
        obstacle = Obstacle("the task has no Spark definition as a dict", USE_MACRO)
    obstacle = obstacle or eligibility.obstacle(adapter, created, by_macro=by_macro) or switch
    if obstacle:
        return replace(row, status=Status.OBSERVED, reason=obstacle.reason, edit=obstacle.remedy)
    if not (task.retries or created):
        reason = "without a retry, it makes no trial, and keeps a size that has worked"
        return replace(row, status=Status.TUNED, reason=reason, edit="set retries=1")
    reason = "provided that its definition states a size when the task runs" if late else ""
    return replace(row, status=Status.TUNED, reason=reason)


def _cluster_around(task: Any) -> Cluster | None:
    by_macro = (c for c in Cluster.around(task) if _uses_macro(c.creator))
    return Cluster.containing(task) or next(by_macro, None)


def _uses_macro(task: Any) -> bool:
    options = getattr(task, "partial_kwargs", None) or vars(task)
    texts = [repr(options), repr(getattr(task, "expand_input", ""))]
    with suppress(OSError, TypeError):  # There is no callable, or it has no source.
        texts.append(inspect.getsource(options.get("python_callable")))
    return any(map(_MACRO.search, texts))


def _read(adapter: Adapter) -> tuple[Definition | None, bool]:
    """Return a task's definition, and whether it only exists once the task runs."""
    if not adapter.format:
        return None, False
    try:
        value = adapter.read()
    except Exception:  # A template, another task's output or a connection is missing.
        return None, True
    if isinstance(value, dict):
        return Definition(adapter, value), False
    return None, isinstance(value, str) or hasattr(value, "resolve")


def _size_obstacle(adapter: Adapter, definition: Definition) -> Obstacle | None:
    # A number stands in for each template, since most of those that matter give a count.
    text = _TEMPLATE.sub("8", definition.text)
    obstacle = eligibility.unreadable(Daemon().resize(adapter.format, text))
    if obstacle and text != definition.text:
        return replace(obstacle, reason=f"{obstacle.reason} (templates were not rendered)")
    return obstacle
