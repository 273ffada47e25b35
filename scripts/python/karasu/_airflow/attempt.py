"""One try of a task: choose its size, apply it and report the outcome."""

from __future__ import annotations

import hashlib
import json
import signal
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import cached_property
from typing import Any

from .._errors import log, tolerate
from .._messages import Message
from .._tuning import MIN_RUNTIME_SECONDS, outcome
from . import eligibility, settings, steps, verdict
from .cluster import Cluster, ends_cluster
from .daemon import Daemon
from .definition import Definition
from .eligibility import Obstacle
from .graph import mapped_at_runtime, provider_class
from .operators import JOB_LABEL, RUN_LABEL, adapter_for

XCOM_KEY = "karasu_run"
# The catalog's name for workers of an unknown type. They have no price.
UNSPECIFIED = "unspecified"

# The exceptions after which a try continues later, and those after which there is no retry.
_PAUSES = ("TaskDeferred", "TaskAwaitingInput", "AirflowRescheduleException")
_FINAL = ("AirflowFailException", "AirflowSensorTimeout")
# With this exception, an operator asks the task runner to start a DAG and perhaps to wait for it.
_TRIGGER = "DagRunTriggerException"

# The attempts of this process by run ID. The macro starts one before its operator is called.
_open: dict[str, Attempt] = {}


@contextmanager
def _harmless(consequence: str) -> Iterator[None]:
    """Tolerate errors, and stop the timer of execution_timeout meanwhile."""
    remaining, interval = signal.setitimer(signal.ITIMER_REAL, 0)
    try:
        with tolerate(consequence):
            yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, remaining, interval)


def _digest(*parts: Any) -> str:
    return hashlib.sha256(json.dumps(parts, default=str).encode()).hexdigest()[:16]


class Attempt:
    """The part of a try that runs in this process. An XCom carries its state to the next."""

    def __init__(self, task: Any, context: Any) -> None:
        self.task, self.context, self._instance = task, context, context["ti"]
        self._adapter = adapter_for(task)
        # A FinishRunRequest in the making. A result that is set early is final.
        self.report: Message = {}
        # The macro's argument and result, once it has been called.
        self._nodes: tuple[int, int] | None = None
        # The cluster that this task creates, and the one that it ends or makes fail.
        self._created: Cluster | None = None
        self._ended: Cluster | None = None
        # A subclass has its own execute, which may call the provider's.
        self._awaits_provider = False
        # On a retry that may reattach: reports whether the operator has started a job after all.
        self._started_job: Callable[[], bool] | None = None
        # When this process began the try, in Unix seconds. It is None after a deferral.
        self._began: float | None = None

    @classmethod
    def of(cls, task: Any, context: Any) -> Attempt:
        """Return the attempt that the macro has started for this try, or a new one."""
        attempt = cls(task, context)
        with suppress(AttributeError, KeyError):  # Tests of DAGs pass incomplete contexts.
            return _open.setdefault(attempt._run_id, attempt)
        return attempt

    def around(self, prepare: Callable[[], None], execute: Callable[[], Any]) -> Any:
        """Run the operator. Only its own result or exception comes out."""
        with _harmless("the task runs on its own settings"):
            prepare()
        result, failure = None, None
        try:
            return (result := execute())
        except BaseException as error:
            failure = error
            raise
        finally:
            with _harmless("the run was not reported"):
                _open.pop(self._run_id, None)
                if self.report:
                    self._finish(result, failure)
                elif self._nodes and outcome(failure)[1] in _PAUSES:
                    self._save()  # The macro must not begin a run when the task resumes.
            with _harmless("the task's timeout will not limit its cluster"):
                if outcome(failure)[0] == "SUCCEEDED":
                    steps.note(self._instance, self.task, self._elapsed())
            with _harmless("the cluster's failure was not reported"):
                if failure and self._is_last_try(failure):
                    self._fail_cluster(failure)

    def begin(self, *, submits: bool) -> None:
        """Prepare a task that starts. submits is true inside a supported operator's own execute."""
        self._began = time.time()
        definition = None
        if submits and not self._nodes:
            with tolerate("cannot read the task's definition"):
                definition = Definition.of(self._adapter)
        if self._nodes:
            self._start_clock()
        elif definition:
            self._begin_with(definition)
        elif not (ends_cluster(self.task) and self._join_cluster()):
            self._awaits_provider = bool(self._adapter.format) and not submits
            if eligibility.is_observed_by_name(self.task):
                self._find_cluster()
                run = {**self._describe(self._job), "observeOnly": True}
                self._start_report(run, by_macro=False)
        if self.report and self._instance.try_number > 1 and self._adapter.reattaches():
            self._started_job = self._adapter.watch_submission(self.context)

    def resume(self, *, submits: bool) -> None:
        """Continue a deferred task's run. submits is true if it has submitted nothing yet."""
        if ends_cluster(self.task) and self._join_cluster():
            return
        self._load()
        if not (submits and self.report) or self._nodes or not self._adapter.format:
            return
        if definition := Definition.of(self._adapter):
            resized, size = not self.report["onBaseline"], {}
            self.report["onBaseline"] = True
            if resized:
                to = {"scaleOut": self.report["configuration"]["scaleOut"]}
                size = self._daemon.resize(self._adapter.format, definition.text, to)
            self._submit(definition, self.report["run"], size.get("definition", definition.text))
            self.report["onBaseline"] = "applied" not in size

    def hand_over(self, operator: Any) -> bool:
        """Leave the run to a new attempt if a subclass has called its provider's execute."""
        if operator is not self.task or not self._awaits_provider or self._nodes:
            return False
        _open.pop(self._run_id, None)
        self.report, self._awaits_provider = {}, False
        return True

    def note_nested(self, operator: Any) -> None:
        """Take note of a supported operator that the task's code calls."""
        with _harmless("cannot examine the operator that the task calls"):
            if not self.report or self._created or adapter_for(operator).waits():
                return
            self._created = Cluster.created_by(self.task)
            if not self._created:
                self.report.update(result="RUN_RESULT_UNKNOWN", note=eligibility.UNAWAITED.reason)

    def nodes(self, own: Any, machine_type: str, infrastructure: str) -> Any:
        """Implement the macro. Every call in one try gives the same result."""
        count = int(str(own))
        if not self._nodes:
            self._nodes = (count, count)
            with _harmless(f"the task runs on its own {count} workers"):
                if not self._load():  # Templates are rendered again after a deferral.
                    self._begin_by_macro(count, machine_type, infrastructure)
        tuned, given = self._nodes
        if count != tuned:
            log.warning("karasu: only a task's first number is tuned, so %d stays", count)
        return given if count == tuned != given else own

    @cached_property
    def _daemon(self) -> Daemon:
        return Daemon()

    @property
    def _mapped(self) -> bool:
        return self._instance.map_index not in (None, -1)

    @property
    def _job(self) -> str:
        # A task that the user only named may have thousands of indexes, for other work each time.
        indexed = self._mapped and (self._adapter.format or not mapped_at_runtime(self.task))
        suffix = f".{self._instance.map_index}" if indexed else ""
        return f"{self._instance.dag_id}.{self._instance.task_id}{suffix}"

    @property
    def _owner(self) -> str:
        instance = self._instance
        return "airflow-" + _digest(instance.dag_id, instance.task_id, instance.map_index)

    def _run_id_of(self, try_number: int) -> str:
        """Return an ID that a later try can compute too. Airflow 2 numbers its DAG runs."""
        dag_run = self.context["dag_run"]
        return f"{self._owner}/{_digest(dag_run.run_id, getattr(dag_run, 'id', 0))}-{try_number}"

    @cached_property
    def _run_id(self) -> str:
        return self._run_id_of(self._instance.try_number)

    def _describe(self, job: str) -> Message:
        """Return a BeginRunRequest without a size."""
        dag_run = self.context["dag_run"]
        run = {"job": job, "runId": self._run_id, "clearTarget": True, "targetSeconds": 0}
        run["searchTarget"] = True
        run["noTrial"] = dag_run.run_type == "backfill"
        with suppress(ValueError):  # An invalid target is reported as an obstacle.
            run["targetSeconds"] = settings.target_seconds(self.task)
        if dag_run.run_type in ("scheduled", "backfill") and dag_run.data_interval_end:
            run["scheduledUnixMillis"] = dag_run.data_interval_end.timestamp() * 1000
        return run

    def _find_cluster(self) -> None:
        """Note the cluster that the task creates, unless the task waits for it itself."""
        if self._adapter.may_create_cluster(by_macro=bool(self._nodes)) and not self._mapped:
            self._created = Cluster.created_by(self.task)

    def _start_report(self, run: Message, *, by_macro: bool) -> None:
        self.report = {"run": run, "onBaseline": True}
        # A command may only submit its job, and a fixed ID may return yesterday's.
        self.report["mayBeDetached"] = by_macro or bool(self._adapter.fixed_id())
        self._start_clock()
        # Starting a DAG is a task's whole work, unless the task passes it a size.
        starts_job = by_macro or not provider_class(self.task, ("TriggerDagRunOperator",))
        if starts_job and not eligibility.is_awaited(self._adapter, self._created):
            self.report.update(result="RUN_RESULT_UNKNOWN", note=eligibility.UNAWAITED.reason)
        if self._instance.try_number > 1 and not self._awaits_provider:
            with tolerate("the previous try may remain open"):
                self._daemon.catch_up()
                previous = self._run_id_of(self._instance.try_number - 1)
                self._daemon.close_unreported({**run, "runId": previous})

    @property
    def _rescheduled(self) -> bool:
        """Each poke of a sensor in the mode reschedule starts afresh, without XComs."""
        return getattr(self.task, "reschedule", False) is True

    def _start_clock(self) -> None:
        start = self._instance.start_date.timestamp() if self._rescheduled else time.time()
        if self.report:
            self.report["startUnixMillis"] = start * 1000

    def _elapsed(self) -> float:
        """Return the seconds that count towards this try's timeout."""
        if self._began is None or self._rescheduled:
            return time.time() - float(self._instance.start_date.timestamp())
        return time.time() - self._began

    def _obstacle(
        self, run: Message, definition: Message, unreadable: Obstacle | None = None
    ) -> Obstacle | None:
        """Return why this try keeps the task's own settings, and add the task's limits to run."""
        lasting = (
            unreadable
            or eligibility.obstacle(self._adapter, self._created, by_macro=bool(self._nodes))
            or eligibility.switched_off(self.context["var"]["value"].get(eligibility.SWITCH, "on"))
        )
        if lasting:
            run["observeOnly"] = True
            return lasting
        # The limit of a cluster that several tasks use comes from the reports of its earlier runs.
        run["limitSeconds"] = 0 if self._created else self._adapter.timeout(definition)
        # No retry would leave a shared cluster, which the user has accepted by letting it be tuned.
        run["cannotRepeat"] = not (self.task.retries or self._created)
        if self._instance.try_number > 1:
            return Obstacle("a retry runs on the task's own settings")
        self._daemon.catch_up()
        return None

    def _begin_by_macro(self, count: int, machine_type: str, infrastructure: str) -> None:
        if count < 1:
            raise ValueError("the number of workers must be positive")
        self._find_cluster()
        run = self._describe(self._job)
        if not machine_type:
            known = self._daemon.preview(run).get("baseline", {})
            machine_type = known.get("machineType", UNSPECIFIED)
        run.update(
            baseline={"machineType": machine_type, "scaleOut": count}, infrastructure=infrastructure
        )
        self._daemon.preview(run)  # A report with an unknown machine type would be rejected.
        self._start_report(run, by_macro=True)
        if obstacle := self._obstacle(run, {}):
            log.info("karasu: observing %s: %s", run["job"], obstacle)
            return
        to = self._daemon.begin(run)["configuration"]
        self.report.update(configuration=to, onBaseline=to["scaleOut"] == count)
        self._nodes = (count, to["scaleOut"])

    def _begin_with(self, definition: Definition) -> None:
        self._find_cluster()
        run, edited = self._describe(definition.own_job() or self._job), definition.text
        with tolerate(f"{run['job']} runs on its own settings"):
            edited = self._choose(run, definition)
        self._submit(definition, run, edited)

    def _choose(self, run: Message, definition: Definition) -> str:
        """Complete a BeginRunRequest, start the report and return the text to submit."""
        daemon, form, text = self._daemon, self._adapter.format, definition.text
        size = daemon.resize(form, text)
        known = "machineType" in size.get("present", {})
        run.update(
            {key: size.get(key) for key in ("infrastructure", "sizeIsCeiling", "sizeUnconfirmed")},
            framework="spark",
            baseline=size["present"] if known else None,
            # The region or the release may lack a machine type, which only a retry repairs.
            varyMachineType=bool(
                size.get("varyMachineType") and self.task.retries and not self._created
            ),
        )
        if form == "glue":  # Its log has no labels.
            run["glueJob"] = self._adapter.application(definition.value)
        if known and "pricing" in size:
            run["pricing"] = size["pricing"]
        if not definition.own_job():
            fixed_size = None if run["sizeIsCeiling"] else run["baseline"]
            request = {"job": run["job"], "owner": self._owner, "size": fixed_size}
            run["job"] = daemon.adopt({**request, **self._adapter.identity(definition.value)})
        self._start_report(run, by_macro=False)
        if obstacle := self._obstacle(run, definition.value, eligibility.unreadable(size)):
            log.info("karasu: observing %s: %s", run["job"], obstacle)
            return text
        if run["varyMachineType"]:
            proposed = daemon.preview(run)["configuration"]
            run["varyMachineType"] = "applied" in daemon.resize(form, text, proposed)
        answer = daemon.begin(run)
        to = answer["configuration"]
        if to == answer["baseline"]:
            return text
        # A log may have corrected the executor shape that the definition implies.
        same_type = to["machineType"] == answer["baseline"]["machineType"]
        size = daemon.resize(form, text, {"scaleOut": to["scaleOut"]} if same_type else to)
        for edit in size.get("edits", ()):
            log.info("karasu: %(path)s changes from %(oldValue)s to %(newValue)s", edit)
        if "reason" in size:
            log.info("karasu: %s", size["reason"])
        if "applied" in size:
            self.report["configuration"] = {**size["applied"], "machineType": to["machineType"]}
        return str(size["definition"])

    def _submit(self, definition: Definition, run: Message, edited: str) -> None:
        labels = {} if definition.own_job() else {JOB_LABEL: run["job"]}
        if self._adapter.labels_run:
            labels[RUN_LABEL] = run["runId"]
        elif not (self._created or self._adapter.waits()):
            labels = {}
        definition.submit(edited, labels, self._created.steps() if self._created else 0)
        if self.report:
            self.report["onBaseline"] = edited == definition.text
            self._start_clock()

    def _save(self) -> None:
        state = {"runId": self._run_id, "nodes": self._nodes, "cluster": bool(self._created)}
        state.update(self._adapter.save())
        self._instance.xcom_push(key=XCOM_KEY, value={**self.report, "state": json.dumps(state)})

    def _saved(self, task: Any) -> tuple[Message, Message]:
        """Return the report and the state that a task of this DAG run has saved."""
        own_index = self._mapped and task is self.task
        index = {"map_indexes": self._instance.map_index} if own_index else {}
        saved = self._instance.xcom_pull(task_ids=task.task_id, key=XCOM_KEY, **index)
        report = dict(saved) if isinstance(saved, dict) else {}
        return report, json.loads(report.pop("state", "{}"))

    def _load(self) -> bool:
        """Continue from where this try was deferred, and report whether it was."""
        report, state = self._saved(self.task)
        if state.get("runId") != self._run_id:
            return False
        self.report = report
        self._nodes = tuple(state["nodes"]) if state.get("nodes") else self._nodes
        self._adapter.restore(state)
        if state.get("cluster"):
            self._find_cluster()
        return True

    def _join_cluster(self) -> Cluster | None:
        """Continue the run of the cluster that this task uses or ends, if there is one."""
        for cluster in Cluster.around(self.task):
            report, state = self._saved(cluster.creator)
            if report and state.get("cluster"):
                self.report, self._ended, self._created = report, cluster, None
                return cluster
        return None

    def _is_last_try(self, error: BaseException) -> bool:
        result, note = outcome(error)
        exhausted = self._instance.try_number > self._instance.max_tries
        failed = result in ("FAILED", "CANCELLED")
        return failed and (exhausted or note in _FINAL)

    def _fail_cluster(self, error: BaseException) -> None:
        """Report a shared cluster's run if this failure keeps its last task from doing so."""
        cluster = None if self._ended else self._join_cluster()
        if cluster and cluster.hides_failures():
            self._send(*outcome(error))

    def _finish(self, value: Any, error: BaseException | None) -> None:
        result, note = outcome(error)
        if self._started_job and not self._started_job():
            doubt = "a retry may have reattached to the previous try's job"
            self.report.update(result="RUN_RESULT_UNKNOWN", note=doubt)
        completed = result == "SUCCEEDED" or note == _TRIGGER
        if note in _PAUSES or (self._created and completed):
            if not self._ended:
                self._check_cluster(value)
                self._save()
            return
        if note == _TRIGGER:
            self._finish_trigger()
        elif completed:
            self._finish_success(value)
        else:
            if not self.report["onBaseline"] and not self._ended:
                with tolerate("the trial's job may still be running"):
                    self._adapter.abandon()
            self._send(result, note)

    def _finish_trigger(self) -> None:
        """Report when the task runner has done the task's work, which takes part of its time."""
        if not self._ended:
            self._save()  # The runner may defer the task instead.
        if not verdict.subscribe(self.task, self._instance, lambda result: self._send(result, "")):
            self._send("UNKNOWN", _TRIGGER)

    def _finish_success(self, value: Any) -> None:
        """Report an operator that has completed. Its post_execute or XCom push may still fail."""
        is_open = "result" not in self.report
        result = "SUCCEEDED"
        if is_open:
            result = "UNKNOWN"
            with tolerate("cannot confirm the outcome"):
                result = self._confirm(value)
        report = self._final_report(result, "")

        def send(decided: str) -> None:
            if is_open and decided != "SUCCEEDED":
                note = "the operator completed, but the task did not succeed"
                report.update(result=f"RUN_RESULT_{decided}", note=note)
            self._daemon.finish(report)

        if not verdict.subscribe(self.task, self._instance, send):
            self._daemon.finish(report)

    def _send(self, result: str, note: str) -> None:
        self._daemon.finish(self._final_report(result, note))

    def _final_report(self, result: str, note: str) -> Message:
        seconds = max(time.time() - self.report["startUnixMillis"] / 1000, MIN_RUNTIME_SECONDS)
        report = {"result": f"RUN_RESULT_{result}", "note": note, "runtimeSeconds": seconds}
        if self._adapter.billed_seconds:
            report["billedSeconds"] = self._adapter.billed_seconds
        if self._adapter.dpu_seconds:
            report["dpuSeconds"] = self._adapter.dpu_seconds
        if self._ended and result == "SUCCEEDED":
            with tolerate("the steps' timeouts will not limit the cluster"):
                report["limitSeconds"] = self._cluster_limit(self._ended, seconds)
        return {**report, **self.report}

    def _cluster_limit(self, cluster: Cluster, seconds: float) -> float:
        """Return the runtime of a cluster at which one of its tasks would time out, or 0."""
        own = steps.timeout_share(self.task, self._elapsed())  # The last task may wait for steps.
        share = max(own, steps.largest_share(self._instance, cluster))
        return seconds / share if share else 0

    def _check_cluster(self, value: Any) -> None:
        """Dataproc's operator adopts an existing cluster of the same name, whatever its size."""
        if not isinstance(value, dict) or "config" not in value or self.report["onBaseline"]:
            return
        groups = [value["config"].get(k, {}) for k in ("worker_config", "secondary_worker_config")]
        workers = sum(g.get("num_instances", 0) for g in groups)
        if not self._nodes and workers != self.report["configuration"]["scaleOut"]:
            self.report.update(
                onBaseline=True, result="RUN_RESULT_UNKNOWN", note="the cluster already existed"
            )

    def _confirm(self, value: Any) -> str:
        if not self._ended:
            return self._adapter.confirm(value)
        if (result := self._ended.result(self.context)) != "SUCCEEDED":
            return result
        return self._ended.confirm(self.task)
