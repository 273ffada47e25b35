"""Questions about a task's place in its DAG."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

# Airflow 2 has the operators of the standard provider in its own package.
_PROVIDER_MODULES = ("airflow.providers.", "airflow.operators.")


def operator_class(task: Any) -> Any:
    """Return the class that runs a task, also if the task is mapped."""
    return getattr(task, "operator_class", type(task))


def provider_base(kind: Any, names: Collection[str]) -> Any:
    """Return the named provider class from which a class derives, or None."""
    for base in getattr(kind, "__mro__", ()):
        if base.__name__ in names and base.__module__.startswith(_PROVIDER_MODULES):
            return base
    return None


def provider_class(task: Any, names: Collection[str]) -> Any:
    """Return the named provider class from which a task derives, or None."""
    return provider_base(operator_class(task), names)


def declared(task: Any) -> Any:
    """Return a running task as its DAG declares it: unrendered, and mapped if it is."""
    return task.dag.get_task(task.task_id)


def relatives(task: Any, names: Collection[str], *, upstream: bool) -> list[Any]:
    """Return the tasks of the named classes that run before or after a task."""
    return [t for t in task.get_flat_relatives(upstream=upstream) if provider_class(t, names)]


def between(first: Any, last: Any) -> list[Any]:
    """Return the tasks that run after one task and before another."""
    before = last.get_flat_relative_ids(upstream=True)
    return [t for t in first.get_flat_relatives(upstream=False) if t.task_id in before]


def states(context: Any, tasks: list[Any]) -> set[str]:
    """Return the states of tasks in the current DAG run."""
    ti, ids = context["ti"], [t.task_id for t in tasks]
    if not ids:
        return set()
    if hasattr(ti, "get_task_states"):  # Airflow 3
        runs = ti.get_task_states(dag_id=ti.dag_id, task_ids=ids, run_ids=[ti.run_id])
        return set(runs[ti.run_id].values())
    return {t.state for t in context["dag_run"].get_task_instances() if t.task_id in ids}


def mapped_at_runtime(task: Any) -> bool:
    """Report whether a map index can stand for other work in the next DAG run."""
    owners = [declared(task), *declared(task).iter_mapped_task_groups()]
    return any(list(getattr(o, "iter_mapped_dependencies", list)()) for o in owners)
