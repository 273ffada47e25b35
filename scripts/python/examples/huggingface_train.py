"""Train a tiny BERT with evaluations. huggingface_check.py runs this under torchrun.

It uses Karasu as the training guide says. Its time comes from sleeping, so it needs little CPU.
"""

from __future__ import annotations

import argparse
import os
import signal
import time
from pathlib import Path
from typing import Any

import torch
from transformers import (
    BertConfig,
    BertForSequenceClassification,
    Trainer,
    TrainerCallback,
    TrainingArguments,
)

from karasu import split_batch
from karasu.huggingface import KarasuCallback

GLOBAL_BATCH, SECONDS_PER_SAMPLE, EVALUATED_SAMPLES = 16, 0.05, 192


class Stopwatch(TrainerCallback):
    """Writes the seconds of training to a file, or kills the process after some step."""

    def __init__(self, file: Path, kill_after: int) -> None:
        self.file, self.kill_after, self.start = file, kill_after, 0.0

    def on_train_begin(self, *_: Any, **__: Any) -> None:
        """Start the clock."""
        self.start = time.monotonic()

    def on_step_end(self, _args: Any, state: Any, *_: Any, **__: Any) -> None:
        """End as a pre-empted job does."""
        if state.global_step == self.kill_after:
            os.kill(os.getpid(), signal.SIGKILL)

    def on_train_end(self, _args: Any, state: Any, *_: Any, **__: Any) -> None:
        """Stop the clock."""
        if state.is_world_process_zero:
            self.file.write_text(str(time.monotonic() - self.start))


def samples(count: int) -> list[dict[str, Any]]:
    """Return random sentences with alternating labels."""
    return [{"input_ids": torch.randint(8, (4,)), "labels": n % 2} for n in range(count)]


def wait(_model: Any, _args: Any, inputs: dict[str, Any]) -> None:
    """Stand in for the arithmetic of a large model."""
    time.sleep(SECONDS_PER_SAMPLE * len(inputs["input_ids"]))


def main() -> None:
    """Train once."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("output", type=Path)
    parser.add_argument("--steps", type=int, default=100)
    parser.add_argument("--kill-after", type=int, default=0)
    parser.add_argument("--resume", action="store_true")
    options = parser.parse_args()
    sizes = {"hidden_size": 4, "intermediate_size": 4, "vocab_size": 8}
    config = BertConfig(num_hidden_layers=1, num_attention_heads=1, **sizes)
    model = BertForSequenceClassification(config)
    model.register_forward_pre_hook(wait, with_kwargs=True)
    batch, accumulation_steps = split_batch(GLOBAL_BATCH, max_device_batch=16)
    args = TrainingArguments(
        str(options.output),
        per_device_train_batch_size=batch,
        gradient_accumulation_steps=accumulation_steps,
        per_device_eval_batch_size=48,
        max_steps=options.steps,
        eval_strategy="steps",
        eval_steps=20,
        save_steps=20,
        save_only_model=True,  # Several CPU processes cannot load an optimizer's state.
        use_cpu=True,
        report_to="none",
        disable_tqdm=True,
    )
    stopwatch = Stopwatch(options.output / "seconds", options.kill_after)
    Trainer(
        model,
        args,
        train_dataset=samples(100 * GLOBAL_BATCH),
        eval_dataset=samples(EVALUATED_SAMPLES),
        callbacks=[stopwatch, KarasuCallback("bert")],
    ).train(resume_from_checkpoint=options.resume or None)


if __name__ == "__main__":
    main()
