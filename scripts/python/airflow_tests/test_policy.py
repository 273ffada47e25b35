"""The installed policy under Airflow's task runner, with real providers and a real daemon."""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
import time
from collections.abc import Iterator
from datetime import datetime, timezone
from functools import partial
from importlib import import_module
from importlib.metadata import requires, version
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import patch as mock

import platforms
import pytest

from conftest import BINARY, ROOT, Daemon, broken_server, running_daemon
from karasu import Client
from karasu._transport import Transport

EXECUTOR = "exec-4c-16g"
# Per task: infrastructure, machine type, and the size in its request before and after tuning.
TASKS = {
    "submit": ("", EXECUTOR, "--num-executors 8", "--num-executors 4"),
    "kubernetes": ("", EXECUTOR, '"instances": 8', '"instances": 4'),
    "emr": ("aws-emr", "m5.xlarge", '6, "InstanceRole": "TASK', '2, "InstanceRole": "TASK'),
    "emr_cluster": ("aws-emr", "m5.xlarge", '6, "InstanceRole": "TASK', '2, "InstanceRole": "TASK'),
    "serverless": ("aws-emr-serverless", EXECUTOR, "instances=8", "instances=4"),
    "glue": ("aws-glue", EXECUTOR, '"a", ', '"a", "NumberOfWorkers": 5, "WorkerType": "G.1X", '),
    "databricks": ("aws-databricks", "m5d.xlarge", '"num_workers": "8"', '"num_workers": "4"'),
    "batch": ("gcp-dataproc-serverless", "exec-4c-20g", 'instances": "8"', 'instances": "4"'),
    "workflow": ("gcp-dataproc", "n2-standard-4", '"num_instances": 8', '"num_instances": 4'),
    "dataproc": ("gcp-dataproc", "n2-standard-4", '"num_instances": 8', '"num_instances": 4'),
}
AIRFLOW_2 = version("apache-airflow").startswith("2.")
if AIRFLOW_2:
    del TASKS["emr"]  # Its provider cannot wait for the steps.
# Per task of the DAG "cases": the task above that it resembles, and its runs.
CASES = {
    "retried": ("submit", ["4 FAILED", "8 SUCCEEDED"]),
    "skipped": ("submit", []),
    "mapped.0": ("submit", ["4 SUCCEEDED"]),
    "dynamic.0": ("submit", ["8 SUCCEEDED"]),
    "deferred": ("databricks", ["4 SUCCEEDED"]),
    "detached": ("databricks", ["8 UNKNOWN"]),
    "stopped": ("serverless", ["4 SUCCEEDED"]),
    "failed_step": ("emr_cluster", ["4 FAILED"]),
    "failed_task": ("emr_cluster", ["4 FAILED"]),
    "glue": ("glue", ["4 CANCELLED" if AIRFLOW_2 else "4 FAILED"]),
    "hidden": ("emr_cluster", ["8 SUCCEEDED"]),
    "sensed": ("emr_cluster", ["4 SUCCEEDED"]),
}


@pytest.fixture(scope="module")
def daemon() -> Iterator[Daemon]:
    with running_daemon() as daemon:
        yield daemon


@pytest.fixture(scope="module")
def client(daemon: Daemon) -> Client:
    return daemon.client()


@pytest.fixture(scope="module")
def dags(daemon: Daemon, client: Client) -> Iterator[Any]:
    with pytest.MonkeyPatch.context() as patch:
        token = client.call("TokenService/CreateToken", {"name": "airflow", "scopes": ["report"]})
        defaults = {"ReleaseLabel": "emr-7.0.0", "Applications": [{"Name": "Spark"}]}
        for name, value in {
            "AIRFLOW__KARASU__CONN_ID": "karasu",
            "AIRFLOW_CONN_KARASU": json.dumps({"password": token["secret"]}),
            "AIRFLOW__KARASU__API": f"http://{daemon.address}",
            "AIRFLOW__KARASU__TUNE": "other.*, pattern.sub*",
            "AIRFLOW__KARASU__OBSERVE": "named.bash, signals.*",
            "AIRFLOW__KARASU__TARGETS": "guarded.target=1h30m",
            "AIRFLOW_CONN_SPARK_DEFAULT": "spark://yarn",
            "AIRFLOW_CONN_AWS_DEFAULT": "aws://",
            "AIRFLOW_CONN_EMR_DEFAULT": json.dumps({"conn_type": "emr", "extra": defaults}),
            "AIRFLOW_CONN_GOOGLE_CLOUD_DEFAULT": "google-cloud-platform://",
            "PATH": f"{Path(__file__).parent / 'stubs'}:{os.environ['PATH']}",
        }.items():
            patch.setenv(name, value)
        import_module("airflow.utils.db").initdb()
        with mock("karasu._transport.Transport.call") as call:
            bag = import_module("airflow.models.dagbag").DagBag()
        assert not bag.import_errors
        assert not call.called, "parsing made a request"
        with platforms.aws(patch), platforms.dataproc(patch), platforms.rest(patch):
            yield bag.dags


def pin(client: Client, job: str, like: str, machine_type: str = "") -> None:
    """Pin a job to 4 workers. The pin ends if the policy reports another baseline."""
    run = {
        "job": job,
        "runId": "seed",
        "infrastructure": TASKS[like][0],
        "baseline": {"machineType": TASKS[like][1], "scaleOut": 8},
        "varyMachineType": bool(machine_type),
    }
    report = {"run": run, "result": "RUN_RESULT_SUCCEEDED", "runtimeSeconds": 1}
    client.call("TuneService/FinishRun", report)
    size = {"scaleOut": 4, "machineType": machine_type}
    client.call("TuneService/UpdateTuning", {"job": job, "pin": size})


def history(client: Client, job: str) -> list[Any]:
    entries = client.call("TuneService/GetTuning", {"job": job})["tuning"]["history"]
    return [e for e in entries if e["runId"] != "seed"]


def runs(client: Client, job: str) -> list[str]:
    return [
        f"{e['configuration']['scaleOut']} {e.get('result', '').removeprefix('RUN_RESULT_')}"
        for e in history(client, job)
    ]


def submitted(job: str) -> list[str]:
    """Return a job's requests, without generated names."""
    texts = [json.dumps(r, sort_keys=True) for r in platforms.REQUESTS]
    texts += Path(os.environ["AIRFLOW_HOME"], "submitted").read_text().splitlines()
    generated = r"airflow-\w+/\w+-\d|[0-9a-f-]{36}|orders-\w+|manual__[^\"]+"
    return [re.sub(generated, "", t) for t in texts if re.search(rf"{re.escape(job)}\b", t)]


@pytest.fixture(scope="module")
def fleet(dags: Any, client: Client) -> None:
    for task in TASKS:
        pin(client, f"tuned.{task}", task, "r5.xlarge" if task == "emr" else "")
    for task, (like, _) in CASES.items():
        pin(client, f"cases.{task}", like)
    tasks = [t for n in ("observed", "tuned", "cases") for t in dags[n].test().get_task_instances()]
    failed = {f"{t.dag_id}.{t.task_id}" for t in tasks if t.state not in ("success", "skipped")}
    # The older Glue operator succeeds although its job was stopped.
    assert failed == {"cases.failed_task_add", *([] if AIRFLOW_2 else ["cases.glue"])}


@pytest.mark.usefixtures("fleet")
def test_a_task_without_a_retry_makes_no_trial(client: Client) -> None:
    for task, may_try in (("tuned.emr_cluster", True), ("tuned.serverless", False)):
        # A stand-in's runtime depends on the machine's load, so it may be in doubt.
        client.call("ReviewService/ConfirmRuns", {"job": task})
        client.call("TuneService/UpdateTuning", {"job": task, "unpin": True})
        status = client.call("TuneService/GetTuning", {"job": task})["tuning"]
        assert ("has no retry" not in status["reason"]) == may_try, status


@pytest.mark.usefixtures("fleet")
@pytest.mark.parametrize("task", TASKS)
def test_tuning_changes_only_the_size(client: Client, task: str) -> None:
    (observed,), (tuned,) = submitted(f"observed.{task}"), submitted(f"tuned.{task}")
    before, after = TASKS[task][2:]
    assert before in observed
    assert ("spark.karasu.job" in observed) == (task != "glue")
    if task == "emr":
        observed = re.sub(r'((?:CORE|TASK)", "InstanceType": ")m5', r"\1r5", observed)
    assert tuned == observed.replace("observed", "tuned").replace(before, after)
    assert runs(client, f"observed.{task}") == ["8 SUCCEEDED"]
    assert runs(client, f"tuned.{task}") == ["4 SUCCEEDED"]
    assert f'"observed.{task}"' in json.dumps(client.call("AnalyzeService/AnalyzeFleet"))


@pytest.mark.usefixtures("fleet")
def test_runs_are_priced_as_the_definition_states(client: Client) -> None:
    (cluster,), (glue,) = history(client, "tuned.emr_cluster"), history(client, "tuned.glue")
    assert [group["workers"] for group in cluster["pricing"]["groups"]] == [6, 2]
    assert glue["pricing"]["unbilledQueue"]
    assert glue["billed"]
    assert glue["billedScaleOut"] == 2
    assert glue["costUsd"] > 0


@pytest.mark.usefixtures("fleet")
def test_an_observed_task_announces_no_trial(client: Client) -> None:
    status = client.call("TuneService/GetTuning", {"job": "observed.submit"})["tuning"]
    assert (status["state"], status["next"]["scaleOut"]) == ("baseline", 8)
    assert "only observed" in status["reason"]


@pytest.mark.usefixtures("fleet")
@pytest.mark.parametrize("task", CASES)
def test_semantics(client: Client, task: str) -> None:
    like, expected = CASES[task]
    assert runs(client, f"cases.{task}") == expected
    resized = [TASKS[like][3] in request for request in submitted(f"cases.{task}")]
    assert resized == [run.startswith("4") for run in expected]


def test_the_switch_and_outages(dags: Any, client: Client) -> None:
    def resized(**environment: str) -> bool:
        with mock.dict(os.environ, environment):
            assert dags["pattern"].test().state == "success"
        return "--num-executors 4" in submitted("pattern.submit")[-1]

    pin(client, "pattern.submit", "submit")
    assert resized()
    assert not resized(AIRFLOW_VAR_KARASU_TUNING="off")
    with broken_server(b"HTTP/1.0 200 OK\r\n\r\n<html>") as url:
        assert not resized(AIRFLOW__KARASU__API=url)
    assert runs(client, "pattern.submit") == ["4 SUCCEEDED", "8 SUCCEEDED"]


def test_waiting_does_not_use_up_the_timeout(dags: Any, tmp_path: Path) -> None:
    timers = []

    def note_timer(*_: Any) -> Any:
        timers.append(signal.getitimer(signal.ITIMER_REAL)[0] > 0)
        return {"job": "pattern.submit", "reason": "a stand-in"}

    hook = "airflow.providers.apache.spark.hooks.spark_submit.SparkSubmitHook.submit"
    environment = mock.dict(os.environ, AIRFLOW__KARASU__TUNE="", XDG_STATE_HOME=str(tmp_path))
    with environment, mock.object(Transport, "call", note_timer), mock(hook, note_timer):
        assert dags["pattern"].test().state == "success"
    assert timers == [False, False, True, False]


def test_a_backfill_makes_no_trial(dags: Any) -> None:
    day = datetime(2026, 1, 4, tzinfo=timezone.utc)
    context = {
        "ti": SimpleNamespace(dag_id="old", task_id="submit", map_index=-1, try_number=1),
        "dag_run": SimpleNamespace(run_id="a", run_type="backfill", data_interval_end=day),
        "var": {"value": {}},
    }
    with mock.object(Transport, "call", autospec=True, side_effect=Transport.call) as call:
        dags["tuned"].get_task("submit").prepare_for_execution().execute(context)
    begins = [c.args[2] for c in call.call_args_list if c.args[1].endswith("BeginRun")]
    (begin,) = [request for request in begins if not request.get("dryRun")]
    assert (begin["noTrial"], begin["scheduledUnixMillis"]) == (True, day.timestamp() * 1000)
    assert begin["searchTarget"]


def test_installing_changes_no_other_package() -> None:
    assert not requires("karasu-client")


def seed(client: Client, job: str, machine_type: str, seconds: float) -> None:
    """Store one earlier run on 8 workers."""
    run = {"job": job, "runId": "seed", "baseline": {"machineType": machine_type, "scaleOut": 8}}
    start = (time.time() - 86400) * 1000
    outcome = {"result": "RUN_RESULT_SUCCEEDED", "runtimeSeconds": seconds}
    client.call("TuneService/FinishRun", {"run": run, "startUnixMillis": start, **outcome})


def test_the_macro_tunes_any_operator(dags: Any, client: Client) -> None:
    expected = {task: ["4 SUCCEEDED"] for task in ("house", "python", "pod")}
    expected["retried"] = ["4 FAILED", "8 SUCCEEDED"]
    for task in expected:
        seed(client, f"macro.{task}", "unspecified", 0.001)
        client.call("TuneService/UpdateTuning", {"job": f"macro.{task}", "pin": {"scaleOut": 4}})
    with mock("karasu._errors.log") as log:
        assert dags["macro"].test().state == "success"
    assert not [call for call in log.warning.call_args_list if call.kwargs.get("exc_info")]
    for task, outcomes in expected.items():
        assert runs(client, f"macro.{task}") == outcomes
        sizes = re.findall(r"--num-executors (\d+)", " ".join(submitted(f"macro.{task}")))
        assert sizes == [outcome.split()[0] for outcome in outcomes]

    with broken_server(b"") as url, mock.dict(os.environ, AIRFLOW__KARASU__API=url):
        assert dags["macro"].test().state == "success"
    for task in expected:
        assert "--num-executors 8" in submitted(f"macro.{task}")[-1]


def test_failures_of_named_tasks_and_clusters_are_recorded(dags: Any, client: Client) -> None:
    assert dags["named"].test().state == "failed"
    assert [e["result"] for e in history(client, "named.bash")] == ["RUN_RESULT_FAILED"]
    assert runs(client, "named.cluster") == ["8 FAILED"]
    analysis = client.call("AnalyzeService/AnalyzeFleet", {"filter": "named.bash"})["jobs"]
    assert [(job["runs"], job["failedRuns"]) for job in analysis] == [(1, 1)]
    assert "named.unnamed" not in json.dumps(client.call("TuneService/ListTunings"))


def store(dag: Any) -> None:
    """Store a DAG in Airflow's database, so that it can be triggered."""
    if AIRFLOW_2:
        dag.sync_to_db()
        import_module("airflow.models.serialized_dag").SerializedDagModel.write_dag(dag)
    else:
        dag.test()


def test_the_recorded_outcome_is_the_schedulers(dags: Any, client: Client) -> None:
    store(dags["triggered"])
    instances = {t.task_id: t for t in dags["signals"].test().get_task_instances()}
    states = {name: str(instance.state) for name, instance in instances.items()}
    assert states.pop("other") == states.pop("cut_off") == "skipped"  # They never start.
    assert states["branch"] == states["circuit"] == states["trigger"] == "success"
    assert states["trigger_missing"] == "failed"
    assert instances["chosen"].xcom_pull(task_ids="chosen", key="called_back")

    results = {"success": "SUCCEEDED", "failed": "FAILED", "skipped": "EXCUSED"}
    expected = {
        name: [f"RUN_RESULT_{results[state]}"] * instances[name].try_number
        for name, state in states.items()
    }
    recorded = {name: [e["result"] for e in history(client, f"signals.{name}")] for name in states}
    assert recorded == expected


@pytest.fixture(scope="module")
def guarded(dags: Any, daemon: Daemon, client: Client) -> None:
    for task in ("tight", "near", "generous", "target"):
        seed(client, f"guarded.{task}", EXECUTOR, 1000)
    for task in ("fixed_id", "fresh_id"):
        pin(client, f"guarded.{task}", "batch")
    log = ROOT / "scripts/sparklogs/simulated/application_1793494800_0001.gz"
    subprocess.run([BINARY, "import", "spark", "--home", daemon.home, log], check=True)
    assert dags["guarded"].test().state == "success"


@pytest.mark.usefixtures("guarded")
def test_a_timeout_is_not_a_target(client: Client) -> None:
    sizes = {}
    for task, target in {"tight": 0, "near": 0, "generous": 0, "target": 5400}.items():
        (run,) = history(client, f"guarded.{task}")
        assert run.get("targetSeconds", 0) == target
        sizes[task] = run["configuration"]["scaleOut"]
    assert sizes["generous"] <= sizes["near"] <= sizes["tight"] == 8
    assert sizes["generous"] < 8


def test_a_step_near_its_timeout_keeps_the_cluster_from_shrinking(
    dags: Any, client: Client
) -> None:
    now = [time.time() - 86400]

    def work(task: Any, *_: Any, **__: Any) -> Any:
        now[0] += {"quick": 1, "slow": 3300}[task.task_id]
        return SimpleNamespace(exit_code=0, output="")

    operator = type(dags["steps"].get_task("slow"))
    hook = property(lambda task: SimpleNamespace(run_command=partial(work, task)))
    with (
        mock("karasu._airflow.attempt.time", SimpleNamespace(time=lambda: now[0])),
        mock.object(operator, "subprocess_hook", hook),
        mock("karasu._airflow.cluster.Cluster.confirm", return_value="SUCCEEDED"),
    ):
        for _ in range(2):
            assert dags["steps"].test().state == "success"
    assert runs(client, "steps.cluster") == ["8 SUCCEEDED", "8 SUCCEEDED"]
    assert history(client, "steps.cluster")[0]["limitSeconds"] == pytest.approx(3600, rel=0.01)


@pytest.mark.usefixtures("guarded")
def test_no_other_size_without_a_way_back(client: Client) -> None:
    assert history(client, "guarded.fixed_id")[0]["configuration"]["scaleOut"] == 8
    assert runs(client, "guarded.fresh_id") == ["4 SUCCEEDED"]


@pytest.mark.usefixtures("guarded")
def test_an_imported_job_is_continued_by_one_task(client: Client) -> None:
    assert runs(client, "nightly-orders") == ["8 SUCCEEDED"]
    other = {"job": "other.task", "owner": "other", "application": "nightly-orders"}
    assert client.call("AdoptionService/AdoptJob", other) == {"job": "other.task"}


@pytest.mark.usefixtures("dags")
def test_the_task_list() -> None:
    listing = json.loads(subprocess.check_output(["karasu-airflow", "tasks", "--json"]))
    rows = {row["task"]: row for row in listing["tasks"]}
    for task, status, text in (
        ("tuned.serverless", "tuned", "retries=1"),
        ("tuned.emr_cluster_add", "tuned", "part of the run of tuned.emr_cluster"),
        ("macro.pod", "tuned", ""),
        ("macro.python", "tuned", ""),
        ("observed.submit", "observed", "karasu:tune"),
        ("cases.hidden", "observed", "all_done"),
        ("cases.dynamic", "observed", "mapped over"),
        ("guarded.fixed_id", "observed", "batch_id"),
        ("named.bash", "observed", "macros.karasu.nodes"),
        ("named.unnamed", "skipped", "[karasu] observe"),
    ):
        assert rows[task]["status"] == status, rows[task]
        assert text in rows[task]["reason"] + rows[task]["edit"]


@pytest.mark.skipif(AIRFLOW_2, reason="the sample DAGs need Airflow 3")
@pytest.mark.usefixtures("dags")
def test_first_example_of_the_guide() -> None:
    guide = (ROOT / "docs/guides/airflow.md").read_text()
    commands, shown = re.findall(r"```console\n((?:\$ [^\n]*\n)+)(.*?)```", guide, re.DOTALL)[0]
    script = re.sub(r"(?m)^\$ ", "", commands)
    assert subprocess.check_output(["bash", "-ec", script], cwd=ROOT, text=True) == shown
