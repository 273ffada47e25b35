"""Calls that also work with daemons of earlier releases, which reject unknown fields."""

from __future__ import annotations

import time

from ._errors import KarasuError
from ._messages import Message
from ._transport import Transport

# The fields of BeginRunRequest and FinishRunRequest that release 0.3.0 lacks.
_NEWER_FIELDS = ("limitSeconds", "observeOnly", "pricing", "billedSeconds")


def call(transport: Transport, method: str, request: Message, timeout: float) -> Message:
    """Call a method, and repeat the call without the newer fields if the daemon rejects one."""
    deadline = time.monotonic() + timeout
    try:
        return transport.call(method, request, timeout)
    except KarasuError as error:
        if not any(f'unknown field "{name}"' in str(error) for name in _NEWER_FIELDS):
            raise
    return transport.call(method, _without_newer_fields(request), deadline - time.monotonic())


def _without_newer_fields(request: Message) -> Message:
    older = {key: value for key, value in request.items() if key not in _NEWER_FIELDS}
    if request.get("limitSeconds") and "run" not in request:
        older["noTrial"] = True  # The daemon could choose a size that runs into the limit.
    if "run" in older:
        older["run"] = _without_newer_fields(older["run"])
    return older
