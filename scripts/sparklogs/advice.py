"""Applies each kind of advice of `karasu analyze` on real standalone Spark, on loopback.

    python3 -m venv venv && venv/bin/pip install pyspark==4.3.0    # or 3.5.5; needs Java 17
    venv/bin/python scripts/sparklogs/advice.py OUT [JOB ...]      # needs karasu on the PATH

Each job runs once, is analyzed, and runs again with the printed settings. The second run must
succeed and, unless it got more memory, not cost more. Where the advice predicts executor time,
that must be within 20%. A promised release of executors must occur, to within 10 points.
All jobs take about an hour. A first run that is already in OUT is reused.

These are executor seconds from one run each on Spark 4.3.0, with up to four jobs at once on
two busy vCPUs. A release is relative to holding the maximum from the first executor's arrival.

    job                 before  predicted  after  promised  released
    dynamic-allocation    1953       1220   1245       38%       39%
    long-timeout          1938       1203   1242       38%       39%
    funnel                1935       1245   1243       36%       37%
    branches              2401       1181   1149       17%       16%
    polling               1948        996    995       49%       50%
    count                  670        335    309
    barrier                358        268    252
    partitions             550               188
    initial-partitions     545               179
    spare-heap             124               128
    heap                failed                 7
    off-heap            failed                 6

No rule was derived from funnel, branches or polling. Remote shuffle services, session timeouts
and executor shapes were not run. The remedies spark.default.parallelism,
spark.sql.files.maxPartitionBytes and spark.sql.adaptive.skewJoin.enabled were each run outside
this script, and shortened the stage that they name.
"""

import json
import os
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pyspark

SPARK_HOME = Path(pyspark.__file__).parent
TIMEOUT_SECONDS = 1500
TIME_TOLERANCE = 0.2
RELEASE_TOLERANCE = 0.1
COMMON = {
    "spark.master": "local-cluster[4,1,8192]",
    "spark.driver.host": "127.0.0.1",
    "spark.executor.cores": "1",
    "spark.executor.memory": "1g",
    "spark.cores.max": "4",
    "spark.ui.enabled": "false",
    "spark.task.maxFailures": "1",
    "spark.eventLog.enabled": "true",
    "spark.eventLog.compress": "false",
    "spark.eventLog.rolling.enabled": "false",
    "spark.eventLog.logStageExecutorMetrics": "true",
    "spark.driver.extraJavaOptions": "-XX:TieredStopAtLevel=1",
    "spark.executor.extraJavaOptions": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC",
}
ONE = {"spark.cores.max": "1"}
NEVER_IDLE = {
    "spark.dynamicAllocation.enabled": "true",
    "spark.dynamicAllocation.minExecutors": "1",
    "spark.dynamicAllocation.maxExecutors": "4",
    "spark.dynamicAllocation.executorIdleTimeout": "1h",
}
# The settings of each job's first run, and the advice that it must get.
JOBS: dict[str, tuple[dict[str, str], str]] = {
    "dynamic-allocation": ({}, "autoscale"),
    "long-timeout": (NEVER_IDLE, "autoscale"),
    "funnel": ({}, "autoscale"),
    "branches": ({}, "autoscale"),
    "polling": ({}, "autoscale"),
    "count": ({}, "shrink"),
    "barrier": ({}, "shrink"),
    "spare-heap": (ONE | {"spark.executor.memory": "6g"}, "reduce-memory"),
    "heap": (ONE | {"spark.executor.memory": "512m"}, "add-memory"),
    "off-heap": (
        ONE | {"spark.memory.offHeap.enabled": "true", "spark.memory.offHeap.size": "16m"},
        "add-memory",
    ),
    "partitions": ({"spark.sql.shuffle.partitions": "1"}, "few-tasks"),
    "initial-partitions": (
        {"spark.sql.adaptive.coalescePartitions.initialPartitionNum": "1"},
        "few-tasks",
    ),
}


@dataclass
class Usage:
    """The executors of a run, read from its log without Karasu."""

    executor_seconds: float
    # From the arrival of the first executor to the end.
    seconds: float

    def released(self, maximum: int) -> float:
        """Returns the share of the executor time saved against holding a maximum throughout."""
        return 1 - self.executor_seconds / (maximum * self.seconds)


def usage(logs: Path) -> Usage:
    """Reads the only log in a folder."""
    (log,) = (path for path in logs.iterdir() if not path.name.startswith("."))
    added, removed, end = {}, {}, 0.0
    for line in log.read_text().splitlines():
        event = json.loads(line)
        if event["Event"] == "SparkListenerExecutorAdded":
            added[event["Executor ID"]] = event["Timestamp"] / 1000
        elif event["Event"] == "SparkListenerExecutorRemoved":
            removed[event["Executor ID"]] = event["Timestamp"] / 1000
        elif event["Event"] == "SparkListenerApplicationEnd":
            end = event["Timestamp"] / 1000
    held = sum(min(removed.get(executor, end), end) - at for executor, at in added.items())
    return Usage(held, end - min(added.values()))


def run(job: str, settings: dict[str, str], logs: Path) -> bool:
    """Runs a job, and returns whether it succeeded."""
    shutil.rmtree(logs, ignore_errors=True)
    logs.mkdir(parents=True)
    command = [str(SPARK_HOME / "bin" / "spark-submit"), "--name", job]
    for key, value in (COMMON | settings | {"spark.eventLog.dir": logs.as_uri()}).items():
        command += ["--conf", f"{key}={value}"]
    env = os.environ | {
        "SPARK_HOME": str(SPARK_HOME),
        "SPARK_LOCAL_IP": "127.0.0.1",
        "PYSPARK_PYTHON": sys.executable,
    }
    with logs.with_suffix(".txt").open("w") as output:
        done = subprocess.run(
            [*command, str(Path(__file__).resolve().with_name("advice_jobs.py")), job],
            cwd=logs.parent,
            env=env,
            stdout=output,
            stderr=output,
            timeout=TIMEOUT_SECONDS,
            check=False,
        )
    return done.returncode == 0


def analyze(logs: Path) -> Any:
    """Returns Karasu's analysis of the only job in a folder."""
    report = subprocess.check_output(["karasu", "analyze", "--json", str(logs)], timeout=60)
    return json.loads(report)["jobs"][0]


def compare(analysis: Any, kind: str, before: Usage, after: Usage) -> dict[str, bool]:
    """Returns each comparison of a second run with its advice, and whether it holds."""
    then, now = before.executor_seconds, after.executor_seconds
    times = f"{then:.0f} executor s before, {now:.0f} after"
    if kind == "add-memory":
        return {times: True}
    if kind == "few-tasks":
        return {times: now < then}
    proposed = analysis["advice"]["proposed"]
    if kind == "reduce-memory":
        return {times: abs(now / then - 1) <= TIME_TOLERANCE}
    size = proposed["scale_out"] / analysis["scale_out"]
    predicted = then * size * proposed["runtime_seconds"] / analysis["runtime_seconds"]
    results = {times: now < then}
    if kind == "autoscale":
        promised, waited = analysis["advice"]["reason"]["figures"]
        predicted *= (1 - promised) * (1 - waited / proposed["runtime_seconds"])
        released = after.released(proposed["scale_out"])
        occurred = released > 0 and released >= promised - RELEASE_TOLERANCE
        results[f"{released:.0%} released, {promised:.0%} promised"] = occurred
    results[f"{predicted:.0f} predicted"] = abs(predicted / now - 1) <= TIME_TOLERANCE
    return results


def check(job: str, out: Path) -> bool:
    """Applies the advice for one job, prints the result and returns whether it is right."""
    own, kind = JOBS[job]
    before, after = out / job / "before", out / job / "after"
    if not before.exists():
        run(job, own, before)
    analysis = analyze(before)
    remedies = [f for f in analysis["limits"] if f["kind"] == kind]
    advice = remedies[0] if remedies else analysis["advice"]
    settings = {s["key"]: s["value"] for s in advice["settings"]}
    if not settings or (not remedies and advice["action"] != kind):
        print(f"{job}: FAILED: want {kind}, got {advice}", flush=True)
        return False
    results = {"the second run": run(job, own | settings, after)}
    if all(results.values()):
        results = compare(analysis, kind, usage(before), usage(after))
    texts = [text if holds else f"FAILED: {text}" for text, holds in results.items()]
    print(f"{job}: {'; '.join(texts)}; {settings}", flush=True)
    return all(results.values())


def main() -> None:
    """Checks the named jobs, or all."""
    if len(sys.argv) < 2 or set(sys.argv[2:]) - set(JOBS):
        sys.exit(f"{__doc__}\nJobs: {', '.join(JOBS)}")
    out = Path(sys.argv[1]).resolve()
    with ThreadPoolExecutor(2) as pool:
        results = list(pool.map(lambda job: check(job, out), sys.argv[2:] or JOBS))
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    main()
