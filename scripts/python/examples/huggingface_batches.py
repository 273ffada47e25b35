"""Check that the reported batch is the number of samples in a step, for each loader and mesh.

usage: torchrun --nproc-per-node 2 --master-addr 127.0.0.1 huggingface_batches.py
"""

import sys
import tempfile
from collections.abc import Iterator
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import datasets
import torch
import transformers
from accelerate.data_loader import prepare_data_loader
from torch.distributed.device_mesh import init_device_mesh

from karasu.huggingface import KarasuCallback

STEPS = 4
SAMPLES = [{"input_ids": torch.full((3,), float(number))} for number in range(512)]


class Counter(torch.nn.Module):  # type: ignore[misc]
    """A model that counts its samples."""

    def __init__(self) -> None:
        super().__init__()
        self.weight = torch.nn.Parameter(torch.ones(3))
        self.samples = 0

    def forward(self, input_ids: Any) -> dict[str, Any]:
        """Return a loss."""
        self.samples += len(input_ids)
        return {"loss": (input_ids * self.weight).mean()}


class Streamed(torch.utils.data.IterableDataset):  # type: ignore[misc]
    """The samples without a length."""

    def __iter__(self) -> Iterator[dict[str, Any]]:
        return iter(SAMPLES)


def agrees(dataset: Any, **options: Any) -> bool:
    """Train for a few steps, and compare on the first process."""
    model, client = Counter(), Mock()
    with tempfile.TemporaryDirectory() as folder:
        args = transformers.TrainingArguments(
            folder,
            use_cpu=True,
            ddp_backend="gloo",
            per_device_train_batch_size=6,
            gradient_accumulation_steps=3,
            max_steps=STEPS,
            save_strategy="no",
            disable_tqdm=True,
            **options,
        )
        callbacks = [KarasuCallback("counter", client=client)]
        transformers.Trainer(model, args, train_dataset=dataset, callbacks=callbacks).train()
    total = torch.tensor(model.samples)
    torch.distributed.all_reduce(total)
    if args.process_index > 0:
        return True
    consumed = int(total) / STEPS
    reported = client.training.call_args.kwargs["global_batch"] if client.training.called else 0
    print(f"{type(dataset).__name__} {options}: consumed {consumed:g}, reported {reported}")
    return consumed == reported


def agrees_on_mesh(dimension: str, dataset: Any, *, dispatch: bool) -> bool:
    """Count the different samples that the processes get. A CPU cannot train on such a mesh."""
    args = transformers.TrainingArguments("unused", use_cpu=True, ddp_backend="gloo")
    loader = prepare_data_loader(
        torch.utils.data.DataLoader(dataset, batch_size=6),
        device=args.device,
        put_on_device=True,
        dispatch_batches=dispatch,
        torch_device_mesh=init_device_mesh("cpu", (2,), mesh_dim_names=(dimension,)),
    )
    batches: list[Any] = [None, None]
    torch.distributed.all_gather_object(batches, next(iter(loader))["input_ids"][:, 0].tolist())
    if args.process_index > 0:
        return True
    client, state = Mock(), SimpleNamespace(is_world_process_zero=True, max_steps=STEPS)
    callback = KarasuCallback("counter", client=client)
    callback.on_train_begin(args, state, model=Counter(), train_dataloader=loader)
    consumed = len({*batches[0], *batches[1]})
    reported = client.training.call_args.kwargs["global_batch"]
    print(f"{dimension} {type(dataset).__name__} {dispatch=}: {consumed=}, {reported=}")
    return bool(consumed == reported)


if __name__ == "__main__":
    results = [
        agrees(dataset, accelerator_config={"dispatch_batches": dispatch, "split_batches": split})
        for dataset in (SAMPLES, Streamed())
        for dispatch in (False, True)
        for split in (False, True)
    ]
    uneven = {"even_batches": False}  # Accelerate requires this of batches of varying size.
    results.append(
        agrees(SAMPLES, train_sampling_strategy="batch_rebalance", accelerator_config=uneven)
    )
    stream = datasets.Dataset.from_list(SAMPLES).to_iterable_dataset(num_shards=8)
    results.append(
        agrees(stream.with_format("torch"), accelerator_config={"dispatch_batches": False})
    )
    results += [
        agrees_on_mesh(dimension, dataset, dispatch=dispatch)
        for dimension in ("dp_shard", "tp", "cp")
        for dataset in (SAMPLES, Streamed())
        for dispatch in (False, True)
    ]
    sys.exit(0 if all(results) else 1)
