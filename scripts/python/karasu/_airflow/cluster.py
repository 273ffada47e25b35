"""A cluster that one task creates, others use and a last one ends. Its lifetime is one run."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from .graph import between, provider_class, relatives, states
from .operators import ADAPTERS, CLOSERS

_SUBMITTERS = ("EmrAddStepsOperator", "DataprocSubmitJobOperator")


def ends_cluster(task: Any) -> bool:
    """Report whether a task ends a cluster or waits for its end."""
    if not provider_class(task, CLOSERS):
        return False
    return list(getattr(task, "target_states", ["TERMINATED"])) == ["TERMINATED"]


def _open_creators(task: Any) -> list[Any]:
    """Return the providers' operators that have created a cluster which no task has ended since."""
    creators = relatives(task, CLOSERS.values(), upstream=True)
    return [c for c in creators if not any(map(ends_cluster, between(c, task)))]


@dataclass
class Cluster:
    """The tasks around a cluster."""

    creator: Any
    closer: Any
    users: list[Any]

    @classmethod
    def created_by(cls, task: Any) -> Cluster | None:
        """Return the cluster that a task creates, if exactly one task is the first to end it.

        A task of an unknown class is taken for the creator if no provider's operator is.
        """
        known = provider_class(task, CLOSERS.values())
        names = [
            name for name, creator in CLOSERS.items() if not known or known.__name__ == creator
        ]
        ends = [t for t in relatives(task, names, upstream=False) if ends_cluster(t)]
        later = {i for t in ends for i in t.get_flat_relative_ids(upstream=False)}
        ends = [t for t in ends if t.task_id not in later]
        if len(ends) != 1:
            return None
        creators = [t.task_id for t in _open_creators(ends[0])]
        if creators != ([task.task_id] if known else []):
            return None
        return cls(task, ends[0], between(task, ends[0]))

    @classmethod
    def around(cls, task: Any) -> list[Cluster]:
        """Return the clusters that a task may use or end. There is one if a provider creates it."""
        if not ends_cluster(task) and not relatives(task, CLOSERS, upstream=False):
            return []
        creators = _open_creators(task) or task.get_flat_relatives(upstream=True)
        clusters = filter(None, map(cls.created_by, creators))
        return [c for c in clusters if task.task_id in {t.task_id for t in (*c.users, c.closer)}]

    @classmethod
    def containing(cls, task: Any) -> Cluster | None:
        """Return the cluster of a provider's operator that a task uses or ends."""
        return next(iter(cls.around(task)), None) if _open_creators(task) else None

    def steps(self) -> int:
        """Count the applications that the users submit. An unknown number counts as several."""
        count = 0
        for task in self.users:
            if provider_class(task, _SUBMITTERS):
                steps = None if hasattr(task, "partial_kwargs") else getattr(task, "steps", [task])
                count += len(steps) if isinstance(steps, list) else 2
        return count

    def unawaited(self) -> bool:
        """Report whether the cluster may end before a Dataproc job does."""
        sensors = sum(bool(provider_class(t, ["DataprocJobSensor"])) for t in self.users)
        return sum(getattr(t, "asynchronous", False) for t in self.users) > sensors

    def hides_failures(self) -> bool:
        """Report whether a failure keeps the last task from running."""
        return bool(self.users) and not self.closer.trigger_rule.startswith("all_done")

    def result(self, context: Any) -> str:
        """Return the RunResult that the states of the users imply."""
        seen = states(context, self.users)
        if "failed" in seen:
            return "FAILED"
        if seen & {"skipped", "upstream_failed"}:
            return "EXCUSED"
        return "SUCCEEDED" if seen <= {"success"} else "UNKNOWN"

    def confirm(self, closer: Any) -> str:
        """Return the RunResult according to the platform. closer is the running last task."""
        # A task that ends a cluster has the same hook as its creator.
        adapter = ADAPTERS[CLOSERS[provider_class(closer, CLOSERS).__name__]](closer)
        return adapter.confirm(getattr(closer, "job_flow_id", None))
