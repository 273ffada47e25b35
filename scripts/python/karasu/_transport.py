"""Unary Connect calls in JSON, over a unix socket, HTTP or HTTPS."""

from __future__ import annotations

import ipaddress
import json
import queue
import re
import socket
import ssl
import threading
import time
from contextlib import closing
from dataclasses import dataclass, field
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from pathlib import Path
from urllib.parse import urlsplit

from ._errors import KarasuError
from ._messages import Message

MAX_RESPONSE_BYTES = 256 << 20

# The lowest API level of a daemon that this client accepts. It equals APILevel in store/wire.
API_LEVEL = 3
_STATUS = "KarasuService/Status"

_NO_LISTENER = (FileNotFoundError, ConnectionRefusedError)

# For responses without a Connect error body, such as a proxy's.
_STATUS_CODES = {
    401: "unauthenticated",
    403: "permission_denied",
    404: "unimplemented",
    **dict.fromkeys((429, 502, 503, 504), "unavailable"),
}


def encode(message: Message) -> bytes:
    """Encode a message. NumPy and tensor scalars become numbers; NaN is a ValueError."""
    return json.dumps(message, default=float, allow_nan=False).encode()


class _UnixConnection(HTTPConnection):
    def __init__(self, path: Path, other_path: Path | None, timeout: float) -> None:
        super().__init__("karasu", timeout=timeout)
        self._path, self._other_path = path, other_path

    def connect(self) -> None:
        try:
            self._connect(self._path)
        except _NO_LISTENER:
            self.sock.close()
            self._connect(self._other_path or self._path)

    def _connect(self, path: Path) -> None:
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(self.timeout)
        self.sock.connect(str(path))


@dataclass
class Transport:
    """The route to a daemon: a socket path or a URL.

    Each call opens a connection and rereads the credentials, so a transport
    survives forks, daemon restarts and token rotation.
    """

    address: Path | str
    token: Path | str = field(repr=False)
    ca_file: str | None
    other_socket: Path | None = None
    _level_accepted: bool = field(default=False, init=False, repr=False, compare=False)

    def call(self, method: str, request: Message, timeout: float) -> Message:
        """Call "Service/Method". The timeout, in seconds, covers the whole call.

        The first call also checks the daemon's API level. Status works at every level.
        """
        try:
            body = encode(request)
        except (TypeError, ValueError) as error:
            raise KarasuError("invalid_argument", f"cannot encode the request: {error}") from error
        deadline = time.monotonic() + timeout
        if method != _STATUS and not self._level_accepted:
            self.check_level(timeout)
        return self._exchange(method, body, deadline - time.monotonic())

    def lacks_listener(self) -> bool:
        """Return whether the route is a socket on which no daemon listens."""
        if not isinstance(self.address, Path):
            return False
        with closing(self._connection(1)) as connection:
            try:
                connection.connect()
            except OSError as error:
                return isinstance(error, _NO_LISTENER)
        return False

    def check_level(self, timeout: float) -> None:
        """Raise KarasuError if the daemon is too old. Its code is that of an outage."""
        status = self._exchange(_STATUS, b"{}", timeout)
        level = status.get("apiLevel")
        if not isinstance(level, int) or level < API_LEVEL:
            release = status.get("version") or "unknown release"
            problem = f"the daemon at {self.address} ({release}) is too old for this client"
            remedy = "its operator must upgrade and restart it"
            raise KarasuError("unavailable", f"{problem}; {remedy}", "daemon_too_old", remedy)
        self._level_accepted = True

    def _exchange(self, method: str, body: bytes, timeout: float) -> Message:
        # Socket timeouts bound neither name resolution nor a response that trickles in.
        results: queue.SimpleQueue[Message | Exception] = queue.SimpleQueue()

        def exchange() -> None:
            try:
                results.put(self._post(method, body, timeout))
            except Exception as error:
                results.put(error)

        if timeout > 0:
            threading.Thread(target=exchange, name="karasu-call", daemon=True).start()
        try:
            result = results.get(timeout=max(timeout, 0))
            if isinstance(result, Exception):
                raise result
        except (queue.Empty, socket.timeout):
            message = f"no response from {self.address} within {max(timeout, 0):.1f} s"
            raise KarasuError("deadline_exceeded", message) from None
        except ssl.SSLCertVerificationError as error:
            message = f"{self.address}: {error.verify_message}; check the host name and ca_file"
            raise KarasuError("unavailable", message, "untrusted_certificate") from error
        except (OSError, HTTPException, ValueError) as error:
            message = f"cannot reach {self.address} ({error}); is `karasu daemon` running there?"
            raise KarasuError("unavailable", message) from error
        return result

    def _post(self, method: str, body: bytes, timeout: float) -> Message:
        path = f"/karasu.v1.{method}"
        headers = {"Content-Type": "application/json"}
        with closing(self._connection(timeout)) as connection:
            if isinstance(self.address, str):
                path = urlsplit(self.address).path.rstrip("/") + path
                headers["Authorization"] = f"Bearer {self._secret()}"
            connection.request("POST", path, body, headers)
            with connection.getresponse() as response:
                return _decode(method, response.status, response.read(MAX_RESPONSE_BYTES + 1))

    def _connection(self, timeout: float) -> HTTPConnection:
        if isinstance(self.address, Path):
            return _UnixConnection(self.address, self.other_socket, timeout)
        url = urlsplit(self.address)
        if url.scheme not in ("http", "https") or not url.hostname:
            message = f"the API URL must look like https://HOST:7747, not {self.address!r}"
            raise KarasuError("unavailable", message)
        if url.scheme == "http":
            if not _is_loopback(url.hostname):
                self._check_plain(url.netloc, timeout)
            return HTTPConnection(url.netloc, timeout=timeout)
        try:
            context = ssl.create_default_context(cafile=self.ca_file)
        except OSError as error:
            raise KarasuError("unavailable", f"cannot load {self.ca_file}: {error}") from error
        return HTTPSConnection(url.netloc, timeout=timeout, context=context)

    def _check_plain(self, netloc: str, timeout: float) -> None:
        """Keep the token off the network if the port has TLS, as schemeCheck in node/client."""
        with closing(HTTPConnection(netloc, timeout=timeout)) as connection:
            connection.request("OPTIONS", "*")
            with connection.getresponse() as response:
                if b"HTTP request to an HTTPS server" in response.read(4096):
                    message = f"{self.address} uses TLS, so no token was sent; use https://"
                    raise KarasuError("unavailable", message)

    def _secret(self) -> str:
        try:
            token = (self.token.read_text() if isinstance(self.token, Path) else self.token).strip()
        except (OSError, UnicodeError) as error:
            message = f"cannot read the token ({error}); set KARASU_TOKEN or KARASU_TOKEN_FILE"
            raise KarasuError("unauthenticated", message) from error
        # http.client would quote an invalid header, secret included, in its error.
        if not re.fullmatch(r"[ -~]+", token):
            raise KarasuError("unauthenticated", "the token must be one line of ASCII text")
        return token


def _is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


def _decode(method: str, status: int, body: bytes) -> Message:
    if len(body) > MAX_RESPONSE_BYTES:
        raise KarasuError("resource_exhausted", f"{method}: response too large; request pages")
    try:
        message = json.loads(body)
        if status == HTTPStatus.OK and isinstance(message, dict):
            return message
        details = {d["type"]: d.get("debug", {}) for d in message.get("details", ())}
        detail = details.get("karasu.v1.ErrorDetail", {})
        error = KarasuError(
            message["code"], message["message"], detail.get("reason", ""), detail.get("remedy", "")
        )
    except (ValueError, KeyError, TypeError, AttributeError, RecursionError):
        text = body[:200].decode(errors="replace").strip()
        code = _STATUS_CODES.get(status, "unknown")
        error = KarasuError(code, f"{method}: unexpected response (HTTP {status}): {text!r}")
    raise error
