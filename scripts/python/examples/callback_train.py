"""Train a tiny model on CPU with a Karasu callback. callback_check.py runs this under torchrun.

Usage: callback_train.py huggingface|lightning

It trains two jobs with simulated storage latency: FRAMEWORK-scales waits for each sample, so more
workers are faster; FRAMEWORK-contends waits longer the more workers there are.
"""

from __future__ import annotations

import sys
import tempfile
import time
from typing import Any

import torch

from karasu import launch_size, split_batch

GLOBAL_BATCH, STEPS = 16, 8
NODES, DEVICES = launch_size()
PROCESSES = NODES * DEVICES
BATCH, ACCUMULATION = split_batch(GLOBAL_BATCH, max_device_batch=4)
DATA = [{"x": x} for x in torch.randn(GLOBAL_BATCH * STEPS, 4)]


class Model(torch.nn.Module):
    """Learns the sum of four numbers, waiting latency seconds per sample."""

    def __init__(self, latency: float) -> None:
        super().__init__()
        self.layer, self.latency = torch.nn.Linear(4, 1), latency

    def forward(self, x: Any) -> dict[str, Any]:
        """Return the loss."""
        time.sleep(self.latency * len(x))
        return {"loss": (self.layer(x)[:, 0] - x.sum(1)).square().mean()}


def huggingface(job: str, model: Model) -> None:
    """Train with transformers."""
    from transformers import Trainer, TrainingArguments

    from karasu.huggingface import KarasuCallback

    with tempfile.TemporaryDirectory() as output:
        args = TrainingArguments(
            output,
            per_device_train_batch_size=BATCH,
            gradient_accumulation_steps=ACCUMULATION,
            num_train_epochs=1,
            use_cpu=True,
            report_to="none",
            save_strategy="no",
            disable_tqdm=True,
        )
        Trainer(model, args, train_dataset=DATA, callbacks=[KarasuCallback(job)]).train()


def lightning(job: str, model: Model) -> None:
    """Train with Lightning."""
    from lightning.pytorch import LightningModule, Trainer

    from karasu.lightning import KarasuCallback

    class Module(LightningModule):
        def __init__(self) -> None:
            super().__init__()
            self.model = model

        def training_step(self, batch: dict[str, Any]) -> Any:
            return self.model(**batch)["loss"]

        def configure_optimizers(self) -> Any:
            return torch.optim.SGD(self.parameters(), lr=0.1)

    Trainer(
        accelerator="cpu",
        strategy="ddp",
        num_nodes=NODES,
        devices=DEVICES,
        accumulate_grad_batches=ACCUMULATION,
        max_epochs=1,
        barebones=True,
        callbacks=[KarasuCallback(job)],
    ).fit(Module(), torch.utils.data.DataLoader(DATA, batch_size=BATCH))


if __name__ == "__main__":
    train = {"huggingface": huggingface, "lightning": lightning}[sys.argv[1]]
    train(f"{sys.argv[1]}-scales", Model(0.06))
    train(f"{sys.argv[1]}-contends", Model(0.03 * PROCESSES**2))
