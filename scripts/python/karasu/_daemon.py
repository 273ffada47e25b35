"""Starts the daemon of a personal home, which exits when it is idle."""

from __future__ import annotations

import os
import shutil
import subprocess

from ._errors import KarasuError, log
from ._transport import Transport

START_SECONDS = 10


class Starter:
    """Runs the installed command, which decides whether the home's daemon may start here."""

    def __init__(self, transport: Transport, home: str) -> None:
        self._transport = transport
        self._home = home

    def ensure(self) -> None:
        """Start the daemon unless it listens, or is a remote one. Raises KarasuError."""
        if not self._transport.lacks_listener():
            return
        command = shutil.which("karasu")
        if not command:
            raise self._failure("the command karasu, which would start it, is not on the PATH")
        try:
            done = subprocess.run(
                [command, "daemon", "--start", *(["--home", self._home] if self._home else [])],
                env={name: value for name, value in os.environ.items() if name != "KARASU_API"},
                stdin=subprocess.DEVNULL,
                capture_output=True,
                text=True,
                errors="replace",
                timeout=START_SECONDS,
                check=False,
            )
        except subprocess.TimeoutExpired:
            raise self._failure(f"it has not started within {START_SECONDS} s") from None
        except OSError as error:
            raise self._failure(f"{command} cannot be run ({error})") from error
        if done.returncode:
            raise self._failure(done.stderr.strip().rpartition("karasu: ")[2])

    def try_to_ensure(self) -> None:
        """Like ensure, for a job that must also run without a daemon."""
        try:
            self.ensure()
        except KarasuError as error:
            log.info("karasu: %s", error)

    def _failure(self, cause: str) -> KarasuError:
        message = f"no daemon listens at {self._transport.address}: {cause}"
        return KarasuError("unavailable", message)
