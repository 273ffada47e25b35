"""Searches of a function, and the daemon of a personal home."""

import json
import os
import subprocess
import tempfile
from pathlib import Path
from xml.etree import ElementTree

import pytest

from conftest import BINARY, LABELS, PATIENCE
from karasu import Client, Configuration, KarasuError

SIZES = [1, 2, 4, 8, 16]


def seconds_on(size):
    return 1000 * (0.05 + 0.95 / size.nodes)


def run_trials(search, before=lambda size: None):
    tried = []
    for trial in search:
        tried.append(trial.configuration.nodes)
        with trial:
            before(trial.configuration)
            trial.runtime_seconds = seconds_on(trial.configuration)
    return tried


def karasu(*arguments):
    return subprocess.check_output([BINARY, *arguments], text=True, timeout=PATIENCE)


@pytest.fixture
def personal(monkeypatch):
    """A personal home in the XDG folders, whose daemon is not running."""
    with tempfile.TemporaryDirectory() as folder:
        monkeypatch.setenv("HOME", folder)
        monkeypatch.setenv("PATH", f"{folder}:{os.environ['PATH']}")
        Path(folder, "karasu").symlink_to(BINARY)
        monkeypatch.setenv("XDG_RUNTIME_DIR", f"{folder}/run")
        karasu("init", "--personal")
        yield Path(folder, ".local/share/karasu")
        karasu("daemon", "--stop")


def test_a_study_resumes_and_stays_private(client):
    options = {"efficiency": 0.7, "nodes": SIZES}
    limited = client.trials("forest", max_runs=2, **options)
    assert len(run_trials(limited)) == 2
    assert "so far" in limited.result().reason
    search = client.trials("forest", **options)
    assert run_trials(search)
    result = search.result()
    assert result.size == Configuration("rank", 8)
    assert "at least 70%" in result.reason
    assert [row["efficiency"] for row in result.rows if row["chosen"]] == [pytest.approx(1 / 1.35)]
    assert client.search("forest", pytest.fail, **options) == result
    settings = result.raw["settings"]
    assert settings["workload"]["infrastructure"] == "karasu.unlabelled"
    assert "host" not in settings
    page = ElementTree.fromstring(f"<div>{result._repr_html_()}</div>")
    bars = page.findall(".//{http://www.w3.org/2000/svg}rect")
    assert len(page.findall(".//tr")) - 1 == len(bars) == len(result.rows)

    with pytest.raises(KarasuError, match="another efficiency"):
        client.trials("forest", efficiency=0.9)
    again = client.trials("forest", restart=True, **options)
    for trial in again:
        with trial:
            trial.runtime_seconds = 600 * (0.3 + 0.7 / trial.configuration.nodes)
    assert again.result().size == Configuration("rank", 2)
    assert client.search("forest", pytest.fail, **options).size == Configuration("rank", 2)


def test_default_sizes_are_those_of_the_callers_machine(client, monkeypatch):
    monkeypatch.setattr(os, "sched_getaffinity", lambda _: range(5), raising=False)
    search = client.trials("threads", objective="runtime")
    assert max(run_trials(search)) == search.result().size.nodes == 5


@pytest.mark.parametrize("error", [KeyboardInterrupt(), TypeError("a bug"), SystemExit(1)])
def test_an_interrupt_or_a_bug_stores_nothing(client, error):
    job, asked = f"stopped-{type(error).__name__}", []

    def fail(size):
        asked.append(size.nodes)
        raise error

    with pytest.raises(type(error)):
        client.search(job, fail, efficiency=0.7, nodes=SIZES)
    search = client.trials(job, efficiency=0.7, nodes=SIZES)
    assert search.result().rows == []
    assert search.result().size is None
    assert run_trials(search)[0] == asked[0]


@pytest.mark.parametrize(
    ("error", "catch", "outcome"),
    [
        (MemoryError(), (), "failed"),
        (subprocess.CalledProcessError(1, "job"), (), "failed"),
        (subprocess.TimeoutExpired("job", 1), (), "timeout"),
        (ValueError(), (ValueError,), "failed"),
    ],
)
def test_a_failure_counts_against_its_size(client, error, catch, outcome):
    def fail_on_one(size):
        if size.nodes == 1:
            raise error

    job = f"failing-{type(error).__name__}"
    search = client.trials(job, efficiency=0.7, nodes=SIZES, catch=catch)
    run_trials(search, fail_on_one)
    result = search.result()
    assert {row["outcome"] for row in result.rows if row["nodes"] == 1} == {outcome}
    assert result.size.nodes > 1


def test_a_trial_must_be_reported(client):
    with pytest.raises(RuntimeError, match="with trial"):
        list(client.trials("forgotten", efficiency=0.7, nodes=SIZES))


def test_the_first_trial_is_that_of_the_command(client, daemon):
    search = client.trials("py", target=1500, machine_types=["m5.xlarge"], **LABELS)
    labels = [f"--{name}={value}" for name, value in LABELS.items()]
    flags = ["--job=cli", "--target=1500s", "--machine-types=m5.xlarge", "--max-runs=1", *labels]
    command = ["sh", "-c", "echo 900 >$KARASU_RUNTIME_FILE", "{nodes}"]
    karasu("--home", daemon.home, "search", "run", *flags, "--", *command)
    first = client.call("KarasuService/ListRuns", {"job": "cli"})["runs"][0]["configuration"]
    assert next(iter(search)).configuration == Configuration.from_json(first)


@pytest.mark.usefixtures("personal")
def test_a_daemon_that_has_gone_idle_is_started_again():
    client = Client(job_timeout=PATIENCE)
    search = client.trials("idle", efficiency=0.7, nodes=[1, 2, 4])
    tried = run_trials(search, lambda _: karasu("daemon", "--stop"))
    assert len(search.result().rows) == len(tried)

    karasu("daemon", "--stop")
    with client.run("nightly", Configuration("m5.xlarge", 8), **LABELS) as run:
        run.runtime_seconds = 600
        karasu("daemon", "--stop")
    assert run.state != "offline"
    assert len(json.loads(karasu("runs", "list", "--job=nightly", "--json"))["runs"]) == 1


def test_a_reporter_and_airflow_start_no_daemon(personal):
    client = Client()
    reporter = client.training("resnet", workers=1, interval=0, **LABELS)
    reporter.step(1)
    reporter.step(2)
    reporter.finish()
    client._tuner.finish({"run": {"job": "task"}, "result": "RUN_RESULT_UNKNOWN"})
    assert not (personal / "on-demand/daemon.log").exists()


def test_the_daemon_of_another_host_stays(personal):
    karasu("status")
    socket = personal / "karasu.sock"
    socket.rename(personal / "elsewhere")  # a socket does not reach another host
    with pytest.raises(KarasuError, match=r"in use|already running"):
        Client().recommend("orders")
    (personal / "elsewhere").rename(socket)
    assert (personal / "on-demand/running").exists()
    assert not Client()._transport.lacks_listener()
