"""A small data-parallel job that reports to Karasu. elastic_launch.py starts it under torchrun.

Each sample has a simulated storage latency, so workers add speed even on a machine with few
cores. Batches depend only on the step, so resizing and restarts must not change the result.
"""

import json
import os
import sys
import time
from pathlib import Path

import torch
import torch.distributed as dist

import karasu

GLOBAL_BATCH = 60
MAX_WORKERS = 3
SECONDS_PER_SAMPLE = 0.02
CHECKPOINT_STEPS = 5


def new_model() -> torch.nn.Module:
    """Return the same initial network in every process."""
    torch.manual_seed(0)
    return torch.nn.Sequential(torch.nn.Linear(8, 32), torch.nn.Tanh(), torch.nn.Linear(32, 1))


def train_step(
    model: torch.nn.Module,
    step: int,
    rank: int = 0,
    workers: int = 1,
    timer: karasu.StepTimer | None = None,
) -> float:
    """Take one SGD step on this rank's share of the batch and return its loss."""
    x = torch.randn(GLOBAL_BATCH, 8, generator=torch.Generator().manual_seed(step))[rank::workers]
    loss = torch.nn.functional.mse_loss(model(x), x.sin().sum(dim=1, keepdim=True))
    if timer:
        timer.forward_ended()
    model.zero_grad()
    loss.backward()
    with torch.no_grad():
        for parameter in model.parameters():
            parameter.sub_(0.02 * parameter.grad)
    if timer:
        timer.step()
    return float(loss.item())


def verify(model: torch.nn.Module, steps: int) -> None:
    """Check the weights against uninterrupted training in one process."""
    reference = new_model()
    losses = [train_step(reference, step) for step in range(1, steps + 1)]
    torch.testing.assert_close(model.state_dict(), reference.state_dict(), atol=1e-4, rtol=0)
    print(f"loss {losses[0]:.2f} -> {losses[-1]:.2f}; weights match uninterrupted training")


def main(directory: Path, steps: int) -> None:
    """Train from the latest checkpoint. Rank 0 passes the plan on in status.json."""
    dist.init_process_group("gloo")
    rank, workers = dist.get_rank(), dist.get_world_size()  # One process per node.
    (directory / f"rank-{rank}.pid").write_text(str(os.getpid()))
    model, done = new_model(), 0
    checkpoint, temporary = directory / "checkpoint.pt", directory / "temporary"
    if checkpoint.exists():
        weights, done = torch.load(checkpoint, weights_only=True)
        model.load_state_dict(weights)
    parallel = torch.nn.parallel.DistributedDataParallel(model)
    timer = karasu.StepTimer.for_process_group()
    reporter = karasu.Client().training(
        "example",
        infrastructure="local",
        framework="pytorch",
        algorithm="mlp",
        workers=workers,
        max_workers=MAX_WORKERS,
        global_batch=GLOBAL_BATCH,
        total_steps=steps,
        interval=10,
        timer=timer,
    )
    if rank == 0:
        print(f"training from step {done} on {workers} worker(s)")
    for step in range(done + 1, steps + 1):
        time.sleep(SECONDS_PER_SAMPLE * GLOBAL_BATCH / workers)
        train_step(parallel, step, rank, workers, timer)
        if rank != 0:
            continue
        planned = reporter.step(step)
        if step % CHECKPOINT_STEPS == 0:
            torch.save((model.state_dict(), step), temporary)
            temporary.replace(checkpoint)
        if reporter.reason:  # The daemon has responded.
            temporary.write_text(json.dumps({"step": step, "workers": workers, "planned": planned}))
            temporary.replace(directory / "status.json")
    dist.destroy_process_group()
    if rank == 0:
        reporter.finish()
        verify(model, steps)


if __name__ == "__main__":
    main(Path(sys.argv[1]), int(sys.argv[2]))
