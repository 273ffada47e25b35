"""When a process reaches the collective operations of a step, where it may wait for the others."""

from __future__ import annotations

import sys
import threading
import time
from contextlib import suppress

# This many operations are timed in each step.
TIMED_COLLECTIVES = 4
# The pause between two looks is this share of the time so far, within these limits.
PAUSE_SHARE = 0.05
MIN_PAUSE_SECONDS, MAX_PAUSE_SECONDS = 0.005, 0.25
# Differences below this come from the pauses and from thread switches.
RESOLUTION_SECONDS = 4 * MIN_PAUSE_SECONDS
# The watch that follows a job's last step ends after this time.
MAX_WATCH_SECONDS = 600.0


def count_collectives() -> int:
    """Return the number of collective operations that this process has started in all groups."""
    dist = sys.modules.get("torch.distributed")
    if dist is None or not dist.is_available():
        return 0
    registered = list(dist.distributed_c10d._world.pg_map.items())
    # The backend "fake" fills unused dimensions of a device mesh. It never waits, and has no count.
    groups = [group for group, (backend, _) in registered if backend != "fake"]
    return sum(group._get_sequence_number_for_group() for group in groups)


class CollectiveTimes:
    """Finds the times from its creation to the next collective operations.

    PyTorch has no hook for those, and starts some from C++, so a thread looks at their count.
    """

    def __init__(self) -> None:
        self._count = count_collectives()
        self._began = time.monotonic()
        self._seconds_before = [0.0] * TIMED_COLLECTIVES
        self._stopped = threading.Event()

    def started(self) -> int:
        """Return the number of operations that have started."""
        return count_collectives() - self._count

    def seconds_before(self, index: int) -> float:
        """Return the time until the last look before an operation, so without any wait in it."""
        return self._seconds_before[index]

    def watch(self) -> None:
        """Keep looking in the background."""
        # A daemon thread can abort the process if it is inside PyTorch when Python exits.
        threading.Thread(target=self._look, name="karasu-step-timer", daemon=False).start()

    def stop(self) -> None:
        """Stop looking."""
        self._stopped.set()

    def _look(self) -> None:
        with suppress(RuntimeError):  # The group was destroyed.
            while threading.main_thread().is_alive():
                elapsed = time.monotonic() - self._began
                started = self.started()  # Negative once a group is destroyed.
                if elapsed > MAX_WATCH_SECONDS or not 0 <= started < TIMED_COLLECTIVES:
                    return
                for index in range(started, TIMED_COLLECTIVES):
                    self._seconds_before[index] = elapsed
                pause = min(max(PAUSE_SHARE * elapsed, MIN_PAUSE_SECONDS), MAX_PAUSE_SECONDS)
                if self._stopped.wait(pause):
                    return
