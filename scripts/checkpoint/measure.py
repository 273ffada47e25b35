"""Measure the checkpoint code that Karasu prints, on a local Spark. Needs Linux and Java 25.

Each job in job.py fails in its last stage, and `karasu checkpoint advise` reads that log. With
the printed code pasted in, the job fails again and is retried. It also runs without a failure,
with and without the code. Every run is a new process, and all results must be equal.
"""

import argparse
import contextlib
import ctypes
import json
import os
import re
import statistics
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

PLAIN = Path(__file__).with_name("job.py").read_text()
PR_SET_CHILD_SUBREAPER = 36


def latest_log(out: Path) -> Path:
    """Return the event log of the last application."""
    return max((out / "events").glob("local-*"))


def task_metrics(log: Path) -> list[dict[str, Any]]:
    """Return the metrics of each task in an event log."""
    events = map(json.loads, log.read_text().splitlines())
    return [{**e["Task Metrics"], "stage": e["Stage ID"]} for e in events if "Task Metrics" in e]


def stage_cpu(log: Path) -> dict[tuple[int, ...], float]:
    """Return the CPU time of each stage, keyed by its rows read and stored, and its occurrence."""
    tasks = task_metrics(log)
    stages: dict[tuple[int, ...], float] = {}
    for stage in sorted({t["stage"] for t in tasks}):
        own = [t for t in tasks if t["stage"] == stage]
        rows = (
            sum(t["Input Metrics"]["Records Read"] for t in own),
            sum(t["Shuffle Read Metrics"]["Total Records Read"] for t in own),
            sum(t["Output Metrics"]["Records Written"] for t in own),
        )
        occurrence = sum(key[:3] == rows for key in stages)
        stages[(*rows, occurrence)] = sum(t["Executor CPU Time"] for t in own)
    return stages


def overhead(plain: Path, healthy: Path) -> float:
    """Return the added share of task CPU time. Common stages cancel changes in machine speed."""
    a, b = stage_cpu(plain), stage_cpu(healthy)
    before, after = (sum(s.values()) / sum(s[k] for k in a.keys() & b.keys()) for s in (a, b))
    return after / before - 1


def run(out: Path, source: str, *arguments: str, fail: bool = False) -> dict[str, float]:
    """Run a version of job.py and return its times in seconds."""
    (out / "job.py").write_text(source)
    environment = {**os.environ, "FAIL": "1" if fail else "", "SPARK_LOCAL_IP": "127.0.0.1"}
    cpu, start = sum(os.times()[2:4]), time.monotonic()
    with (out / "spark.log").open("a") as log:
        command = [sys.executable, str(out / "job.py"), str(out), *arguments]
        status = subprocess.call(command, env=environment, stdout=log, stderr=log, timeout=1800)
    with contextlib.suppress(ChildProcessError):
        for _ in range(100):  # the JVM and its launcher outlive the Python driver
            os.wait()
    if bool(status) != fail:
        sys.exit(f"{' '.join(arguments)} exited with {status}: see {log.name}")
    tasks = task_metrics(latest_log(out))
    times = {
        "task time": sum(t["Executor Run Time"] for t in tasks) / 1e3,
        "task CPU": sum(t["Executor CPU Time"] for t in tasks) / 1e9,
        "CPU with startup": sum(os.times()[2:4]) - cpu,
        "wall time with startup": time.monotonic() - start,
    }
    print(*arguments, {k: round(v, 1) for k, v in times.items()}, file=sys.stderr, flush=True)
    return times


def paste(code: dict[str, Any]) -> str:
    """Follow the advice as a user would, changing only the name of the variable."""
    lines = PLAIN.splitlines()
    for step in code["steps"]:
        paths, keys = re.findall(r"data from (.*) is shuffled by (\w+)", step["how"])[0]
        tables = " ".join(sorted(Path(path).name for path in paths.split(", ")))
        found = [i for i, line in enumerate(lines) if line.endswith(f"# {keys}: {tables}")]
        if not found:
            sys.exit(f"job.py marks no DataFrame for: {step['how']}")
        indent, variable = re.findall(r"^( *)(\w+)", lines[found[0]])[0]
        lines.insert(found[0] + 1, indent + re.sub(r"\bdf\b", variable, step["snippet"]))
    source = "\n".join(lines).replace("# SETUP", code["setup"].replace("\n", "\n    "))
    return source.replace("# CLEANUP", code["cleanup"])


def measure(out: Path, karasu: str, job: str, repeat: int) -> None:
    """Print the figures of one job."""
    run(out, PLAIN, job, "first", fail=True)
    command = [karasu, "checkpoint", "advise", str(latest_log(out)), "--json"]
    advice = json.loads(subprocess.check_output([*command, f"--checkpoint-dir={out}/store"]))
    print(f"{job}: {advice['verdict']}")
    advised, results, written = paste(advice["code"]), set(), 0
    runs: dict[str, list[dict[str, float]]] = {"retry": [], "plain": [], "healthy": []}
    for _ in range(repeat):
        run(out, advised, job, "retry", fail=True)
        written = sum(part.stat().st_size for part in out.glob("store/*/*/*/part-*"))
        for key, times in runs.items():
            times.append(run(out, PLAIN if key == "plain" else advised, job, key))
            text = "".join(part.read_text() for part in out.glob("result/part-*"))
            results.add(tuple(sorted(text.splitlines())))
        logs = sorted((out / "events").glob("local-*"))[-2:]
        added = overhead(*logs)
        print("  tasks without and with checkpoints:", *(len(task_metrics(log)) for log in logs))
        print(f"  task CPU overhead, normalised by the common stages: {added:+.1%}")
    if len(results) != 1 or () in results:
        sys.exit(f"the results of {job} differ or are empty")
    print(f"  wrote {written / 1e6:.2f} MB, predicted {advice['worth']['durable_bytes'] / 1e6:.2f}")
    for unit in runs["plain"][0]:
        retry, plain, healthy = (statistics.median(t[unit] for t in ts) for ts in runs.values())
        print(
            f"  {unit}: {plain:.1f} s without checkpoints, "
            f"retry {retry:.1f} s ({retry / plain - 1:+.1%}), "
            f"no failure {healthy:.1f} s ({healthy / plain - 1:+.1%})",
            flush=True,
        )


def main() -> None:
    """Generate the data and measure both jobs."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("out", type=Path, help="new folder for data and logs")
    parser.add_argument("--karasu", default="bin/karasu")
    parser.add_argument("--rows", type=int, default=8_000_000, help="of the largest table")
    parser.add_argument("--repeat", type=int, default=3)
    args = parser.parse_args()
    out = args.out.resolve()
    if out.exists() or args.repeat < 1 or args.rows < 1000:
        parser.error("needs a new folder, 1 or more repetitions and 1000 or more rows")
    out.mkdir(parents=True)
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)  # to count the JVM's CPU time
    run(out, PLAIN, "generate", str(args.rows))
    for job in ("revenue", "loyalty"):
        measure(out, args.karasu, job, args.repeat)


if __name__ == "__main__":
    main()
