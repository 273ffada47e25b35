"""Waiting in a collective operation is never a process's own time.

examples/straggler_check.py checks the same with PyTorch.
"""

import sys
import threading
import time
from types import SimpleNamespace

import pytest
from test_bad_days import _Store

from conftest import PATIENCE
from karasu import StepTimer
from karasu._step_times import _Arrivals, _own_seconds


class Process:
    """One process on a simulated clock, which is also its own process group."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.now = 0.0
        self.collectives = 0
        self.looks = 0
        self.groups: dict[object, tuple[str, None]] = {self: ("gloo", None)}  # Backend and store.
        clock = SimpleNamespace(monotonic=lambda: self.now)
        monkeypatch.setattr("karasu._step_times.time", clock)
        monkeypatch.setattr("karasu._collectives.time", clock)
        monkeypatch.setattr("karasu._collectives.MAX_PAUSE_SECONDS", 0.001)
        c10d = SimpleNamespace(_world=SimpleNamespace(pg_map=self.groups))
        dist = SimpleNamespace(is_available=lambda: True, distributed_c10d=c10d)
        monkeypatch.setitem(sys.modules, "torch.distributed", dist)
        self.timer = StepTimer(_Store(), 0, 1, "host")

    def _get_sequence_number_for_group(self) -> int:
        self.looks += 1
        return self.collectives

    def work(self, seconds: float) -> None:
        """Advance the clock, and let the timer's thread complete a look at the new time."""
        self.now += seconds
        enough, deadline = self.looks + 4, time.monotonic() + PATIENCE
        while watchers() and self.looks < enough:
            assert time.monotonic() < deadline
            time.sleep(0.001)

    def wait_for_others(self, seconds: float) -> None:
        """Take part in a collective operation."""
        self.collectives += 1
        self.work(seconds)

    def train(self, early_wait: float | None, opening_collectives: int = 0) -> dict[str, float]:
        """Take steps that load for 5 s and compute for 2 s, and return the reported times."""
        for _ in range(6):
            self.timer.step()
            self.collectives += opening_collectives
            self.work(5)
            if early_wait is not None:
                self.wait_for_others(early_wait)
            self.work(2)
            self.timer.forward_ended()
            self.collectives += 10  # The gradients.
            self.work(3)
        return self.timer.worker_seconds(1)


def watchers() -> list[threading.Thread]:
    """Return the threads of step timers."""
    return [thread for thread in threading.enumerate() if thread.name == "karasu-step-timer"]


@pytest.mark.parametrize("opening_collectives", [0, 1, 3])
@pytest.mark.parametrize(("early_wait", "own"), [(None, 7), (0, 5), (25, 5)])
def test_own_time_ends_at_the_first_collective(
    monkeypatch: pytest.MonkeyPatch, early_wait: float | None, own: float, opening_collectives: int
) -> None:
    assert Process(monkeypatch).train(early_wait, opening_collectives) == {"host": own}
    assert not watchers()


def test_a_process_without_loading_is_not_timed_beyond_its_wait() -> None:
    waiting, slow = _Arrivals([0, 30, 32, 32], 3), _Arrivals([30, 30, 32, 32], 3)
    passing = _Arrivals([0, 2, 2, 2], 3)  # A broadcast does not hold up every receiver.
    assert _own_seconds([waiting, passing, slow]) == [3, 3, 30]


def test_nothing_is_reported_if_collectives_cannot_be_counted(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    process = Process(monkeypatch)
    process.groups[object()] = ("custom", None)
    assert process.train(early_wait=25) == {}
    assert sum("step times are not reported" in message for message in caplog.messages) == 1


def test_groups_that_communicate_nothing_are_skipped(monkeypatch: pytest.MonkeyPatch) -> None:
    class FakeGroup:
        def _get_sequence_number_for_group(self) -> int:
            raise RuntimeError("Backend fake does not yet support sequence numbers.")

    process = Process(monkeypatch)
    process.groups[FakeGroup()] = ("fake", None)
    assert process.train(early_wait=25) == {"host": 5}
