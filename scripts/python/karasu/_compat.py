"""Calls that also work with daemons of earlier releases, which reject unknown fields."""

from __future__ import annotations

import time

from ._errors import KarasuError
from ._messages import Message
from ._transport import Transport

# The fields of BeginRunRequest and FinishRunRequest that earlier releases lack, newest first.
_LACKED_BY_0_8 = ("dpuSeconds",)
_LACKED_BY_0_5 = (*_LACKED_BY_0_8, "searchTarget")
_LACKED_BY_0_3 = (*_LACKED_BY_0_5, "limitSeconds", "observeOnly", "pricing", "billedSeconds")
_LACKED = (_LACKED_BY_0_8, _LACKED_BY_0_5, _LACKED_BY_0_3)

# The fields of training jobs and their reports that releases up to 0.13 lack.
_TRAINING_LACKED_BY_0_13 = ("maxDeviceBatch", "sharded", "pauseSeconds")


def call_training(transport: Transport, method: str, request: Message, timeout: float) -> Message:
    """Like call, for a request with a training job or its reports."""
    deadline = time.monotonic() + timeout
    try:
        return transport.call(method, request, timeout)
    except KarasuError as error:
        if not any(f'unknown field "{name}"' in str(error) for name in _TRAINING_LACKED_BY_0_13):
            raise
    older = dict(request)
    if "job" in request:
        older["job"] = _without(request["job"], _TRAINING_LACKED_BY_0_13)
    if "reports" in request:
        older["reports"] = [_without(r, _TRAINING_LACKED_BY_0_13) for r in request["reports"]]
    return transport.call(method, older, deadline - time.monotonic())


def call(transport: Transport, method: str, request: Message, timeout: float) -> Message:
    """Call a method, and repeat the call without the newer fields if the daemon rejects one."""
    deadline = time.monotonic() + timeout
    for _ in _LACKED:
        try:
            return transport.call(method, request, deadline - time.monotonic())
        except KarasuError as error:
            rejected = [name for name in _LACKED_BY_0_3 if f'unknown field "{name}"' in str(error)]
            if not rejected:
                raise
        request = _without(request, next(fields for fields in _LACKED if rejected[0] in fields))
    return transport.call(method, request, deadline - time.monotonic())


def _without(request: Message, fields: tuple[str, ...]) -> Message:
    older = {key: value for key, value in request.items() if key not in fields}
    if "limitSeconds" in fields and request.get("limitSeconds") and "run" not in request:
        older["noTrial"] = True  # The daemon could choose a size that runs into the limit.
    if "run" in older:
        older["run"] = _without(older["run"], fields)
    return older
