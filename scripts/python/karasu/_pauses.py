"""Recognition of a training loop's pauses, such as evaluations and checkpoints."""

from __future__ import annotations

import statistics
from collections import deque

# A step includes a pause if it takes this many times as long as the recent ones, and this many
# seconds longer. Shorter delays, as from a data loader, are part of the speed.
MIN_FACTOR = 3
MIN_SECONDS = 1.0

MIN_STEPS, RECENT_STEPS = 3, 15


class PauseDetector:
    """Compares the time of each step with the median of the recent ones."""

    def __init__(self) -> None:
        self._recent: deque[float] = deque(maxlen=RECENT_STEPS)

    def pause_in(self, steps: int, seconds: float) -> float:
        """Return how many of the seconds that some steps took were a pause."""
        pause = 0.0
        if seconds >= MIN_SECONDS and len(self._recent) >= MIN_STEPS:
            usual = steps * statistics.median(self._recent)
            if usual > 0 and seconds >= max(MIN_FACTOR * usual, usual + MIN_SECONDS):
                pause = seconds - usual
        self._recent.append(seconds / steps)
        return pause
