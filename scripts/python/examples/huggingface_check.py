"""Check the plans for a Hugging Face job with evaluations, after smoke tests, a kill and a resume.

Requires Linux, torch, transformers and accelerate, and takes about eight minutes. PyTorch's
rendezvous listens on all interfaces, so `make huggingface` runs it with only a loopback interface.
"""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from elastic_launch import start_daemon

TOLERANCE = 0.1


def train(size: list[str], output: Path, *flags: str, survives: bool = True) -> float:
    """Run the job with torchrun's size flags. Return the seconds of training, without start-up."""
    torchrun = [sys.executable, "-m", "torch.distributed.run", "--master-addr=127.0.0.1"]
    script = Path(__file__).with_name("huggingface_train.py")
    subprocess.run([*torchrun, *size, script, output, *flags], check=survives, timeout=900)
    return float((output / "seconds").read_text()) if survives else 0


def plan(karasu: str, *flags: str) -> str:
    """Return the output of a plan for the job's next run."""
    return subprocess.check_output([karasu, "elastic", "plan", "--job=bert", *flags], text=True)


def compare(what: str, planned: Any, seconds: float) -> None:
    """Exit unless a plan in JSON has forecast a run's seconds."""
    cost = planned["decision"]["cost"]
    forecast, share = cost["seconds_left"], cost.get("pause_share", 0)
    print(f"{what}: planned at {forecast:.1f} s with {share:.0%} pauses, took {seconds:.1f} s")
    if abs(forecast / seconds - 1) > TOLERANCE:
        sys.exit(f"{what}: the plan is off by over {TOLERANCE:.0%}")


def main() -> None:
    """Run the check against a temporary daemon."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--karasu", default="karasu", help="path of the karasu binary")
    karasu = parser.parse_args().karasu
    os.environ.update(GLOO_SOCKET_IFNAME="lo", OMP_NUM_THREADS="1", HF_HUB_OFFLINE="1")
    one, two = ["--nproc-per-node=1"], ["--nproc-per-node=2"]
    with ExitStack() as cleanup:
        folder = start_daemon(cleanup, karasu)
        train(one, folder / "smoke", "--steps=5")
        seconds = train(one, folder / "first")
        train(one, folder / "smoke-again", "--steps=5")
        planned = json.loads(plan(karasu, "--max-workers=1", "--fixed-size", "--json"))
        compare("the first run, after a further smoke test", planned, seconds)

        train(one, folder / "second", "--kill-after=59", survives=False)
        train(two, folder / "second", "--resume")
        goal = ["--max-workers=2", f"--target={0.8 * seconds:.0f}s"]
        variables = plan(karasu, *goal, "--single-node", "--format=env").split()
        if not {"KARASU_NPROC_PER_NODE=2", "KARASU_GLOBAL_BATCH=16"} <= set(variables):
            sys.exit(f"expected two processes and a global batch of 16: {variables}")
        planned = json.loads(plan(karasu, *goal, "--fixed-size", "--json"))
        size = plan(karasu, *goal, "--single-node", "--format=torchrun").split()
        compare("the run after the resume", planned, train(size, folder / "third"))


if __name__ == "__main__":
    main()
