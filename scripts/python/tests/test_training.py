"""TrainingReporter, with a controlled clock."""

import copy
from types import SimpleNamespace
from typing import Any

import pytest

from conftest import PATIENCE, Daemon, broken_server
from karasu import Client, TrainingReporter, launch_size, split_batch
from karasu._fixed import FixedSizeCallback, device_batch_limit

JOB: dict[str, Any] = {"infrastructure": "local", "framework": "pytorch", "algorithm": "mlp"}


@pytest.fixture(autouse=True)
def _clock(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let 40 s pass between calls, so that every second step sends a report."""
    ticks = iter(range(0, 4000, 40))
    monkeypatch.setattr("karasu._training.time", SimpleNamespace(monotonic=lambda: next(ticks)))


def advance(reporter: TrainingReporter, *steps: int) -> None:
    for step in steps:
        reporter.step(step)
        assert reporter.wait(PATIENCE)


def status(client: Client, job: str) -> Any:
    return client.call("KarasuService/GetElasticJob", {"job": job})["status"]


def test_follows_the_plan_across_a_restart(client: Client) -> None:
    reporter = client.training("net", workers=1, batch=32, **JOB)
    advance(reporter, 0, 100, 200)
    assert status(client, "net")["lastReport"]["stepsPerSecond"] == 2.5
    assert reporter.planned_workers == 1
    client.call(
        "KarasuService/AmendElasticJob", {"job": {"id": "net", "bounds": {"minWorkers": 3}}}
    )
    advance(reporter, 300, 400)
    assert reporter.step(401) == 3

    restarted = client.training("net", workers=3, batch=32, **JOB)
    advance(restarted, 350, 550, 750)
    restarted.finish()
    final = status(client, "net")
    assert (final["reports"], final["lastReport"]["workers"]) == (3, 3)
    assert "finished" in final


def test_a_resize_or_rollback_restarts_the_measurement(client: Client) -> None:
    reporter = client.training("resized", workers=1, **JOB)
    advance(reporter, 500, 510)
    reporter.step(520, workers=2)
    advance(reporter, 100, 500, 900)
    final = status(client, "resized")
    assert final["reports"] == 1
    assert (final["lastReport"]["workers"], final["lastReport"]["stepsPerSecond"]) == (2, 10)


def test_a_stalled_daemon_does_not_block_the_loop(caplog: pytest.LogCaptureFixture) -> None:
    with broken_server(None) as url:
        reporter = Client(url, token="t", job_timeout=0.1).training("net", workers=2, **JOB)
        assert [reporter.step(step) for step in range(10)] == [2] * 10
        assert not reporter.wait(0)
        reporter.finish()
    assert reporter.wait(PATIENCE)
    assert "progress was not reported" in caplog.text


def test_a_job_that_ends_before_its_first_report_logs_no_error(
    client: Client, caplog: pytest.LogCaptureFixture
) -> None:
    reporter = client.training("brief", workers=1, batch=32, **JOB)
    advance(reporter, 0, 100)
    reporter.finish()
    assert not caplog.records


def test_sends_the_deadline(client: Client) -> None:
    reporter = client.training("due", workers=1, global_batch=8, total_steps=9, deadline=90, **JOB)
    advance(reporter, 0, 1, 2)
    assert status(client, "due")["job"]["bounds"]["deadlineSeconds"] == 90


@pytest.mark.parametrize(
    ("job", "node_gpus", "single_node", "expected"),
    [("nodes", 4, False, (2, 4)), ("gpus", 8, True, (8, 1)), ("cpu", 0, False, (8, 0))],
)
def test_callback_reports_a_short_run(
    daemon: Daemon, job: str, node_gpus: int, single_node: bool, expected: tuple[int, int]
) -> None:
    client = Client(home=daemon.home, job_timeout=40 + PATIENCE)  # The clock ticks in finish too.
    callback = FixedSizeCallback("My_Net", job=job, single_node=single_node, client=client)
    callback._begin(8, node_gpus, 64, 100)
    for step in (1, 11, 11):  # The last batch is accumulated, and completes no step.
        callback._step(step)
    callback._end()
    runs = client.call("KarasuService/ListElasticJobs", {"finished": True})["jobs"]
    (run,) = (r for r in runs if r["job"]["id"].startswith(f"{job}@"))
    assert (run["lastReport"]["workers"], run["plan"]["workers"]["pod"].get("gpu", 0)) == expected
    assert run["lastReport"]["stepsPerSecond"] == 0.25
    assert run["job"]["topic"]["algorithm"] == "my-net"
    assert "finished" in run


def test_callback_survives_a_stalled_daemon_and_copying(caplog: pytest.LogCaptureFixture) -> None:
    with broken_server(None) as url:
        callback = FixedSizeCallback("net", client=Client(url, token="t", job_timeout=0.1))
        callback._begin(1, 0, 64, 100)
        for step in range(10):
            callback._step(step)
        assert copy.deepcopy(callback)._reporter is None
        callback._end()
    assert "the end of training was not reported" in caplog.text


def test_split_batch_keeps_the_global_batch(monkeypatch: pytest.MonkeyPatch) -> None:
    assert [split_batch(96, 10, n) for n in (1, 4, 8, 32)] == [(8, 12), (8, 3), (6, 2), (3, 1)]
    monkeypatch.setenv("WORLD_SIZE", "5")
    with pytest.raises(ValueError, match="5 processes cannot share"):
        split_batch(96, 10)


def test_all_ranks_agree_under_a_launcher_that_starts_them_later(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    with pytest.raises(ValueError, match="KARASU_NNODES"):
        launch_size()
    assert split_batch(2048, 16) == (16, 128)
    assert "one process" in caplog.text
    monkeypatch.setenv("KARASU_NNODES", "1")
    monkeypatch.setenv("KARASU_NPROC_PER_NODE", "8")
    assert (launch_size(), split_batch(2048, 16)) == ((1, 8), (16, 16))
    monkeypatch.setenv("WORLD_SIZE", "8")  # Lightning sets only this, and not yet on rank 0.
    assert (launch_size(), split_batch(2048, 16)) == ((1, 8), (16, 16))
    monkeypatch.setenv("LOCAL_WORLD_SIZE", "2")  # torchrun
    assert launch_size() == (4, 2)


def test_a_run_states_its_pauses_and_its_last_evaluation(
    client: Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    clock = SimpleNamespace(now=0.0)
    monkeypatch.setattr("karasu._training.time", SimpleNamespace(monotonic=lambda: clock.now))
    job = {**JOB, "algorithm": "pausing", "global_batch": 8, "total_steps": 90, "fixed_size": True}
    reporter = client.training("pausing", workers=1, interval=1000, **job)
    for step in range(1, 91):
        clock.now += 2
        advance(reporter, step)
        clock.now += 40 if step % 30 == 0 else 0
    reporter.finish()
    run = status(client, "pausing")
    assert (run["lastReport"]["seconds"], run["lastReport"]["pauseSeconds"]) == (298, 120)
    planned = {**run["job"], "id": "", "bounds": {"maxWorkers": 1}, "current": {}}
    cost = client.call("KarasuService/PlanElasticJob", {"job": planned})["decision"]["cost"]
    assert (cost["secondsLeft"], cost["pauseShare"]) == pytest.approx((300, 0.4), rel=0.01)


def test_a_job_that_accumulates_is_told_why_it_does_not_fit(
    daemon: Daemon, caplog: pytest.LogCaptureFixture
) -> None:
    batch, accumulation = split_batch(3072, max_device_batch=20, processes=8)
    callback = FixedSizeCallback("too-large", client=Client(home=daemon.home, job_timeout=1000))
    callback._begin(8, 4, 3072, 100, max_device_batch=device_batch_limit(batch, accumulation))
    callback._end(RuntimeError("CUDA out of memory"))
    assert "a batch of 16 per device, which more workers would not lower" in caplog.text


def test_a_resumed_job_states_its_lower_batch_per_device(client: Client) -> None:
    job: dict[str, Any] = {**JOB, "workers": 2, "worker_gpus": 4, "global_batch": 2048}
    failed = client.training("lowered", max_device_batch=16, **job)
    advance(failed, 0, 100, 200)
    failed.failed(RuntimeError("CUDA out of memory"))
    advance(failed, 300, 400)
    assert "set max_device_batch below 16" in failed.reason

    resumed = client.training("lowered", max_device_batch=8, **job)
    advance(resumed, 400, 500, 600)
    assert status(client, "lowered")["job"]["maxDeviceBatch"] == 8
    assert "memory" not in resumed.reason


def test_the_limit_on_the_batch_per_device() -> None:
    assert device_batch_limit(*split_batch(44, max_device_batch=30, processes=4)) == 30
    assert (device_batch_limit(13, 2), device_batch_limit(13, 1)) == (13, 0)
