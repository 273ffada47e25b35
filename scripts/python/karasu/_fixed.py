"""What the framework callbacks share: reporting a run whose size is fixed."""

from __future__ import annotations

import atexit
import math
import os
import re
import sys
import uuid
from contextlib import suppress
from datetime import timedelta

from ._client import Client
from ._errors import log, tolerate
from ._step_times import StepTimer
from ._training import TrainingReporter

# The max_device_batch from which split_batch has chosen each batch per device in this process. A
# trainer knows only the result, but other sizes would split the batch by the limit.
_limits: dict[int, int] = {}


def launch_size() -> tuple[int, int]:
    """Return the number of nodes and of processes per node, as Lightning's Trainer takes them.

    They come from torchrun, else from `karasu elastic plan --format env`, else from Slurm. Raises
    ValueError without any of them: a launcher that starts its processes later states no size.
    """
    env = os.environ
    if "LOCAL_WORLD_SIZE" in env and "WORLD_SIZE" in env:
        per_node = int(env["LOCAL_WORLD_SIZE"])
        return int(env["WORLD_SIZE"]) // per_node, per_node
    if "KARASU_NNODES" in env and "KARASU_NPROC_PER_NODE" in env:
        return int(env["KARASU_NNODES"]), int(env["KARASU_NPROC_PER_NODE"])
    if "SLURM_NNODES" in env and "SLURM_NTASKS" in env:
        nodes = int(env["SLURM_NNODES"])
        return nodes, int(env["SLURM_NTASKS"]) // nodes
    raise ValueError(
        "the number of processes is unknown; start the script with torchrun or srun, "
        "or set KARASU_NNODES and KARASU_NPROC_PER_NODE"
    )


def _processes() -> int:
    if world := os.getenv("WORLD_SIZE"):
        return int(world)
    with suppress(ValueError):
        return math.prod(launch_size())
    if tasks := os.getenv("SLURM_NTASKS"):
        return int(tasks)
    log.warning("karasu: no launcher states a size, so the batch is split for one process")
    return 1


def split_batch(global_batch: int, max_device_batch: int, processes: int = 0) -> tuple[int, int]:
    """Return the batch per device and the gradient accumulation steps that give global_batch.

    processes defaults to WORLD_SIZE, then launch_size, then SLURM_NTASKS, then 1 with a warning.
    Raises ValueError if they cannot share the batch equally, since rounding would change what is
    trained.
    """
    processes = processes or _processes()
    if min(global_batch, max_device_batch, processes) < 1:
        raise ValueError("batch sizes and the number of processes must be positive")
    share, remainder = divmod(global_batch, processes)
    if remainder:
        raise ValueError(f"{processes} processes cannot share a batch of {global_batch} equally")
    batch = next(n for n in range(min(share, max_device_batch), 0, -1) if share % n == 0)
    _limits[batch] = max_device_batch
    return batch, share // batch


def device_batch_limit(batch: int, accumulation_steps: int) -> int:
    """Return the max_device_batch of a run with this batch per device, or 0 if it has none."""
    return _limits.get(batch, batch if accumulation_steps > 1 else 0)


class FixedSizeCallback:
    """Reports each run as a job named JOB@SUFFIX, so that retries and concurrent runs never mix.

    Args:
        algorithm: The model's name. Runs of one model share their speeds. The name is published
            if share.throughput is enabled.
        job: The private name for `karasu elastic plan --job`; algorithm by default.
        infrastructure: Such as "aws-ec2". With machine_type, it determines the price.
        machine_type: Such as "p4d.24xlarge".
        global_batch: Samples per optimizer step over all processes; detected by default.
        single_node: Count each GPU as a worker, to size a job within one machine. Otherwise a
            worker is a node with its GPUs. On CPU, a worker is always a process.
        interval: Time between reports, in seconds if a number.
        client: The daemon's client; Client() by default.
    """

    def __init__(
        self,
        algorithm: str,
        *,
        job: str = "",
        infrastructure: str = "on-prem",
        machine_type: str = "",
        global_batch: int = 0,
        single_node: bool = False,
        interval: timedelta | float = 60,
        client: Client | None = None,
    ) -> None:
        self._job = job or algorithm
        self._algorithm = algorithm
        self._infrastructure = infrastructure
        self._machine_type = machine_type
        self._global_batch = global_batch
        self._single_node = single_node
        self._interval = interval
        self._client = client
        self._reporter: TrainingReporter | None = None
        self._timer: StepTimer | None = None
        self._timed_step = -1

    def __getstate__(self) -> dict[str, object]:
        # Frameworks copy and pickle their callbacks, which the reporter's thread would prevent.
        return {**self.__dict__, "_reporter": None, "_timer": None}

    def _time_steps(self) -> None:
        """Start timing this process's steps. Every rank calls this, and rank 0 before _begin."""
        with tolerate("step times are not reported"):
            self._timer = StepTimer.for_process_group()

    def _forward_ended(self) -> None:
        if self._timer is not None:
            self._timer.forward_ended()

    def _begin(
        self,
        processes: int,
        node_gpus: int,
        global_batch: int,
        total_steps: int,
        *,
        max_device_batch: int = 0,
        sharded: bool = False,
    ) -> None:
        self._end()  # Trainer starts over after running out of memory with auto_find_batch_size.
        gpus = min(node_gpus, 1) if self._single_node else node_gpus
        self._reporter = (self._client or Client()).training(
            f"{self._job}@{uuid.uuid4().hex[:8]}",
            infrastructure=self._infrastructure,
            framework="pytorch",
            algorithm=re.sub(r"[^a-z0-9.]+", "-", self._algorithm.lower()).strip("-."),
            machine_type=self._machine_type,
            workers=max(processes // max(gpus, 1), 1),
            worker_gpus=gpus,
            global_batch=global_batch,
            total_steps=total_steps,
            interval=self._interval,
            fixed_size=True,
            timer=self._timer,
            max_device_batch=max_device_batch,
            sharded=sharded,
        )
        atexit.register(self._exit)

    def _step(self, step: int) -> None:
        if self._timer is not None and step != self._timed_step:  # Accumulation repeats a step.
            self._timed_step = step
            self._timer.step()
        # After an error the reporter stays unset, so that it is logged once and not at every step.
        reporter, self._reporter = self._reporter, None
        if reporter is not None:
            with tolerate("training is no longer reported"):
                reporter.step(step)
                self._reporter = reporter

    def _exit(self) -> None:
        """End a run that was interrupted. Python keeps an uncaught error in sys.last_value."""
        self._end(getattr(sys, "last_value", None))

    def _end(self, error: BaseException | None = None) -> None:
        reporter, self._reporter = self._reporter, None
        atexit.unregister(self._exit)
        if reporter is not None:
            reporter.failed(error)
            reporter.finish()
