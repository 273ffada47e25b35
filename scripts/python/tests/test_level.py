"""A daemon whose API level is too low gets no request but Status."""

from __future__ import annotations

import json
import re
from typing import Any

import pytest

from conftest import BASELINE, LABELS, ROOT, Daemon
from karasu import Client, Configuration, KarasuError
from karasu._transport import API_LEVEL, Transport

STATUS = "KarasuService/Status"


class Wire:
    """Records the methods that reach a real daemon, and can hide its level."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.has_level = True
        self.methods: list[str] = []
        real_post = Transport._post

        def post(transport: Transport, method: str, body: bytes, timeout: float) -> Any:
            self.methods.append(method)
            response = real_post(transport, method, body, timeout)
            if method == STATUS and not self.has_level:
                del response["apiLevel"]
                response["version"] = "v0.15.0"
            return response

        monkeypatch.setattr(Transport, "_post", post)


@pytest.fixture
def wire(monkeypatch: pytest.MonkeyPatch) -> Wire:
    return Wire(monkeypatch)


def test_the_level_is_that_of_the_commands() -> None:
    assert re.search(rf"APILevel = {API_LEVEL}\n", (ROOT / "store/wire/level.go").read_text())


def test_a_client_asks_once(client: Client, wire: Wire) -> None:
    for _ in range(2):
        client.recommend("orders")
    assert wire.methods == [STATUS, "KarasuService/Recommend", "KarasuService/Recommend"]


def test_a_query_is_refused(client: Client, wire: Wire) -> None:
    wire.has_level = False
    with pytest.raises(KarasuError, match=r"\(v0.15.0\) is too old.*must upgrade") as caught:
        client.recommend("orders")
    assert (caught.value.code, caught.value.reason) == ("unavailable", "daemon_too_old")
    assert client.call(STATUS)["organisation"] == "acme"
    assert set(wire.methods) == {STATUS}


def test_a_job_runs_as_in_an_outage(
    daemon: Daemon, wire: Wire, caplog: pytest.LogCaptureFixture
) -> None:
    job, pin = "meets-old-daemon", Configuration("m5.xlarge", 6)
    for update in ({"pin": pin.to_json()}, {}):
        with daemon.client().run(job, BASELINE, **LABELS) as run:
            run.runtime_seconds = 900
        if update:
            daemon.client().call("TuneService/UpdateTuning", {"job": job, **update})

    wire.has_level, wire.methods = False, []
    client = daemon.client()
    with client.run(job, BASELINE, **LABELS) as run:
        run.runtime_seconds = 900
    assert (run.state, run.configuration) == ("offline", pin)
    assert "is too old for this client" in caplog.text
    assert set(wire.methods) == {STATUS}

    wire.has_level = True  # The operator has upgraded the daemon.
    assert client.flush() == 1
    assert run.id in json.dumps(client.call("TuneService/GetTuning", {"job": job}))
