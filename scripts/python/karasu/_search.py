"""A search or a study whose trials the caller runs."""

from __future__ import annotations

import os
import shlex
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from types import TracebackType
from typing import Any

from ._errors import KarasuError, tolerate
from ._memory_errors import memory_event
from ._messages import Configuration, Message
from ._search_result import SearchResult
from ._tuning import MIN_RUNTIME_SECONDS

Call = Callable[[str, Message], Message]
Errors = tuple[type[BaseException], ...]

# The default sizes on one machine, as for karasu search run.
LOCAL_SIZES = (1, 2, 3, 4, 6, 8, 10, 12, 16, 20, 24, 32, 48, 64, 96, 128, 192, 256)
LABELS = ("infrastructure", "framework", "algorithm")


@dataclass
class Trial:
    """One run on a size. Put the run into `with trial:`, which times and reports it.

    Attributes:
        configuration: What to run on.
        runtime_seconds: Assign to it to override the duration of the with block.
    """

    configuration: Configuration
    _search: Search = field(repr=False)
    runtime_seconds: float | None = None
    _start: float = field(default=0, init=False, repr=False)
    _has_failed: bool = field(default=False, init=False, repr=False)
    _is_reported: bool = field(default=False, init=False, repr=False)

    def fail(self) -> None:
        """Mark the run as one that did not complete on this size."""
        self._has_failed = True

    def __enter__(self) -> Trial:
        self._start = time.monotonic()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, _: TracebackType | None
    ) -> bool:
        """An error that the size may have caused is a failed run. Any other says nothing of it."""
        seconds = self.runtime_seconds or max(time.monotonic() - self._start, MIN_RUNTIME_SECONDS)
        lacked_memory = memory_event(error, has_gpus=False) is not None
        timed_out = isinstance(error, subprocess.TimeoutExpired)
        if error and not (lacked_memory or timed_out or isinstance(error, self._search.catch)):
            return False
        outcome = "TIMEOUT" if timed_out else "FAILED" if error or self._has_failed else "OK"
        self._search.report(self.configuration, seconds, outcome, lacked_memory=lacked_memory)
        self._is_reported = True
        if error:
            self._search.note(f"{self.configuration} failed: {error!r:.200}")
        return True


class Search:
    """Iterate over it for the trials, and then ask for its result. See Client.trials.

    No size is claimed, so an interrupted trial leaves nothing behind, and is suggested again.
    """

    def __init__(self, call: Call, settings: Message, max_runs: int, catch: Errors) -> None:
        self.catch: Errors = (subprocess.CalledProcessError, *catch)
        self._call = call
        self._settings = settings
        self._job: str = settings["workload"]["job"]
        self._max_runs = max_runs
        self._state: Message = {}

    def open(self, *, restart: bool) -> None:
        """Resume the job's search, or start one."""
        try:
            self._state = self._get()
        except KarasuError as error:
            if error.code != "not_found":
                raise
        if self._state and not restart:
            self._check_resumable()
            return
        current = {"job": self._job, "limit": 1, "current": True}
        latest = next(iter(self._call("KarasuService/ListRuns", current).get("runs", ())), None)
        settings = self._on_this_machine() if self._is_local(latest) else dict(self._settings)
        if restart and latest:  # the daemon takes nothing from the runs that are measured again
            given, stored = settings["workload"], latest["workload"]
            settings["workload"] = given | {
                label: given[label] or stored[label] for label in LABELS
            }
            searched = _listed(self._state.get("settings", {}), "machineTypes", "machineType")
            if not given["infrastructure"]:
                settings["machineTypes"] = settings["machineTypes"] or sorted(searched)
        request = {"settings": settings, "restarted": restart, "replacesSearch": restart}
        self._state = self._call("KarasuService/StartSearch", request)["state"]

    def __iter__(self) -> Iterator[Trial]:
        done = sum(bool(step["run"].get("trial")) for step in self._state.get("steps", ()))
        for number in range(done + 1, self._max_runs + 1):
            if self._has_ended():
                break
            size = Configuration.from_json(self._state["next"]["prediction"]["configuration"])
            self.note(f"trial {number}: {size}")
            trial = Trial(size, self)
            yield trial
            if not trial._is_reported:
                raise RuntimeError(f"the trial on {size} was not reported; run it in `with trial:`")
        if not self._state["next"].get("stop"):  # the best size so far becomes the result
            self._call("KarasuService/NextConfiguration", {"job": self._job, "atLimit": True})
        with tolerate("the job is published with the next batch instead"):
            self._call("ReviewService/PublishJob", {"job": self._job})

    def result(self) -> SearchResult:
        """Return the answer for the trials so far. Raises KarasuError."""
        return SearchResult.from_json(self._get())

    def report(
        self, size: Configuration, seconds: float, outcome: str, *, lacked_memory: bool
    ) -> None:
        """Store a trial. Trial calls it."""
        request = {
            "job": self._job,
            "configuration": size.to_json(),
            "runtimeSeconds": seconds,
            "outcome": f"OUTCOME_{outcome}",
            "lackedMemory": lacked_memory,
            "repeat": True,
        }
        self._state = self._call("KarasuService/ReportRun", request)["state"]

    def note(self, text: str) -> None:
        """Show the progress."""
        print(f"karasu: {self._job}: {text}", file=sys.stderr, flush=True)

    def _get(self) -> Message:
        state: Message = self._call("KarasuService/GetSearch", {"job": self._job})["state"]
        return state

    def _has_ended(self) -> bool:
        suggestion = self._state["next"]
        return bool(suggestion.get("stop")) or "prediction" not in suggestion

    def _is_local(self, latest_run: Message | None) -> bool:
        """Whether nothing says where the job runs, so that its sizes are threads or processes."""
        if self._settings["workload"]["infrastructure"] or self._settings["machineTypes"]:
            return False
        return not latest_run or latest_run["configuration"]["machineType"] == "rank"

    def _on_this_machine(self) -> Message:
        affinity = getattr(os, "sched_getaffinity", None)
        cores = len(affinity(0)) if affinity else os.cpu_count() or 1
        sizes = self._settings["scaleOuts"] or [n for n in LOCAL_SIZES if n < cores] + [cores]
        return {**self._settings, "machineTypes": ["rank"], "scaleOuts": sizes}

    def _check_resumable(self) -> None:
        asked, stored = self._settings, self._state["settings"]
        pairs = {
            "target": (asked["targetSeconds"], stored.get("targetSeconds")),
            "efficiency": (asked["minEfficiency"], stored.get("minEfficiency")),
            "objective": (asked["objective"].replace("cost", ""), stored.get("objective")),
            "nodes": (set(asked["scaleOuts"]), _listed(stored, "scaleOuts", "scaleOut")),
            "machine_types": (
                {name.lower() for name in asked["machineTypes"]},
                {name.lower() for name in _listed(stored, "machineTypes", "machineType")},
            ),
            "input_bytes": (asked["workload"]["inputBytes"], stored["workload"].get("inputBytes")),
            **{
                label: (asked["workload"][label].lower(), stored["workload"].get(label))
                for label in LABELS
            },
        }
        if changed := [name for name, (given, used) in pairs.items() if given and given != used]:
            remedy = (
                "pass restart=True to measure it again, or keep its runs and "
                f"remove the search with: karasu search delete --job {shlex.quote(self._job)}"
            )
            message = f"the job's search was started with another {', '.join(changed)}; {remedy}"
            raise KarasuError("already_exists", message, "search_differs", remedy)


def _listed(settings: Message, plural: str, singular: str) -> set[Any]:
    """Return one dimension of a search's candidates, which may be stored as whole sizes."""
    sizes = settings.get("configurations", ())
    return {*settings.get(plural, ()), *(size[singular] for size in sizes)}
