#!/usr/bin/env python3
"""Time Karasu's commands, API and pages on a usual home, and on one with ten times the data.

Prints a Markdown table for each kind of home. Times are CPU seconds of client and daemon together.
It runs in a network namespace of its own, which has only loopback, and with stand-ins for Slurm.
"""

import argparse
import os
import random
import subprocess
import sys
import tempfile
from pathlib import Path

from homes import KINDS, Kind
from meter import Cost, Home

GROWTH = 10
# A call grows faster than its data if its time or memory grows by more than MAX_RATIO. A time
# below NOISE_SECONDS may be that of a garbage collection, so it counts as that much.
MAX_RATIO = 13
NOISE_SECONDS = 0.01

Costs = dict[str, Cost | None]


def measure(program: Path, kind: Kind, size: int, seed: int, folder: Path) -> Costs:
    """Fill a new home, and return the costs of its calls."""
    home = Home(program, folder)
    kind.time(home, random.Random(seed), size)
    return home.costs


def ratio(usual: Cost, large: Cost) -> float:
    """Return the larger growth, of time or of memory."""
    return max(large.seconds / max(usual.seconds, NOISE_SECONDS), large.megabytes / usual.megabytes)


def cells(usual: Cost | None, large: Cost | None) -> list[str]:
    """Return both times, the growth, which is bold if it is too fast, and the larger memory."""
    if usual is None or large is None:
        return [f"{c.seconds:.2f}" if c else "failed" for c in (usual, large)] + ["", ""]
    growth = ratio(usual, large)
    marked = f"**{growth:.1f}**" if growth > MAX_RATIO else f"{growth:.1f}"
    return [f"{usual.seconds:.2f}", f"{large.seconds:.2f}", marked, f"{large.megabytes:.0f}"]


def print_table(kind: Kind, results: list[tuple[Costs, Costs]]) -> None:
    """Print four columns for each program."""
    sizes = [f"{kind.usual:,} (s)", f"{GROWTH * kind.usual:,} (s)", "Ratio", "MB"]
    rows = [[kind.noun, *sizes * len(results)], ["---", *["--:"] * 4 * len(results)]]
    for call in results[0][0]:
        rows.append([call, *(c for u, large in results for c in cells(u[call], large[call]))])
    print(*("| " + " | ".join(row) + " |" for row in rows), "", sep="\n", flush=True)


def isolate() -> None:
    """Continue in a new network namespace."""
    if "SPEED_ISOLATED" not in os.environ:
        os.environ["SPEED_ISOLATED"] = "1"
        os.execvp("unshare", ["unshare", "--map-root-user", "--net", sys.executable, *sys.argv])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def main() -> None:
    """Measure each kind of home with each program in turn, so that all meet the same load."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("karasu", type=Path, nargs="+", help="the binaries to measure")
    parser.add_argument("--homes", nargs="+", choices=KINDS, default=list(KINDS))
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--keep", type=Path, help="keep the homes in this folder")
    args = parser.parse_args()
    isolate()
    has_failed = False
    with tempfile.TemporaryDirectory() as scratch:
        work = Path(args.keep or scratch).resolve()
        for name in args.homes:
            kind, results = KINDS[name], []
            for i, program in enumerate(args.karasu):
                usual, large = (
                    measure(program.resolve(), kind, n, args.seed, work / f"{i}/{name}-{n}")
                    for n in (kind.usual, GROWTH * kind.usual)
                )
                results.append((usual, large))
                has_failed = has_failed or None in [*usual.values(), *large.values()]
            print_table(kind, results)
    if has_failed:
        sys.exit("some calls failed")


if __name__ == "__main__":
    main()
