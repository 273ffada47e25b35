"""Files that bridge an outage: queued reports and last good configurations.

Processes share them without locks, since writes are atomic and FinishRun is idempotent.
"""

from __future__ import annotations

import hashlib
import json
import os
import tempfile
import time
import uuid
from pathlib import Path

from ._messages import Configuration, Message
from ._transport import encode

# A month of 300 daily jobs.
MAX_QUEUED_REPORTS = 10_000


class State:
    """The files for one daemon address. Methods raise OSError or ValueError."""

    def __init__(self, root: Path, address: str) -> None:
        self._directory = root / _digest({"address": address})

    def last_good(self, begin: Message) -> Configuration | None:
        """Return the saved fallback for a BeginRunRequest."""
        try:
            return Configuration.from_json(json.loads(self._last_good_file(begin).read_bytes()))
        except FileNotFoundError:
            return None

    def pinned(self, begin: Message) -> bool:
        """Report whether the saved fallback is an operator's pin."""
        path = self._last_good_file(begin)
        return path.exists() and bool(json.loads(path.read_bytes()).get("pinned"))

    def save_last_good(self, begin: Message, configuration: Message) -> None:
        """Save the fallback for a BeginRunRequest."""
        self._write(self._last_good_file(begin), configuration)

    def enqueue(self, report: Message) -> None:
        """Queue a FinishRunRequest."""
        if len(self.queued()) >= MAX_QUEUED_REPORTS:
            raise OSError(f"{self._directory} already holds {MAX_QUEUED_REPORTS} reports")
        self._write(self._directory / f"report-{time.time_ns()}-{uuid.uuid4().hex}.json", report)

    def queued(self) -> list[Path]:
        """List the queued reports, oldest first."""
        return sorted(self._directory.glob("report-*.json"))

    def _last_good_file(self, begin: Message) -> Path:
        # A baseline that the user changes during an outage must take effect.
        key = {k: begin.get(k) for k in ("job", "baseline", "varyMachineType")}
        return self._directory / f"last-good-{_digest(key)}.json"

    def _write(self, path: Path, message: Message) -> None:
        self._directory.mkdir(mode=0o700, parents=True, exist_ok=True)
        descriptor, temporary = tempfile.mkstemp(dir=self._directory)
        try:
            with os.fdopen(descriptor, "wb") as file:
                file.write(encode(message))
                file.flush()
                os.fsync(descriptor)
            os.replace(temporary, path)
        finally:
            Path(temporary).unlink(missing_ok=True)


def _digest(message: Message) -> str:
    return hashlib.sha256(encode(message)).hexdigest()[:32]
