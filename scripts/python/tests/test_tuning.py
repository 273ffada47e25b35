"""Client.run reports each run once and never stops the job."""

from __future__ import annotations

import uuid
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from pathlib import Path
from typing import Any
from unittest import mock

import pytest

from conftest import BASELINE, LABELS, Daemon, broken_server, running_daemon
from karasu import Client, Configuration
from karasu._transport import Transport


@pytest.fixture
def job() -> str:
    return f"job-{uuid.uuid4().hex}"


def history(client: Client, job: str) -> Any:
    return client.call("TuneService/GetTuning", {"job": job})["tuning"]["history"]


def test_an_oversized_job_shrinks(client: Client, job: str) -> None:
    sizes = []
    for _ in range(12):
        with client.run(job, BASELINE, target=3600, **LABELS) as run:
            sizes.append(run.configuration.nodes)
            run.runtime_seconds = 900 + 800 / run.configuration.nodes
    assert sizes[0] == BASELINE.nodes > sizes[-1]
    assert [r["configuration"]["scaleOut"] for r in history(client, job)] == sizes


def test_unbilled_time_counts_only_towards_the_deadline(client: Client, job: str) -> None:
    with client.run(job, BASELINE, target=1000, **LABELS) as run:
        run.runtime_seconds, run.billed_seconds = 1300, 700
    (entry,) = history(client, job)
    assert (entry["runtimeSeconds"], entry["overheadSeconds"]) == (700, 600)
    assert entry["billed"]
    assert entry["missedDeadline"]


@pytest.mark.parametrize(
    ("error", "result"),
    [
        (RuntimeError("password"), "FAILED"),
        (SystemExit(3), "FAILED"),
        (SystemExit(0), "SUCCEEDED"),
        (KeyboardInterrupt(), "CANCELLED"),
        # Airflow's signals are recognised by name.
        (type("DownstreamTasksSkipped", (Exception,), {})(), "SUCCEEDED"),
        (type("AirflowRescheduleException", (Exception,), {})(), "UNKNOWN"),
        (type("TaskAwaitingInput", (BaseException,), {})(), "UNKNOWN"),
    ],
)
def test_exceptions_propagate(client: Client, job: str, error: BaseException, result: str) -> None:
    def work() -> None:
        with client.run(job, BASELINE, **LABELS) as run:
            run.runtime_seconds = 600
            raise error

    with pytest.raises(type(error)) as caught:
        work()
    assert caught.value is error
    (entry,) = history(client, job)
    assert entry["result"] == f"RUN_RESULT_{result}"
    assert "password" not in entry.get("note", "")


def test_excused_and_detached_runs(client: Client, job: str) -> None:
    baseline = Configuration("exec-4c-16g", 8)
    with client.run(job, baseline) as run:
        run.excuse("spot node lost")
    with client.run(job, baseline) as run:
        run.detach()
    excused, detached = history(client, job)
    assert (excused["result"], excused["note"]) == ("RUN_RESULT_EXCUSED", "spot node lost")
    assert detached["result"] == "RUN_RESULT_UNKNOWN"
    assert "runtimeSeconds" not in detached


def test_a_submission_is_not_a_fast_run(
    client: Client, job: str, caplog: pytest.LogCaptureFixture
) -> None:
    with client.run(job, BASELINE, target=36_000, **LABELS):
        pass
    assert history(client, job)[0]["result"] == "RUN_RESULT_UNKNOWN"
    assert "RUN_RESULT_UNKNOWN" in caplog.text


def test_an_outage_uses_the_last_good_size_and_loses_no_run(job: str) -> None:
    def run_once() -> str:
        with daemon.client().run(job, BASELINE, target=3600, **LABELS) as run:
            run.runtime_seconds = 1000
        return run.id

    with running_daemon() as daemon:
        client = daemon.client()
        ids = [run_once() for _ in range(8)]
        with client.run(job, BASELINE, allow_trial=False, **LABELS) as interrupted:
            interrupted.runtime_seconds = 1000
            daemon.kill()
        with daemon.client().run(job, BASELINE, **LABELS) as offline:
            offline.runtime_seconds = 1000
        assert offline.state == "offline"
        assert offline.configuration == interrupted.configuration != BASELINE
        full_disk = mock.patch("tempfile.mkstemp", side_effect=OSError("no space left"))
        with full_disk, daemon.client().run(job, BASELINE, **LABELS) as unrecorded:
            assert unrecorded.configuration == BASELINE

        daemon.start()
        with ThreadPoolExecutor() as pool:
            ids += pool.map(lambda _: run_once(), range(3))
        assert client.flush() == 0
        entries = history(client, job)
        assert sorted(e["runId"] for e in entries) == sorted([*ids, interrupted.id, offline.id])
        assert {e["result"] for e in entries} == {"RUN_RESULT_SUCCEEDED"}

        daemon.kill()
        with client.run(job, Configuration("m5.xlarge", 20), **LABELS) as resized:
            assert resized.configuration.nodes == 20


@pytest.mark.parametrize(
    "response",
    [
        None,
        b"",
        b"SSH-2.0\r\n",
        b"HTTP/1.0 502 Bad Gateway\r\n\r\n<html>",
        b"HTTP/1.0 200 OK\r\n\r\n[]",
        b'HTTP/1.0 200 OK\r\n\r\n{"configuration": 1}',
        b'HTTP/1.0 200 OK\r\n\r\n{"configuration": {"machineType": "m5.large"}}',
    ],
)
def test_a_broken_server_does_not_stop_the_job(response: bytes | None, tmp_path: Path) -> None:
    with broken_server(response) as url:
        client = Client(url, token="t", job_timeout=0.2)
        with client.run("orders", BASELINE) as run:
            assert (run.configuration, run.state) == (BASELINE, "offline")
    assert len(list(tmp_path.rglob("report-*.json"))) == 1


def test_a_missing_token_delays_the_report(daemon: Daemon, job: str, tmp_path: Path) -> None:
    client = daemon.client(url=f"http://{daemon.address}", token_file=tmp_path / "token")
    with client.run(job, BASELINE, **LABELS) as run:
        assert run.state == "offline"
    (tmp_path / "token").symlink_to(daemon.home / "api.token")
    assert client.flush() == 1
    assert history(client, job)[0]["runId"] == run.id


def test_an_unwritable_state_directory(daemon: Daemon, job: str) -> None:
    client = daemon.client(state_dir=daemon.home / "config.toml")
    with client.run(job, BASELINE, **LABELS) as run:
        assert run.state == "baseline"
        run.runtime_seconds = 600
    assert history(client, job)[0]["result"] == "RUN_RESULT_SUCCEEDED"


def test_invalid_reports_are_set_aside(client: Client, job: str, tmp_path: Path) -> None:
    with client.run(job, BASELINE, target=-1, **LABELS) as run:
        assert run.configuration == BASELINE
    (rejected,) = tmp_path.rglob("*.rejected")
    rejected.with_name("report-0.json").write_text('{"truncated')
    with client.run(job, BASELINE, **LABELS) as run:
        pass
    assert [entry["runId"] for entry in history(client, job)] == [run.id]
    assert len(list(tmp_path.rglob("*.rejected"))) == 2


def test_a_limit_reaches_the_daemon(client: Client, job: str) -> None:
    calls = mock.patch.object(Transport, "call", autospec=True, side_effect=Transport.call)
    with calls as call, client.run(job, BASELINE, limit=timedelta(hours=1), **LABELS) as run:
        run.runtime_seconds = 900
    assert run.state == "baseline"
    assert call.call_args_list[0].args[2]["limitSeconds"] == 3600
