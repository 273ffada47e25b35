"""Each worker's own time per step, by which the daemon finds stragglers."""

from __future__ import annotations

import json
import socket
import statistics
import sys
import time
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager
from typing import NamedTuple, Protocol

from ._collectives import RESOLUTION_SECONDS, TIMED_COLLECTIVES, CollectiveTimes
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


class _Arrivals(NamedTuple):
    """The seconds in which a process reaches a step's first collective operations."""

    seconds: list[float]
    # Up to this time, a process does not delay the others noticeably.
    negligible: float


class _Step:
    """The step in progress."""

    def __init__(self, began: float) -> None:
        self.began = began
        self.collectives = CollectiveTimes()
        self.forward_seconds: float | None = None
        # Buffers, shards and token counts are exchanged before the backward pass.
        self.early_collectives = 0

    def end_forward_pass(self) -> None:
        self.forward_seconds = time.monotonic() - self.began
        self.early_collectives = self.collectives.started()

    def arrivals(self, ended: float) -> _Arrivals | None:
        """The end of the forward pass stands for the operations after it."""
        if self.forward_seconds is None:
            return None
        seconds = [self.forward_seconds] * TIMED_COLLECTIVES
        for index in range(min(self.early_collectives, TIMED_COLLECTIVES)):
            seconds[index] = self.collectives.seconds_before(index)
        resolution = RESOLUTION_SECONDS if self.early_collectives else 0.0
        return _Arrivals(seconds, max(MIN_SHARE * (ended - self.began), resolution))


def _own_seconds(processes: list[_Arrivals]) -> list[float]:
    """Return the times until the first operation for which any process is noticeably late.

    None has waited in an earlier one, such as the broadcast with which Lightning begins a step.
    """
    negligible = max(process.negligible for process in processes)
    for index in range(TIMED_COLLECTIVES):
        seconds = [max(process.seconds[index], negligible) for process in processes]
        if max(seconds) > negligible:
            break
    return seconds


class StepTimer:
    """Times the part of each step that a process does not spend waiting for the others.

    All processes of a synchronous job take equally long for a whole step, because they wait for
    each other. The timer therefore measures from the end of one step to the next collective
    operation in which one can wait, or to the end of the last forward pass if that comes first.
    It starts no collective operation itself, so it cannot deadlock a job.

    With DDP, that covers loading and the forward pass. With buffers such as BatchNorm's, with FSDP
    or with Hugging Face's language models, it covers only loading. A worker that is slow in the
    rest of the step is not named. On GPUs, the host's clock misses asynchronous work, and with
    pipeline parallelism it includes waits for other stages.

    Create one in every process. Call forward_ended before each backward pass, and step after each
    optimizer step.
    """

    def __init__(self, store: Store, rank: int, processes: int, host: str = "") -> None:
        self._store = store
        self._rank = rank
        self._processes = processes
        self._host = host or socket.gethostname()
        self._recent: deque[_Arrivals] = deque(maxlen=RECENT_STEPS)
        self._step: _Step | None = None
        self._failed = False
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
        if self._step is not None:
            with self._stop_on_error():
                self._step.end_forward_pass()

    def step(self) -> None:
        """Record the end of an optimizer step."""
        now, ended = time.monotonic(), self._step
        if ended is not None:
            ended.collectives.stop()
        if self._failed:
            return
        with self._stop_on_error():
            self._step = _Step(now)
            if ended is not None and ended.early_collectives:  # Other jobs need no thread.
                self._step.collectives.watch()
        arrivals = ended.arrivals(now) if ended is not None else None
        if arrivals is not None:
            self._recent.append(arrivals)
            self._publish(now)

    @contextmanager
    def _stop_on_error(self) -> Iterator[None]:
        """Stop timing if collective operations cannot be counted, as times may include waiting."""
        with tolerate("step times are not reported"):
            try:
                yield
            except Exception:
                self._step, self._failed = None, True
                raise

    def _publish(self, now: float) -> None:
        if self._published is not None and now - self._published < PUBLISH_SECONDS:
            return
        self._published = now
        with tolerate("this worker's step time was not reported"):
            by_operation = zip(*(step.seconds for step in self._recent))
            seconds = [statistics.median(times) for times in by_operation]
            negligible = statistics.median(step.negligible for step in self._recent)
            value = json.dumps([self._host, _Arrivals(seconds, negligible)])
            self._store.set(self._key(self._rank), value)

    def worker_seconds(self, workers: int) -> dict[str, float]:
        """Return each worker's own seconds per step, or nothing until all processes have one.

        If there are as many hosts as workers, a worker is a host and has the time of its slowest
        process. Otherwise it is a process, named HOST/RANK.
        """
        keys = [self._key(rank) for rank in range(self._processes)]
        if not self._store.check(keys):
            return {}
        hosts, arrivals = zip(*(json.loads(self._store.get(key)) for key in keys))
        times = list(zip(hosts, _own_seconds([_Arrivals(*fields) for fields in arrivals])))
        by_host: dict[str, float] = {}
        for host, seconds in times:
            by_host[host] = max(seconds, by_host.get(host, 0.0))
        if len(by_host) == workers:
            return by_host
        return {f"{host}/{rank}": seconds for rank, (host, seconds) in enumerate(times)}

    def _key(self, rank: int) -> str:
        # The store can outlive a resize, after which the ranks belong to other processes.
        return f"karasu/step-seconds/{self._processes}/{rank}"
