"""How close the tasks that use a cluster come to their own timeouts.

One step's timeout is no limit for the whole cluster. But a step that has used half of its time is
killed once it takes twice as long, so the cluster may not become twice as slow.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any

from .cluster import Cluster
from .operators import step_timeout

XCOM_KEY = "karasu_timeout_share"


def timeout_share(task: Any, seconds: float) -> float:
    """Return the share of its timeout that a task has used, or 0 if it has none."""
    timeout = step_timeout(task)
    return max(seconds, 0) / timeout if timeout else 0


def note(instance: Any, task: Any, seconds: float) -> None:
    """Save the share of its timeout that a successful task has used, if it is a cluster's step."""
    share = timeout_share(task, seconds)
    if share and any(task.task_id != c.closer.task_id for c in Cluster.around(task)):
        instance.xcom_push(key=XCOM_KEY, value=share)


def largest_share(instance: Any, cluster: Cluster) -> float:
    """Return the largest share that a cluster's steps have saved in this DAG run, or 0."""
    saved = [instance.xcom_pull(task_ids=task.task_id, key=XCOM_KEY) for task in cluster.users]
    return max(_numbers(saved), default=0)


def _numbers(value: Any) -> Iterator[float]:
    """Flatten XComs. A mapped task has a sequence of them."""
    if isinstance(value, (int, float)):
        yield value
    elif isinstance(value, Iterable) and not isinstance(value, str):
        for item in value:
            yield from _numbers(item)
