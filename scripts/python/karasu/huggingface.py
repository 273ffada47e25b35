"""Report a Hugging Face Trainer's speed: Trainer(..., callbacks=[KarasuCallback("bert")])."""

from __future__ import annotations

import os
from typing import Any

from accelerate.state import AcceleratorState
from transformers import TrainerCallback, TrainerState, TrainingArguments

from ._errors import tolerate
from ._fixed import FixedSizeCallback, device_batch_limit


class KarasuCallback(FixedSizeCallback, TrainerCallback):
    """Reports from rank 0 in the background, and logs errors instead of raising them."""

    _hook: Any = None

    def __getstate__(self) -> dict[str, object]:
        return {**super().__getstate__(), "_hook": None}

    def on_train_begin(
        self,
        args: TrainingArguments,
        state: TrainerState,
        *_: Any,
        model: Any = None,
        train_dataloader: Any = None,
        **__: Any,
    ) -> None:
        """Describe the run."""
        self._time_steps()
        self._unhook()
        with tolerate("step times are not reported"):
            # Trainer has no event between the forward and backward passes. A hook would be traced
            # into a compiled model, so such a model is not timed.
            if self._timer is not None and not args.torch_compile:
                self._hook = model.register_forward_hook(self._after_forward)
        with tolerate("training is not reported"):
            if not state.is_world_process_zero:
                return
            batch = _samples_per_pass(args, train_dataloader)
            accumulation = args.gradient_accumulation_steps
            # Without a launcher, one process drives all of its node's GPUs.
            devices = args.world_size * max(args.n_gpu, 1)
            local = os.getenv("LOCAL_WORLD_SIZE") or devices // int(os.getenv("SLURM_NNODES") or 1)
            gpus = 0 if args.device.type == "cpu" else int(local)
            self._begin(
                devices,
                gpus,
                self._global_batch or batch * accumulation,
                state.max_steps,
                max_device_batch=device_batch_limit(batch // devices, accumulation),
                sharded=_is_sharded(args),
            )

    def on_step_end(self, args: TrainingArguments, state: TrainerState, *_: Any, **__: Any) -> None:
        """Record an optimizer step."""
        self._step(state.global_step)

    def on_train_end(self, *_: Any, **__: Any) -> None:
        """Finish the run."""
        self._unhook()
        self._end()

    def _after_forward(self, *_: Any) -> None:
        self._forward_ended()

    def _unhook(self) -> None:
        if self._hook is not None:
            self._hook.remove()
            self._hook = None


def _samples_per_pass(args: TrainingArguments, loader: Any) -> int:
    """Return the samples that all processes together consume in one forward pass.

    The loader decides, because a resume or auto_find_batch_size may override the arguments. Its
    total_batch_size is of no use, since that counts one process for an undispatched stream.
    """
    sampler = getattr(loader, "batch_sampler", None)
    wrapped: list[Any] = [getattr(loader, "dataset", None), sampler]  # Accelerate shards one.
    for shard in wrapped:
        if hasattr(shard, "num_processes") and (batch := getattr(shard, "batch_size", None)):
            return int(batch * (1 if shard.split_batches else shard.num_processes))
    if not (batch := getattr(sampler, "batch_size", None)):
        # batch_rebalance has batches of varying size, whose mean is that of the arguments.
        return int(args.train_batch_size * args.world_size)
    return int(batch * _different_batches(args, loader))


def _different_batches(args: TrainingArguments, loader: Any) -> int:
    """Return how many batches a pass takes from a loader that Accelerate has not wrapped."""
    if hasattr(loader, "submesh_tp"):  # The first process dispatches the batches.
        return 1 if loader.split_batches or loader.submesh_tp else int(args.world_size)
    if hasattr(loader.dataset, "n_shards"):  # A stream of the datasets library shards itself.
        config = getattr(AcceleratorState(), "parallelism_config", None)
        return int(args.world_size // (config.non_data_parallel_size if config else 1))
    return 1  # All processes hold parts of one replica, as in tensor or context parallelism.


def _is_sharded(args: TrainingArguments) -> bool:
    """Recognise FSDP and DeepSpeed, whether the script or `accelerate launch` enables them."""
    by_script = any(getattr(args, name, None) for name in ("fsdp", "deepspeed"))
    variables = ("ACCELERATE_USE_FSDP", "ACCELERATE_USE_DEEPSPEED")
    return by_script or any(os.getenv(name, "").lower() == "true" for name in variables)
