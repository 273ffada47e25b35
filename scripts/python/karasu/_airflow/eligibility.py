"""Whether a task may be tuned, as far as its DAG shows. The policy and the task list share this."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from .._messages import Message
from . import settings
from .cluster import Cluster
from .graph import mapped_at_runtime, operator_class, provider_class
from .operators import ADAPTERS, Adapter

TUNE_TAG, CLUSTER_TAG, OBSERVE_TAG = "karasu:tune", "karasu:tune-clusters", "karasu:observe"
SWITCH = "karasu_tuning"
USE_MACRO = "replace its number of workers by {{ macros.karasu.nodes(N) }}"


@dataclass(frozen=True)
class Obstacle:
    """Why a task keeps its own settings, and the edit that would change that, if there is one."""

    reason: str
    remedy: str = ""

    def __str__(self) -> str:
        return f"{self.reason}; {self.remedy}" if self.remedy else self.reason


UNAWAITED = Obstacle("no task is known to wait for the job", "make the task wait for completion")


def is_named(task: Any) -> bool:
    """Report whether a pattern asks for a task to be observed, whatever its class."""
    return settings.matches("observe", task) or settings.matches("tune", task)


def is_observed_by_name(task: Any) -> bool:
    """Report whether a task is named, and is not just part of a named cluster's run."""
    if not is_named(task):
        return False
    cluster = Cluster.containing(task)
    return not (cluster and is_named(cluster.creator))


def is_awaited(adapter: Adapter, cluster: Cluster | None) -> bool:
    """Report whether the outcome and the duration that Airflow sees are the job's."""
    return not cluster.unawaited() if cluster else adapter.waits()


def unreadable(size: Message) -> Obstacle | None:
    """Return why a definition cannot be resized, given its ResizeDefinitionResponse."""
    if "reason" in size:
        return Obstacle(size["reason"], f"change that, or {USE_MACRO}")
    if "machineType" not in size["present"]:
        return Obstacle("the machine type is not stated or not in the catalog", USE_MACRO)
    return None


def switched_off(value: Any) -> Obstacle | None:
    """Interpret the variable that stops all tuning."""
    if str(value).strip().lower() == "on":
        return None
    return Obstacle(f"the variable {SWITCH} turns tuning off", "delete the variable")


def obstacle(adapter: Adapter, cluster: Cluster | None, *, by_macro: bool) -> Obstacle | None:
    """Return why the adapter's task is only observed. cluster is the one that it creates."""
    task = adapter.task
    tags = set(task.dag.tags or ())
    clusters_allowed = CLUSTER_TAG in tags or settings.matches("tune_clusters", task)
    turned_on = by_macro or clusters_allowed or TUNE_TAG in tags or settings.matches("tune", task)
    if not is_awaited(adapter, cluster):
        return UNAWAITED
    if OBSERVE_TAG in tags:
        return Obstacle("the DAG is exempt from tuning", f"remove the tag {OBSERVE_TAG}")
    if settings.matches("exempt", task):
        return Obstacle("the task is exempt from tuning", "remove it from [karasu] exempt")
    if not by_macro and not adapter.format:
        return Obstacle("the operator does not state a size that Karasu can read", USE_MACRO)
    if not by_macro and operator_class(task).execute is not provider_class(task, ADAPTERS).execute:
        return Obstacle("a subclass overrides execute", USE_MACRO)
    if not turned_on:
        return Obstacle(
            "tuning is not turned on for this task",
            f"add it to [karasu] tune, or tag the DAG {TUNE_TAG}",
        )
    if mapped_at_runtime(task):
        return Obstacle("the task is mapped over another task's output")
    try:
        settings.target_seconds(task)
    except ValueError as error:
        return Obstacle(str(error), "write it like 45m or 1h30m")
    return _cluster_obstacle(cluster, clusters_allowed) if cluster else _no_way_back(adapter)


def _cluster_obstacle(cluster: Cluster, allowed: bool) -> Obstacle | None:
    if not allowed:
        return Obstacle(
            "retried steps would stay on the tuned cluster",
            f"accept that with [karasu] tune_clusters, or with the tag {CLUSTER_TAG}",
        )
    if cluster.hides_failures():
        return Obstacle(
            "a failed trial would leave its cluster running",
            f"give the task {cluster.closer.task_id} the trigger rule all_done",
        )
    return None


def _no_way_back(adapter: Adapter) -> Obstacle | None:
    """Return why a retry might not get a fresh job on the task's own settings."""
    if name := adapter.fixed_id():
        return Obstacle(
            f"a retry would get the failed trial back, because it has the same {name}",
            f"remove {name}, or include {{{{ ti.try_number }}}} in it",
        )
    if remedy := adapter.remedy_for_survival():
        return Obstacle("a retry could attach to a slow trial that is still running", remedy)
    return None
