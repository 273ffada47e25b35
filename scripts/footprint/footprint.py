#!/usr/bin/env python3
"""Measure what Karasu costs a Linux machine: a cold command, and idle daemons.

Usage: footprint.py KARASU cold|alone|member [SECONDS]

It runs in a network namespace of its own, which has only loopback.
"""

import ctypes
import json
import os
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

DAY = 86400
SETTLING_SECONDS = 30
PR_SET_CHILD_SUBREAPER = 36
NEW_JOB = ["--infrastructure=aws-ec2", "--framework=spark", "--algorithm=kmeans", "--input=20GB"]


class User:
    """A user with an empty $HOME."""

    def __init__(self, program: str, stack: ExitStack) -> None:
        self.program = program
        self.stack = stack
        self.env = {"HOME": stack.enter_context(tempfile.TemporaryDirectory())}

    def run(self, *args: str, text: str = "") -> str:
        """Run a command and return its output."""
        command = [self.program, *args]
        return subprocess.run(
            command, env=self.env, input=text, text=True, capture_output=True, check=True
        ).stdout

    def start(self, *init: str) -> int:
        """Create a home, start its daemon and return its process ID."""
        self.run("init", *init)
        daemon = subprocess.Popen([self.program, "daemon"], env=self.env, stderr=subprocess.DEVNULL)
        self.stack.callback(daemon.wait)
        self.stack.callback(daemon.terminate)
        for _ in range(300):
            try:
                self.run("status")
            except subprocess.CalledProcessError:
                time.sleep(0.2)
            else:
                return daemon.pid
        raise TimeoutError("the daemon did not start")

    def import_jobs(self, jobs: int) -> None:
        """Import five runs of each job."""
        rows = ["infrastructure,framework,algorithm,job,machine_type,nodes,input_bytes,runtime_s"]
        rows += [
            f"aws-ec2,spark,kmeans,job{job},m5.xlarge,{nodes},20GB,{60 + job + 4000 / nodes}"
            for job in range(jobs)
            for nodes in (2, 4, 8, 16, 32)
        ]
        self.run("import", "csv", "-", text="\n".join(rows) + "\n")


def children_seconds() -> float:
    """Return the CPU seconds of all ended children."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def stop_on_demand(user: User) -> float:
    """Stop the user's daemon, and return the CPU seconds of its whole life."""
    user.run("daemon", "--stop")
    usage = os.wait3(0)[2]
    return usage.ru_utime + usage.ru_stime


def cold_seconds(user: User) -> float:
    """Return the CPU seconds of one recommendation and of the daemon that it starts."""
    before = children_seconds()
    user.run("recommend", *NEW_JOB)
    command = children_seconds() - before
    return command + stop_on_demand(user)


def cold(program: str, stack: ExitStack) -> None:
    """Print the cost of a command that finds no daemon."""
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)  # adopts the daemons
    regular = User(program, stack)
    regular.import_jobs(20)
    stop_on_demand(regular)
    newcomers = [User(program, stack) for _ in range(9)]
    for case, users in {"no home": newcomers, "20 jobs": [regular] * 9}.items():
        seconds = [cold_seconds(user) for user in users]
        print(f"{case}: median {statistics.median(seconds):.2f} CPU s, maximum {max(seconds):.2f}")


def counters(pid: int) -> tuple[float, int, int]:
    """Return a process's CPU seconds and times scheduled, and the namespace's bytes sent."""
    threads = [f.read_text().split() for f in Path(f"/proc/{pid}/task").glob("*/schedstat")]
    sent = int(Path("/proc/net/dev").read_text().split("lo:")[1].split()[0])
    return sum(int(t[0]) for t in threads) / 1e9, sum(int(t[2]) for t in threads), sent


def watch(pid: int, seconds: float) -> None:
    """Print what an idle daemon uses."""
    time.sleep(SETTLING_SECONDS)
    before = counters(pid)
    time.sleep(seconds)
    cpu, wakeups, sent = ((b - a) / seconds for a, b in zip(before, counters(pid), strict=True))
    resident = int(Path(f"/proc/{pid}/statm").read_text().split()[1]) * resource.getpagesize()
    print(f"{cpu * DAY / 60:.1f} CPU minutes a day, {wakeups:.0f} wake-ups a second")
    print(f"{resident / 1e6:.0f} MB resident, {sent * DAY / 1e6:.0f} MB of traffic a day")


def start_member(program: str, stack: ExitStack) -> int:
    """Start a hub and a member, and return the member's process ID."""
    hub, member = User(program, stack), User(program, stack)
    hub.start("--org=hub", "--hub", "--listen=/ip4/127.0.0.1/tcp/0")
    hub.import_jobs(100)
    address = json.loads(hub.run("status", "--json"))["addresses"][0]
    pid = member.start("--org=member", "--bootstrap", address)
    member.import_jobs(20)
    return pid


def main() -> None:
    """Measure the case that the arguments name."""
    if len(sys.argv) not in (3, 4) or sys.argv[2] not in ("cold", "alone", "member"):
        sys.exit(__doc__)
    if "FOOTPRINT_ISOLATED" not in os.environ:
        os.environ["FOOTPRINT_ISOLATED"] = "1"
        os.execvp("unshare", ["unshare", "--map-root-user", "--net", sys.executable, *sys.argv])
    subprocess.run(["ip", "link", "set", "lo", "up", "multicast", "on"], check=True)
    program, case = sys.argv[1:3]
    seconds = float(sys.argv[3]) if len(sys.argv) == 4 else 600
    with ExitStack() as stack:
        if case == "cold":
            cold(program, stack)
        elif case == "alone":
            watch(User(program, stack).start("--org=alone"), seconds)
        else:
            watch(start_member(program, stack), seconds)


if __name__ == "__main__":
    main()
