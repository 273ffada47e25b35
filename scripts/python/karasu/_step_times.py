"""Each worker's own time per step, by which the daemon finds stragglers."""

from __future__ import annotations

import json
import socket
import statistics
import sys
import time
from collections import deque
from typing import Protocol

from ._errors import tolerate

# A process publishes the median of its latest steps this often. The median ignores the rare steps
# in which rank 0 saves a checkpoint.
PUBLISH_SECONDS = 10.0
RECENT_STEPS = 9
# Own times count as at least this share of a whole step. Below it, a process does not delay the
# others noticeably, however many times slower than them it is.
MIN_SHARE = 0.1


class Store(Protocol):
    """The part of torch.distributed.Store that the processes exchange their times through."""

    def set(self, key: str, value: str) -> None:
        """Store a value."""

    def check(self, keys: list[str]) -> bool:
        """Return whether all keys have values."""

    def get(self, key: str) -> bytes:
        """Return a value."""


class StepTimer:
    """Times the part of each step that a process does not spend waiting for the others.

    All processes of a synchronous job take equally long for a whole step, because they wait for
    each other's gradients. The timer therefore measures from the end of one step to the end of the
    next one's last forward pass. It uses no collective operation, so it cannot deadlock a job.

    Create one in every process. Call forward_ended before each backward pass, and step after each
    optimizer step.
    """

    def __init__(self, store: Store, rank: int, processes: int, host: str = "") -> None:
        self._store = store
        self._rank = rank
        self._processes = processes
        self._host = host or socket.gethostname()
        self._seconds: deque[float] = deque(maxlen=RECENT_STEPS)
        self._step_began: float | None = None
        self._forward_ended: float | None = None
        self._published: float | None = None

    @classmethod
    def for_process_group(cls, host: str = "") -> StepTimer | None:
        """Return a timer in PyTorch's default process group, or None if there is no group.

        host is the name under which a straggler is reported; the host name by default.
        """
        dist = sys.modules.get("torch.distributed")
        if dist is None or not dist.is_available() or not dist.is_initialized():
            return None
        store = dist.distributed_c10d._get_default_store()
        return cls(store, dist.get_rank(), dist.get_world_size(), host)

    def forward_ended(self) -> None:
        """Record the end of a forward pass."""
        self._forward_ended = time.monotonic()

    def step(self) -> None:
        """Record the end of an optimizer step."""
        now, began, forward_ended = time.monotonic(), self._step_began, self._forward_ended
        self._step_began, self._forward_ended = now, None
        if began is None or forward_ended is None:
            return
        self._seconds.append(max(forward_ended - began, MIN_SHARE * (now - began)))
        if self._published is not None and now - self._published < PUBLISH_SECONDS:
            return
        self._published = now
        with tolerate("this worker's step time was not reported"):
            value = json.dumps([self._host, statistics.median(self._seconds)])
            self._store.set(self._key(self._rank), value)

    def worker_seconds(self, workers: int) -> dict[str, float]:
        """Return each worker's own seconds per step, or nothing until all processes have one.

        If there are as many hosts as workers, a worker is a host and has the time of its slowest
        process. Otherwise it is a process, named HOST/RANK.
        """
        keys = [self._key(rank) for rank in range(self._processes)]
        if not self._store.check(keys):
            return {}
        times = [json.loads(self._store.get(key)) for key in keys]
        by_host: dict[str, float] = {}
        for host, seconds in times:
            by_host[host] = max(seconds, by_host.get(host, 0.0))
        if len(by_host) == workers:
            return by_host
        return {f"{host}/{rank}": seconds for rank, (host, seconds) in enumerate(times)}

    def _key(self, rank: int) -> str:
        # The store can outlive a resize, after which the ranks belong to other processes.
        return f"karasu/step-seconds/{self._processes}/{rank}"
