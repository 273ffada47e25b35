"""One try of a task: choose its size, apply it and report the outcome."""

from __future__ import annotations

import copy
import json
import re
import signal
import time
import uuid
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from fnmatch import fnmatchcase
from functools import cached_property
from typing import Any

from .._client import Client
from .._errors import log, tolerate
from .._messages import Configuration, Message
from .._tuning import MIN_RUNTIME_SECONDS, outcome
from .cluster import Cluster
from .graph import mapped_at_runtime, provider_class
from .operators import ADAPTERS, JOB_LABEL, RUN_LABEL, Adapter
from .settings import WAIT_SECONDS, client, setting

TUNE_TAG, CLUSTER_TAG, OBSERVE_TAG = "karasu:tune", "karasu:tune-clusters", "karasu:observe"
SWITCH = "karasu_tuning"
XCOM_KEY = "karasu_run"
# The deadline as a share of the time after which the task is killed.
TIMEOUT_SHARE = 0.8

_OWN_JOB = re.compile(re.escape(JOB_LABEL) + r'(?:": "([^"]+)|=([^\s"\\]+))')
_active = ContextVar("karasu_active", default=False)


@contextmanager
def _harmless(consequence: str) -> Iterator[None]:
    """Tolerate errors, and stop the timer of execution_timeout meanwhile."""
    remaining, interval = signal.setitimer(signal.ITIMER_REAL, 0)
    try:
        with tolerate(consequence):
            yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, remaining, interval)


def _changed(original: Any, before: Any, after: Any) -> Any:
    """Copy original with the differences between two JSON forms of it, which lack its types."""
    if before == after:
        return copy.deepcopy(original)
    if isinstance(original, dict):
        values = map(_changed, original.values(), before.values(), after.values())
        return dict(zip(original, values))
    return list(map(_changed, original, before, after)) if isinstance(before, list) else after


def _timeout(task: Any) -> float:
    return float(task.execution_timeout.total_seconds()) if task.execution_timeout else 0


class Attempt:
    """The part of a try that runs in this process. An XCom carries its report to the next."""

    def __init__(self, task: Any, context: Any) -> None:
        self.task, self.context = task, context
        # A FinishRunRequest in the making. A result that is set early is final.
        self.report: Message = {}
        # The cluster that this task ends.
        self.ended: Cluster | None = None
        self.deadline = time.monotonic() + WAIT_SECONDS

    def around(self, prepare: Callable[[], None], execute: Callable[[], Any]) -> Any:
        """Run the operator. Only its own result or exception comes out."""
        if _active.get():  # resume_execution may call execute
            return execute()
        with _harmless("the task runs on its own settings"):
            if self.task.task_id == self.context["ti"].task_id:  # not called by another operator
                prepare()
        token, result, failure = _active.set(True), None, None
        try:
            return (result := execute())
        except BaseException as error:
            failure = error
            raise
        finally:
            _active.reset(token)
            with _harmless("the run was not reported"):
                if self.report:
                    self._finish(result, failure)

    def begin(self) -> None:
        """Prepare a task that starts."""
        if not provider_class(self.task, ADAPTERS):
            return self.resume(submits=False)
        if not isinstance(definition := self._adapter.read(), dict):
            return log.info("karasu: not observed: the task has no Spark definition as a dict")
        text, ti = json.dumps(definition, default=str, ensure_ascii=False), self.context["ti"]
        job = f"{ti.dag_id}.{ti.task_id}" + (f".{ti.map_index}" if self._mapped else "")
        if own := _OWN_JOB.search(text):
            job = own[1] or own[2]
        run, edited = {"job": job, "runId": str(uuid.uuid4())}, text
        self.deadline = time.monotonic() + WAIT_SECONDS
        with tolerate(f"{job} runs on its own settings"):
            edited = self._choose(run, definition, text)
        self._apply(run, definition, text, edited)

    def resume(self, *, submits: bool) -> None:
        """Continue a deferred task's run, or that of the cluster which this task ends."""
        ti, owner = self.context["ti"], self.task
        if not provider_class(self.task, ADAPTERS):
            if not (cluster := Cluster.ended_by(self.task)):
                return
            self.ended, owner = cluster, cluster.creator
        index = {"map_indexes": ti.map_index} if self._mapped else {}
        self.report = ti.xcom_pull(task_ids=owner.task_id, key=XCOM_KEY, **index) or {}
        if submits and self.report and not self.ended:  # it waited before submitting anything
            resized, self.report["onBaseline"] = not self.report["onBaseline"], True
            definition = self._adapter.read()
            text, size = json.dumps(definition, default=str, ensure_ascii=False), {}
            if resized:
                size = self._resize(text, {"scaleOut": self.report["configuration"]["scaleOut"]})
            self._apply(self.report["run"], definition, text, size.get("definition", text))
            self.report["onBaseline"] = "applied" not in size

    @cached_property
    def _client(self) -> Client:
        return client()

    @cached_property
    def _adapter(self) -> Adapter:
        # A task that ends a cluster has the same hook as its creator.
        kind = provider_class(self.ended.creator if self.ended else self.task, ADAPTERS)
        return ADAPTERS[kind.__name__](self.task)

    @cached_property
    def _created(self) -> Cluster | None:
        if self.ended or self._mapped or self._adapter.waits():
            return None
        return Cluster.created_by(self.task)

    @property
    def _mapped(self) -> bool:
        return self.context["ti"].map_index not in (None, -1)

    def _call(self, method: str, request: Message) -> Message:
        return self._client._transport.call(method, request, self.deadline - time.monotonic())

    def _resize(self, text: str, to: Message | None = None) -> Message:
        request = {"format": self._adapter.format, "definition": text, "configuration": to}
        return self._call("DefinitionService/ResizeDefinition", request)

    def _choose(self, run: Message, definition: Any, text: str) -> str:
        """Complete a BeginRunRequest, start the report and return the definition to submit."""
        size = self._resize(text)
        known = size.get("present", {}).get("machineType")
        if not known and not self._adapter.labels_run:
            log.info("karasu: not observed: %s", size.get("reason", "a pool sets the machine type"))
            return text
        self._describe(run, size)
        self.report = {"run": run, "onBaseline": True, "startUnixMillis": time.time() * 1000}
        if doubt := self._doubt():
            self.report.update(result="RUN_RESULT_UNKNOWN", note=doubt)
        if reason := size.get("reason") or doubt or self._obstacle():
            log.info("karasu: observing %s: %s", run["job"], reason)
            return text
        with tolerate("earlier reports remain queued"):
            self._client._tuner.flush(WAIT_SECONDS / 3)
        self._narrow(run, text, TIMEOUT_SHARE * self._adapter.limit(definition))
        answer = self._call("TuneService/BeginRun", run)
        to = Configuration.from_json(answer["configuration"])
        log.info("karasu: %s on %s (%s): %s", run["job"], to, answer["state"], answer.get("reason"))
        if answer["configuration"] == answer["baseline"]:
            return text
        # A log may have corrected the executor shape that the definition implies.
        same_type = to.machine_type == answer["baseline"]["machineType"]
        size = self._resize(text, {"scaleOut": to.nodes} if same_type else to.to_json())
        if "reason" in size:
            log.info("karasu: %s", size["reason"])
        if "applied" in size:
            self.report["configuration"] = {**size["applied"], "machineType": to.machine_type}
        return str(size["definition"])

    def _describe(self, run: Message, size: Message) -> None:
        dag_run = self.context["dag_run"]
        tasks = (self._created.users or [self._created.closer]) if self._created else [self.task]
        run.update(
            {key: size.get(key) for key in ("infrastructure", "sizeIsCeiling", "sizeUnconfirmed")},
            framework="spark",
            baseline=size.get("present"),
            # The region or the release may lack a machine type, which only a retry repairs.
            varyMachineType=bool(
                size.get("varyMachineType") and self.task.retries and not self._created
            ),
            targetSeconds=TIMEOUT_SHARE * max(map(_timeout, tasks)),
            clearTarget=True,
            noTrial=dag_run.run_type == "backfill",
        )
        if dag_run.run_type in ("scheduled", "backfill") and dag_run.data_interval_end:
            run["scheduledUnixMillis"] = dag_run.data_interval_end.timestamp() * 1000

    def _narrow(self, run: Message, text: str, limit: float) -> None:
        """Keep the daemon within the operator's time limit and the definition's machine types."""
        if limit:  # A generous limit must not relax the default deadline.
            preview = {**run, "dryRun": True, "varyMachineType": False}
            if limit < self._call("TuneService/BeginRun", preview).get("targetSeconds", 0):
                run["targetSeconds"] = limit
        if run["varyMachineType"]:
            answer = self._call("TuneService/BeginRun", {**run, "dryRun": True})
            run["varyMachineType"] = "applied" in self._resize(text, answer["configuration"])

    def _doubt(self) -> str:
        """Return why the task's outcome and duration may not be the job's, or ""."""
        if self._created.unawaited() if self._created else not self._adapter.waits():
            return "no task is known to wait for the job"
        if self.context["ti"].try_number > 1 and self._adapter.reattaches():
            return "a retry may have reattached to the previous try's job"
        return ""

    def _obstacle(self) -> str:
        """Return why the task keeps its own settings, or ""."""
        ti, tags = self.context["ti"], set(self.task.dag.tags or ())
        patterns = setting("tune").replace(",", " ").split()
        matched = any(fnmatchcase(f"{ti.dag_id}.{ti.task_id}", p) for p in patterns)
        if OBSERVE_TAG in tags or not (matched or tags & {TUNE_TAG, CLUSTER_TAG}):
            return "tuning is not turned on for this task"
        if ti.try_number > 1:
            return "a retry runs on the task's own settings"
        if type(self.task).execute is not provider_class(self.task, ADAPTERS).execute:
            return "a subclass overrides execute"
        if self._mapped and mapped_at_runtime(self.task):
            return "the task is mapped over another task's output"
        if self._created and CLUSTER_TAG not in tags:
            return f"retried steps would stay on the tuned cluster; the tag {CLUSTER_TAG} allows it"
        if self._created and self._created.hides_failures():
            return "the task that ends the cluster needs the trigger rule all_done"
        if str(self.context["var"]["value"].get(SWITCH, "on")).strip().lower() != "on":
            return f"the variable {SWITCH} turns tuning off"
        return ""

    def _apply(self, run: Message, definition: Any, text: str, edited: str) -> None:
        definition = _changed(definition, json.loads(text), json.loads(edited))
        labels = {} if _OWN_JOB.search(text) else {JOB_LABEL: run["job"]}
        if self._adapter.labels_run:
            labels[RUN_LABEL] = run["runId"]
        if labels and (self._created or self._adapter.waits() or self._adapter.labels_run):
            self._adapter.label(definition, labels, self._created.steps() if self._created else 0)
        vars(self.task).update(self._adapter.attributes(definition))
        if self.report:
            self.report.update(onBaseline=edited == text, startUnixMillis=time.time() * 1000)

    def _finish(self, value: Any, error: BaseException | None) -> None:
        seconds = max(time.time() - self.report["startUnixMillis"] / 1000, MIN_RUNTIME_SECONDS)
        result, note = outcome(error)
        if note in ("TaskDeferred", "AirflowRescheduleException") or (self._created and not error):
            if not self.ended:
                self._check_cluster(value)
                self.context["ti"].xcom_push(key=XCOM_KEY, value=self.report)
            return
        if result == "SUCCEEDED" and "result" not in self.report:
            result = "UNKNOWN"
            with tolerate("cannot confirm the outcome"):
                result = self._confirm(value)
        report = {"result": f"RUN_RESULT_{result}", "note": note, "runtimeSeconds": seconds}
        self._client._tuner.finish({**report, **self.report})

    def _check_cluster(self, value: Any) -> None:
        """Dataproc's operator adopts an existing cluster of the same name, whatever its size."""
        if not isinstance(value, dict) or self.report["onBaseline"]:
            return
        groups = [value["config"].get(k, {}) for k in ("worker_config", "secondary_worker_config")]
        workers = sum(g.get("num_instances", 0) for g in groups)
        if workers != self.report["configuration"]["scaleOut"]:
            self.report.update(
                onBaseline=True, result="RUN_RESULT_UNKNOWN", note="the cluster already existed"
            )

    def _confirm(self, value: Any) -> str:
        if not self.ended:
            return self._adapter.confirm(value)
        if (result := self.ended.result(self.context)) != "SUCCEEDED":
            return result
        return self._adapter.confirm(getattr(self.task, "job_flow_id", None))
