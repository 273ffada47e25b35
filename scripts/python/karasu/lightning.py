"""Report a Lightning Trainer's speed: Trainer(callbacks=[KarasuCallback("bert")])."""

from __future__ import annotations

import math
from importlib.util import find_spec
from typing import TYPE_CHECKING, Any

from ._errors import tolerate
from ._fixed import FixedSizeCallback, device_batch_limit

if TYPE_CHECKING or find_spec("lightning"):
    from lightning.pytorch import Callback, Trainer
else:
    from pytorch_lightning import Callback, Trainer

# The strategies that divide a model's state among the processes, and their subclasses.
SHARDING_STRATEGIES = {"FSDPStrategy", "DeepSpeedStrategy", "ModelParallelStrategy"}


class KarasuCallback(FixedSizeCallback, Callback):
    """Reports from rank 0 in the background, and logs errors instead of raising them."""

    _first_step = 0

    def on_train_start(self, trainer: Trainer, *_: Any) -> None:
        """Describe the run."""
        self._time_steps()
        with tolerate("training is not reported"):
            self._first_step = trainer.global_step
            if not trainer.is_global_zero:
                return
            batch = self._global_batch or _global_batch(trainer)
            gpus = 0 if trainer.strategy.root_device.type == "cpu" else trainer.num_devices
            steps = trainer.estimated_stepping_batches  # Infinite or -1 if unknown.
            # global_step counts the steps of every optimizer, but the estimate does not.
            known = 0 < steps < math.inf and len(trainer.optimizers) == 1
            limit = device_batch_limit(_device_batch(trainer), trainer.accumulate_grad_batches)
            strategies = {base.__name__ for base in type(trainer.strategy).__mro__}
            self._begin(
                trainer.world_size,
                gpus,
                batch,
                int(steps) if known else 0,
                max_device_batch=limit,
                sharded=not SHARDING_STRATEGIES.isdisjoint(strategies),
            )

    def on_before_backward(self, *_: Any) -> None:
        """Record the end of a forward pass."""
        self._forward_ended()

    def on_train_batch_end(self, trainer: Trainer, *_: Any, **__: Any) -> None:
        """Record an optimizer step, if the batch completed one."""
        if trainer.global_step > self._first_step:
            self._step(trainer.global_step)

    def on_train_end(self, *_: Any) -> None:
        """Finish the run."""
        self._end()

    def on_exception(self, _trainer: Trainer, _module: Any, exception: BaseException) -> None:
        """Finish a failed run, whose speed is still valid, and report a lack of memory."""
        self._end(exception)


def _device_batch(trainer: Trainer) -> int:
    """Return the data loader's batch size, or 0 if it has none."""
    sampler = getattr(trainer.train_dataloader, "batch_sampler", None)
    return int(getattr(sampler, "batch_size", None) or 0)


def _global_batch(trainer: Trainer) -> int:
    batch = _device_batch(trainer)
    if not batch:
        raise ValueError("the data loader has no batch size; pass global_batch to KarasuCallback")
    return int(batch * trainer.accumulate_grad_batches * trainer.world_size)
