#!/usr/bin/env python3
"""Measure how the cost of commands grows with the stored history. Linux only.

Prints a Markdown table. The method is described in docs/benchmarks/footprint.md.
"""

import argparse
import os
import random
import re
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

RUNS_PER_JOB = 100
REPEATS = 5
TIMEOUT_SECONDS = 1800
TOPIC = "--infrastructure aws-ec2 --framework spark --algorithm a0"
CLUSTER = "--machine-type m5.xlarge --nodes 5"
# {} is replaced by a different number on every call.
QUERIES = {
    "`status`": "status",
    "`runs list --limit 10`": "runs list --limit 10",
    "`jobs list`": "jobs list",
    "`recommend`": f"recommend --job job-0 {TOPIC}",
    "`recommend`, another job each time": f"recommend --job job-{{}}0 {TOPIC}",
    "`predict`": f"predict --job job-0 {CLUSTER}",
    "`predict`, job without runs": f"predict {TOPIC} {CLUSTER} --input 5{{}}GB",
}


def write_runs(path: Path, runs: int) -> None:
    """Write daily runs in order of time. Job j belongs to topic j mod 10."""
    rng = random.Random(1)
    with path.open("w") as out:
        out.write("infrastructure,framework,algorithm,job,")
        out.write("machine_type,nodes,input_bytes,runtime_s,start\n")
        for day in range(RUNS_PER_JOB):
            machine, cores = [("m5.xlarge", 4), ("r5.2xlarge", 8)][day % 2]
            nodes = 4 + 2 * (day % 5)
            for job in range(runs // RUNS_PER_JOB):
                gigabytes = (20 + job % 97) * rng.lognormvariate(0, 0.2)
                seconds = 60 + 400 * gigabytes / (nodes * cores)
                start = time.gmtime(1_750_000_000 + day * 86_400 + job)
                out.write(
                    f"aws-ec2,spark,a{job % 10},job-{job},{machine},{nodes},"
                    f"{gigabytes * 1e9:.0f},{seconds * rng.lognormvariate(0, 0.1):.3f},"
                    f"{time.strftime('%Y-%m-%dT%H:%M:%SZ', start)}\n"
                )


class Home:
    """A home with default settings that listens on the loopback interface only."""

    def __init__(self, karasu: str, path: Path) -> None:
        self.karasu, self.path = karasu, path
        self.pid = 0
        self.heap_mb = self.resident_mb = 0.0
        self.run("init --org bench --local --listen /ip4/127.0.0.1/tcp/0")
        with socket.create_server(("127.0.0.1", 0)) as probe:
            self.metrics = f"127.0.0.1:{probe.getsockname()[1]}"
        config = path / "config.toml"
        section = f'[metrics]\nlisten = "{self.metrics}"'
        config.write_text(config.read_text().replace("[metrics]", section))

    def spawn(self, command: str) -> subprocess.Popen[bytes]:
        """Start a karasu command on this home, logging its standard error."""
        with (self.path.parent / "log").open("a") as log:
            return subprocess.Popen(
                [self.karasu, "--home", str(self.path), *command.split()],
                cwd=self.path.parent,
                stdout=subprocess.DEVNULL,
                stderr=log,
            )

    def failure(self, what: str) -> SystemExit:
        """Return an error that includes the end of the log."""
        return SystemExit(f"{what}\n{(self.path.parent / 'log').read_text()[-1000:]}")

    def run(self, command: str) -> tuple[float, float]:
        """Return the command's own CPU seconds and peak resident megabytes."""
        process = self.spawn(command)
        _, status, usage = os.wait4(process.pid, 0)
        if status != 0:
            raise self.failure(f"karasu {command} failed")
        return usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024 / 1e6

    def cpu(self) -> float:
        """Read the daemon's CPU clock, as clock_getcpuclockid(3) addresses it."""
        return time.clock_gettime((~self.pid << 3) | 2)

    def settle(self, window: float) -> None:
        """Wait until the daemon uses less than 2% of a core for a window of seconds."""
        for _ in range(int(TIMEOUT_SECONDS / window)):
            before = self.cpu()
            time.sleep(window)
            if self.cpu() - before < 0.02 * window:
                return
        raise self.failure("the daemon did not become idle")

    def cost(self, command: str, window: float = 0.1) -> float:
        """Return CPU seconds of command and daemon, including background work."""
        before = self.cpu()
        own, _ = self.run(command)
        self.settle(window)
        return own + self.cpu() - before

    def sample_memory(self, stop: threading.Event) -> None:
        """Track the daemon's peak heap until stop is set."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        url = f"http://{self.metrics}/metrics"
        while not stop.wait(2):
            with suppress(OSError), opener.open(url, timeout=30) as response:
                text = response.read().decode()
                for value in re.findall(r"\ngo_memstats_heap_inuse_bytes (\S+)", text):
                    self.heap_mb = max(self.heap_mb, float(value) / 1e6)

    @contextmanager
    def daemon(self) -> Iterator[None]:
        """Run the daemon for the duration of the block."""
        process, stop = self.spawn("daemon"), threading.Event()
        self.pid = process.pid
        threading.Thread(target=self.sample_memory, args=(stop,)).start()
        try:
            for _ in range(TIMEOUT_SECONDS * 20):
                if process.poll() is not None:
                    raise self.failure("the daemon exited")
                if (self.path / "karasu.sock").exists():
                    break
                time.sleep(0.05)
            yield
            status = Path(f"/proc/{self.pid}/status").read_text()
            peak = int(re.findall(r"VmHWM:\s+(\d+)", status)[0]) * 1024 / 1e6
            self.resident_mb = max(self.resident_mb, peak)
        finally:
            stop.set()
            process.terminate()
            process.wait(TIMEOUT_SECONDS)


def measure(karasu: str, runs: int, work: Path) -> Iterator[tuple[str, str]]:
    """Yield the rows of the table for one size of history."""
    write_runs(work / "runs.csv", runs)
    home = Home(karasu, work / "home")
    with home.daemon():
        cpu, resident = home.run("import csv runs.csv")
        home.settle(5)
        yield "import, with sharing (s)", f"{cpu + home.cpu():.1f}"
        yield "importing command, resident (MB)", f"{resident:.0f}"
    with home.daemon():
        ready = home.cpu()
        home.settle(3)
        yield "start / work after it (s)", f"{ready:.2f} / {home.cpu() - ready:.2f}"
        costs = {
            name: [home.cost(command.format(i + 1)) for i in range(REPEATS)]
            for name, command in QUERIES.items()
        }
        home.cost(f"search start --job job-0 {TOPIC}", 1)
        for i in range(REPEATS):
            suggest = "search next --job job-0"
            report = f"search report --job job-0 --config {2 + i}xm5.2xlarge"
            report += f" --runtime {60 + 1000 // (2 + i)}s"
            costs.setdefault("`search next`", []).append(home.cost(suggest))
            costs.setdefault("`search report`", []).append(home.cost(report, 1))
        for name, (first, *later) in costs.items():
            yield f"{name} (s)", f"{first:.3f} / {statistics.median(later):.3f}"
    yield "daemon heap / resident (MB)", f"{home.heap_mb:.0f} / {home.resident_mb:.0f}"
    disk = sum(f.stat().st_blocks * 512 for f in home.path.rglob("*"))
    yield "disk (MB)", f"{disk / 1e6:.0f}"


def main() -> None:
    """Measure each store size and print a Markdown table."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("karasu", type=Path, help="path of the binary to measure")
    parser.add_argument("--runs", type=int, nargs="+", default=[10**4, 10**5, 10**6])
    parser.add_argument("--keep", type=Path, help="keep the homes in this new folder")
    args = parser.parse_args()
    table: dict[str, list[str]] = {"Runs": [f"{n:,}" for n in args.runs]}
    table["---"] = ["---:"] * len(args.runs)
    with tempfile.TemporaryDirectory() as scratch:
        for runs in args.runs:
            work = Path(args.keep or scratch).resolve() / str(runs)
            work.mkdir(parents=True)
            for name, value in measure(str(args.karasu.resolve()), runs, work):
                print(f"{runs:,} runs: {name}: {value}", file=sys.stderr)
                table.setdefault(name, []).append(value)
    for name, values in table.items():
        print("|", " | ".join([name, *values]), "|")


if __name__ == "__main__":
    main()
