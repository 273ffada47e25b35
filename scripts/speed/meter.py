"""A home with a real daemon, and a stopwatch for the calls to it. Linux only."""

import http.client
import http.cookiejar
import json
import os
import re
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

SCRIPTS = Path(__file__).resolve().parent.parent
SLURM_COMMANDS = ("sacct", "sacctmgr", "sbatch", "scancel", "scontrol", "sinfo", "squeue")
TIMEOUT_SECONDS = 600
# The daemon is idle once it has used less than IDLE_SHARE of a core for a window of time. After a
# write, the window must outlast the 1.5 seconds for which the publisher waits after an import.
IDLE_SHARE = 0.02
AFTER_READ_SECONDS, AFTER_WRITE_SECONDS = 0.1, 2.0

Message = dict[str, Any]


@dataclass(frozen=True)
class Cost:
    """CPU seconds, and the peak resident megabytes of the largest process."""

    seconds: float = 0
    megabytes: float = 0


class CallError(Exception):
    """A call did not give an answer."""


def cpu_seconds(pid: int) -> float:
    """Read a process's CPU clock, as clock_getcpuclockid(3) addresses it."""
    return time.clock_gettime((~pid << 3) | 2)


def peak_megabytes(pid: int) -> float:
    """Return a process's peak resident memory, and begin a new peak."""
    status = Path(f"/proc/{pid}/status").read_text()
    Path(f"/proc/{pid}/clear_refs").write_text("5")
    return int(re.findall(r"VmHWM:\s+(\d+)", status)[0]) * 1024 / 1e6


def wait_until(is_done: Callable[[], bool], what: str) -> None:
    """Poll a condition."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not is_done():
        if time.monotonic() > deadline:
            raise TimeoutError(what)
        time.sleep(0.02)


class Home:
    """A home with default settings that listens only on loopback, and the costs of its calls."""

    def __init__(self, program: Path, folder: Path) -> None:
        self.folder = folder
        self.path = folder / "home"
        self.program = program
        # A call that has failed has no cost.
        self.costs: dict[str, Cost | None] = {}
        self._daemon = 0
        self._environment = {
            **os.environ,
            "KARASU_HOME": str(self.path),
            "PATH": f"{folder / 'bin'}:{os.environ['PATH']}",
            "PYTHONPATH": str(SCRIPTS / "python"),
        }
        (folder / "bin").mkdir(parents=True)
        for command in SLURM_COMMANDS:
            (folder / "bin" / command).symlink_to(SCRIPTS / "speed/slurm.sh")
        self.run(f"init --org {folder.name} --local --listen /ip4/127.0.0.1/tcp/0")

    def use_catalog(self, text: str) -> None:
        """Give the home its own machine types, before its daemon starts."""
        (self.path / "machines.csv").write_text(text)
        config = self.path / "config.toml"
        section = '\n[catalog]\nfile = "machines.csv"\n'
        config.write_text(config.read_text().replace("\n[catalog]\n", section))

    @contextmanager
    def _background(self, *words: str) -> Iterator[tuple[int, Callable[[], str]]]:
        """Run a command during a block. Yield its process ID, and a reader of its output."""
        log = self.folder / f"{words[0]}.log"
        with log.open("w") as out:
            process = subprocess.Popen(
                [self.program, *words], env=self._environment, stdout=out, stderr=out
            )

        def output() -> str:
            if process.poll() is not None:
                raise CallError(f"{words[0]} has exited: {log.read_text()[-500:]}")
            return log.read_text()

        try:
            yield process.pid, output
        finally:
            process.terminate()
            process.wait(TIMEOUT_SECONDS)

    @contextmanager
    def daemon(self, label: str = "", settled: bool = True) -> Iterator[None]:
        """Run the daemon during a block. With a label, its start is timed."""
        with self._background("daemon") as (self._daemon, output):
            wait_until(lambda: "msg=ready" in output(), "the daemon did not start")
            if settled:
                self.settle()
            if label:
                self.costs[label] = Cost(cpu_seconds(self._daemon), peak_megabytes(self._daemon))
            yield

    def settle(self, window: float = AFTER_WRITE_SECONDS) -> None:
        """Wait until the daemon is idle."""

        def is_idle() -> bool:
            before = cpu_seconds(self._daemon)
            time.sleep(window)
            return cpu_seconds(self._daemon) - before < IDLE_SHARE * window

        wait_until(is_idle, "the daemon did not become idle")

    def _execute(self, command: list[str]) -> Cost:
        with tempfile.TemporaryFile() as errors:
            process = subprocess.Popen(
                ["timeout", str(TIMEOUT_SECONDS), *command],
                cwd=self.folder,
                env=self._environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=errors,
            )
            _, process.returncode, usage = os.wait4(process.pid, 0)
            if process.returncode != 0:
                errors.seek(0)
                raise CallError(errors.read().decode()[-500:])
        return Cost(usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024 / 1e6)

    def run(self, words: str) -> Cost:
        """Run a command, and return what its own process has cost."""
        return self._execute([str(self.program), *words.split()])

    def call(self, method: str, request: Message) -> Message:
        """Call the API."""
        connection = http.client.HTTPConnection("localhost")
        connection.sock = socket.socket(socket.AF_UNIX)
        try:
            connection.sock.settimeout(TIMEOUT_SECONDS)
            connection.sock.connect(str(self.path / "karasu.sock"))
            headers = {"Content-Type": "application/json"}
            connection.request("POST", f"/karasu.v1.{method}", json.dumps(request), headers)
            response = connection.getresponse()
            answer: Message = json.load(response)
        finally:
            connection.close()
        if response.status != http.client.OK:
            raise CallError(str(answer))
        return answer

    def measure(self, label: str, act: Callable[[], object], writes: bool = False) -> None:
        """Record the cost of an action, with the daemon's work until it is idle.

        An action that runs a client returns that client's cost.
        """
        peak_megabytes(self._daemon)
        before = cpu_seconds(self._daemon)
        try:
            result = act()
        except (CallError, OSError) as error:
            print(f"{self.folder.name}: {label} failed: {error}", file=sys.stderr)
            self.costs[label] = None
            return
        client = result if isinstance(result, Cost) else Cost()
        self.settle(AFTER_WRITE_SECONDS if writes else AFTER_READ_SECONDS)
        seconds = client.seconds + cpu_seconds(self._daemon) - before
        self.costs[label] = Cost(seconds, max(client.megabytes, peak_megabytes(self._daemon)))
        print(f"{self.folder.name}: {label}: {seconds:.2f} s", file=sys.stderr)

    def ask(self, *commands: str) -> None:
        """Time commands that only read."""
        for words in commands:
            self.time(words, f"`{words}`", writes=False)

    def change(self, *commands: str) -> None:
        """Time commands that write."""
        for words in commands:
            self.time(words, f"`{words}`", writes=True)

    def time(self, words: str, label: str, writes: bool) -> None:
        """Time a command under a label."""
        self.measure(label, lambda: self.run(words), writes)

    def api(self, method: str, request: Message) -> None:
        """Time a call of the API that only reads."""
        self.measure(f"API `{method.split('/')[1]}`", lambda: self.call(method, request))

    def python(self, expression: str) -> None:
        """Time a call of the Python client, with the start of its interpreter."""
        code = f"from karasu import Client; Client().{expression}"
        self.measure(f"Python `{expression}`", lambda: self._execute([sys.executable, "-c", code]))

    def pages(self, *paths: str, when: str = "") -> None:
        """Time the loading of pages, with the work of `karasu ui`."""
        browser = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPCookieProcessor(http.cookiejar.CookieJar()),
        )
        with self._background("ui", "--no-open") as (server, output):
            wait_until(lambda: "token=" in output(), "the pages did not start")
            login = re.findall(r"http://\S+token=\S+", output())[0]
            with browser.open(login, timeout=TIMEOUT_SECONDS) as first:
                root = first.url.rsplit("/", 1)[0]
            self.settle(AFTER_READ_SECONDS)
            for path in paths:

                def load(path: str = path) -> Cost:
                    before = cpu_seconds(server)
                    with browser.open(f"{root}/{path}", timeout=TIMEOUT_SECONDS) as page:
                        page.read()
                    return Cost(cpu_seconds(server) - before, peak_megabytes(server))

                self.measure(f"Page `{path}`{when}", load)
