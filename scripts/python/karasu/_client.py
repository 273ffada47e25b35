"""The public entry point."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager
from datetime import timedelta
from pathlib import Path
from typing import Any, Literal

from . import _home
from ._daemon import Starter
from ._messages import Configuration, Forecast, Message, Recommendation
from ._search import Errors, Search
from ._search_result import SearchResult
from ._state import State
from ._step_times import StepTimer
from ._training import TrainingReporter
from ._transport import Transport
from ._tuning import Run, Tuner


class Client:
    """A client for one daemon, safe for concurrent use. Creating it sends no request.

    What the arguments and variables leave open comes from `karasu login`, if that was run.
    Searches, queries and run start the daemon of a personal home. Training reporters do not.

    Args:
        url: The TCP API (KARASU_API). The default is the home's unix socket.
        home: The daemon's home (KARASU_HOME, then the XDG directories).
        token: The bearer token for TCP (KARASU_TOKEN).
        token_file: A file with the token (KARASU_TOKEN_FILE, then the home's api.token).
        ca_file: PEM certificates to trust instead of the system's (KARASU_CA_FILE).
        state_dir: Where queued reports and last good configurations are stored.
        timeout: Seconds that a query may take.
        job_timeout: Seconds that a job waits for the daemon, at its start and at its end.
    """

    def __init__(
        self,
        url: str = "",
        *,
        home: str | Path = "",
        token: str = "",
        token_file: str | Path = "",
        ca_file: str | Path = "",
        state_dir: str | Path = "",
        timeout: float = 120,
        job_timeout: float = 1.8,
    ) -> None:
        env = os.environ.get
        if not url and not home:
            url = env("KARASU_API", "")
        if not token and not token_file:
            token_file = env("KARASU_TOKEN_FILE", "")
            token = "" if token_file else env("KARASU_TOKEN", "")
        home = str(home) or env("KARASU_HOME", "")
        url, ca_file = url.rstrip("/"), ca_file or env("KARASU_CA_FILE", "")
        saved_url, saved_token, saved_ca = _home.login(home)
        if saved_url and url in ("", saved_url):  # its token must not reach another daemon
            url, token_file = saved_url, token_file or saved_token
            ca_file = ca_file or (saved_ca if os.path.exists(saved_ca) else "")
        self._transport = Transport(
            url or _home.socket_file(home),
            token or Path(token_file or _home.token_file(home)),
            str(ca_file) or None,
            _home.on_demand_socket_file(home),
        )
        self._starter = Starter(self._transport, home)
        state = State(Path(state_dir or _home.state_dir()), str(self._transport.address))
        self._tuner = Tuner(self._transport, state, job_timeout)
        self._timeout = timeout
        self._job_timeout = job_timeout

    def call(self, method: str, request: Message | None = None) -> Message:
        """Call any unary method, such as "TuneService/ListTunings". Raises KarasuError."""
        self._starter.ensure()
        return self._transport.call(method, request or {}, self._timeout)

    def recommend(
        self,
        job: str = "",
        *,
        target: timedelta | float = 0,
        objective: Literal["cost", "runtime", "energy", "carbon", "core-hours"] | None = None,
        efficiency: float = 0,
        input_bytes: float = 0,
        machine_types: Sequence[str] = (),
        nodes: Sequence[int] = (),
        infrastructure: str = "",
        framework: str = "",
        algorithm: str = "",
    ) -> Recommendation:
        """Rank configurations for a job. Raises KarasuError.

        target is the deadline, in seconds if a number. machine_types and nodes select the
        candidates. The three labels are only needed for a job without runs. An efficiency such
        as 0.7 asks for the largest size with that parallel efficiency instead of an objective.
        What is not given comes from the job's goal. The default objective is cost.
        """
        labels = _labels(infrastructure, framework, algorithm)
        settings = _settings(job, labels, input_bytes, machine_types, nodes)
        settings |= _goal(target, objective, efficiency)
        response = self.call("KarasuService/Recommend", {"settings": settings})
        return Recommendation.from_json(response)

    def search(
        self, job: str, function: Callable[[Configuration], object], **options: Any
    ) -> SearchResult:
        """Time a function on the sizes that the daemon suggests, and return the best one.

        The options are those of trials. What the function returns is ignored.
        """
        search = self.trials(job, **options)
        for trial in search:
            with trial:
                function(trial.configuration)
        return search.result()

    def trials(
        self,
        job: str,
        *,
        efficiency: float = 0,
        target: timedelta | float = 0,
        objective: Literal["cost", "runtime", "energy", "carbon", "core-hours"] | None = None,
        nodes: Sequence[int] = (),
        machine_types: Sequence[str] = (),
        input_bytes: float = 0,
        infrastructure: str = "",
        framework: str = "",
        algorithm: str = "",
        max_runs: int = 10,
        catch: Errors = (),
        restart: bool = False,
    ) -> Search:
        """Start or resume a job's search, for a caller that runs its trials. Raises KarasuError.

        The goal and the candidates are as for recommend. A new job without an infrastructure
        stays private, and its sizes count threads or processes, up to this machine's CPUs.
        max_runs includes the trials before a resume. restart measures a changed job again.

        A lack of memory, an error of subprocess and the types in catch count as failures of
        their size. Any other exception stores nothing, and propagates.
        """
        labels = _labels(infrastructure, framework, algorithm)
        settings = _settings(job, labels, input_bytes, machine_types, nodes)
        settings |= _goal(target, objective, efficiency)
        search = Search(self.call, settings, max_runs, catch)
        search.open(restart=restart)
        return search

    def predict(
        self,
        job: str,
        configuration: Configuration,
        *,
        input_bytes: float = 0,
        arguments: Mapping[str, float | str] | None = None,
        infrastructure: str = "",
        framework: str = "",
        algorithm: str = "",
    ) -> Forecast:
        """Predict one run. Raises KarasuError.

        Omitted values come from the job's runs. For a new job, pass "" and the three labels.
        """
        target = {
            "job": job,
            "inputBytes": input_bytes,
            "arguments": [
                {"name": name, "text" if isinstance(value, str) else "number": value}
                for name, value in sorted((arguments or {}).items())
            ],
            **_labels(infrastructure, framework, algorithm),
        }
        cluster = {"machineType": configuration.machine_type, "nodes": configuration.nodes}
        return Forecast.from_json(self.call("KarasuService/Predict", {"target": target, **cluster}))

    def run(
        self,
        job: str,
        baseline: Configuration,
        *,
        target: timedelta | float = 0,
        limit: timedelta | float = 0,
        input_bytes: float = 0,
        budget_usd: float = 0,
        budget_runs: float = 0,
        vary_machine_type: bool = False,
        allow_trial: bool = True,
        infrastructure: str = "",
        framework: str = "",
        algorithm: str = "",
    ) -> AbstractContextManager[Run]:
        """Choose a configuration, time the with block and report its result.

        baseline is the job's configuration without tuning. target is the deadline, in seconds
        if a number. The budget limits the net extra cost of trials. 0 keeps the job's setting.
        limit is the time after which the run would be killed, if there is one. It only keeps
        the job from shrinking too far, and must be given with every run.

        Only the block's own exceptions propagate. If the daemon fails, the run gets the last
        good configuration or the baseline, and its report is queued on disk.
        """
        request = {
            "job": job,
            "targetSeconds": _seconds(target),
            "limitSeconds": _seconds(limit),
            "inputBytes": input_bytes,
            "budgetUsd": budget_usd,
            "budgetRuns": budget_runs,
            "varyMachineType": vary_machine_type,
            "noTrial": not allow_trial,
            **_labels(infrastructure, framework, algorithm),
        }
        return self._tuner.run(baseline, request, self._starter.try_to_ensure)

    def flush(self) -> int:
        """Send queued reports now; return how many were accepted. Raises KarasuError or OSError."""
        self._starter.ensure()
        return self._tuner.flush(self._timeout)

    def training(
        self,
        job: str,
        *,
        infrastructure: str,
        framework: str,
        algorithm: str,
        workers: int,
        mode: Literal["allreduce", "sync", "async"] = "allreduce",
        servers: int = 0,
        machine_type: str = "",
        worker_gpus: int | None = None,
        batch: int = 0,
        global_batch: int = 0,
        total_steps: int = 0,
        min_workers: int = 0,
        max_workers: int = 0,
        interval: timedelta | float = 60,
        deadline: timedelta | float = 0,
        budget_usd: float = 0,
        fixed_size: bool = False,
        timer: StepTimer | None = None,
        max_device_batch: int = 0,
        sharded: bool = False,
    ) -> TrainingReporter:
        """Return a reporter for a training job, which its first report registers or resumes.

        workers counts machines or pods, not processes; servers counts parameter servers. Give
        batch (per worker) or global_batch (fixed in total). A resumed job keeps its bounds.

        deadline (seconds if a number) counts from the first report. It and budget_usd need
        total_steps and, unless the mode is async, global_batch. A fixed_size job is never
        resized; its speed is used to plan the next run.

        With a timer, reports include each worker's step time, so that stragglers are named.

        max_device_batch is the batch per device beyond which the job accumulates gradients, and
        sharded marks a model that is divided among the workers. They show whether more workers
        help after a lack of GPU memory.
        """
        description: Message = {
            "id": job,
            "topic": _labels(infrastructure, framework, algorithm),
            "mode": mode,
            "machineType": machine_type,
            "batch": batch,
            "globalBatch": global_batch,
            "totalSteps": total_steps,
            "fixedSize": fixed_size,
            "maxDeviceBatch": max_device_batch,
            "sharded": sharded,
            "bounds": {
                "minWorkers": min_workers,
                "maxWorkers": max_workers,
                "deadlineSeconds": _seconds(deadline),
                "budgetUsd": budget_usd,
            },
            "current": {
                "workers": {"replicas": workers, "pod": {"gpu": worker_gpus}},
                "servers": {"replicas": servers},
            },
        }
        seconds = _seconds(interval)
        return TrainingReporter(self._transport, description, seconds, self._job_timeout, timer)


def _settings(
    job: str,
    labels: Message,
    input_bytes: float,
    machine_types: Sequence[str],
    nodes: Sequence[int],
) -> Message:
    return {
        "workload": {"job": job, "inputBytes": input_bytes, **labels},
        "machineTypes": list(machine_types),
        "scaleOuts": list(nodes),
    }


def _goal(target: timedelta | float, objective: str | None, efficiency: float) -> Message:
    seconds = _seconds(target)
    return {"targetSeconds": seconds, "objective": objective or "", "minEfficiency": efficiency}


def _labels(infrastructure: str, framework: str, algorithm: str) -> Message:
    return {"infrastructure": infrastructure, "framework": framework, "algorithm": algorithm}


def _seconds(duration: timedelta | float) -> float:
    return duration.total_seconds() if isinstance(duration, timedelta) else duration
