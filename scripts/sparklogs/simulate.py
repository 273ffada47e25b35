"""Write a month of simulated Spark event logs: the sample of the README.

usage: python3 scripts/sparklogs/simulate.py scripts/sparklogs/simulated

Five jobs run on EMR in November 2026, on executors of 4 cores and 16 GiB. A task takes the first
free slot; there is no contention. The output is the same on every run.
"""

from __future__ import annotations

import gzip
import heapq
import json
import random
import sys
from collections.abc import Generator, Iterator
from dataclasses import dataclass, replace
from datetime import datetime, timedelta, timezone
from pathlib import Path

FIRST_DAY = datetime(2026, 11, 1, tzinfo=timezone.utc)
CORES, TASK_BYTES = 4, 512 << 20
Event = dict[str, object]


@dataclass(frozen=True)
class Application:
    """One run. Stages are pairs of a task count and the mean seconds of a task."""

    name: str
    user: str
    hour: int
    executors: int
    stages: tuple[tuple[int, int], ...]
    pause: int = 10  # Seconds after each stage.
    skew: int = 1  # Slowdown of one task of the second stage.
    fails: bool = False


def applications(day: datetime) -> Iterator[Application]:
    """Yield the applications of one day."""
    sunday, weekday = day.weekday() == 6, day.weekday() < 5
    yield Application("nightly-orders", "sales", 1, 40, ((64, 900), (48, 700), (24, 500)))
    load = ((320, 900), (160, 600)) if sunday else ((32, 400), (16, 300))
    yield Application("customers", "sales", 2, 20, load)
    yield Application("attribution", "ads", 3, 16, ((64, 400), (64, 240)), skew=12)
    invoices = Application("invoices", "finance", 4, 8, ((64, 500), (64, 400)))
    yield replace(invoices, fails=day.day >= 27)
    if weekday:
        session = ((24, 60), (24, 40), (8, 30))
        yield Application(f"livy-session-{day.day}", "ads", 9, 6, session, pause=9000)


def event(kind: str, fields: Event) -> Event:
    """Return a listener event."""
    return {"Event": "SparkListener" + kind, **fields}


def events(app: Application, start: int, app_id: str) -> Iterator[Event]:
    """Yield an application's log. Times are Unix milliseconds."""
    rng = random.Random(app_id)
    properties = {
        "spark.master": "yarn",
        "spark.emr.clusterId": "j-SIMULATED",
        "spark.executor.instances": str(app.executors),
        "spark.executor.cores": str(CORES),
        "spark.executor.memory": "14g",
        "spark.executor.memoryOverhead": "2g",
    }
    yield event("LogStart", {"Spark Version": "3.5.3"})
    yield event("EnvironmentUpdate", {"Spark Properties": properties})
    identity: Event = {"App Name": app.name, "App ID": app_id, "User": app.user}
    yield event("ApplicationStart", {**identity, "Timestamp": start})
    for x in range(app.executors):
        host = {"Host": f"worker-{x}", "Total Cores": CORES}
        added: Event = {"Timestamp": start, "Executor ID": str(x), "Executor Info": host}
        yield event("ExecutorAdded", added)
    now = start + 20_000
    for stage in range(len(app.stages)):
        now = yield from run_stage(app, stage, now, rng)
        now += 1000 * app.pause
    yield event("ApplicationEnd", {"Timestamp": now})


def shuffled_bytes(app: Application, stage: int) -> int:
    """Return the size of a stage's shuffle output, which is what the next stage reads."""
    if stage == len(app.stages) - 1:
        return 0
    readers, _ = app.stages[stage + 1]
    surplus = app.skew - 1 if stage == 0 else 0
    return (readers + surplus) * TASK_BYTES


def run_stage(
    app: Application, stage: int, start: int, rng: random.Random
) -> Generator[Event, None, int]:
    """Yield the events of a job with one stage, and return its end."""
    tasks, seconds = app.stages[stage]
    written = shuffled_bytes(app, stage)
    write = {"Shuffle Write Metrics": {"Shuffle Bytes Written": written // tasks}}
    info = {
        "Stage ID": stage,
        "Stage Name": f"{'groupBy' if written else 'save'} at job.py:{10 * stage + 12}",
        "Number of Tasks": tasks,
        "Parent IDs": [stage - 1] if stage else [],
        "Submission Time": start,
    }
    job: Event = {"Job ID": stage, "Stage Infos": [info], "Stage IDs": [stage]}
    yield event("JobStart", {**job, "Submission Time": start})
    yield event("StageSubmitted", {"Stage Info": info})
    slots = [(start, x % app.executors) for x in range(CORES * app.executors)]
    heapq.heapify(slots)
    for task in range(tasks):
        factor = app.skew if (stage, task) == (1, 0) else 1
        ms = 1000 * round(factor * seconds * (0.85 + 0.3 * rng.random()))
        launch, x = slots[0]
        heapq.heapreplace(slots, (launch + ms, x))
        size = factor * TASK_BYTES
        shuffle = {"Shuffle Read Metrics": {"Remote Bytes Read": size}}
        read = shuffle if stage else {"Input Metrics": {"Bytes Read": size}}
        times = {"Launch Time": launch, "Finish Time": launch + ms}
        ended: Event = {
            "Stage ID": stage,
            "Task End Reason": {"Reason": "Success"},
            "Task Info": {"Index": task, "Executor ID": str(x), **times},
            "Task Metrics": {"Executor Run Time": ms, **read, **write},
        }
        yield event("TaskEnd", ended)
    end = max(slots)[0]
    result: Event = {"Result": "JobSucceeded"}
    if app.fails and stage == len(app.stages) - 1:
        info["Failure Reason"] = reason = "java.sql.SQLException: permission denied"
        result = {"Result": "JobFailed", "Exception": {"Message": reason}}
    yield event("StageCompleted", {"Stage Info": {**info, "Completion Time": end}})
    yield event("JobEnd", {"Job ID": stage, "Completion Time": end, "Job Result": result})
    return end


def main(out: Path) -> None:
    """Write one compressed log per application."""
    out.mkdir(exist_ok=True)
    for day in (FIRST_DAY + timedelta(days=n) for n in range(30)):
        for app in applications(day):
            start = int((day + timedelta(hours=app.hour)).timestamp())
            app_id = f"application_{start}_0001"
            log = events(app, 1000 * start, app_id)
            text = "".join(json.dumps(e, separators=(",", ":")) + "\n" for e in log)
            (out / f"{app_id}.gz").write_bytes(gzip.compress(text.encode(), mtime=0))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
