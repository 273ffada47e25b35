#!/usr/bin/env python3
"""Replay measured curves through a daemon, as karasu search run does for a command with {ranks}.

The table has the columns size and seconds, which holds a size's repeats separated by spaces. All
other columns name the curve. The method is described in docs/benchmarks/search.md.
"""

import argparse
import csv
import http.client
import json
import random
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path
from statistics import fmean, median
from typing import Any

UNLABELLED = "karasu.unlabelled"
DEFAULT_MAX_RUNS = 10
MIN_EFFICIENCY = 0.7
# A result is wrong if it is off by five points of efficiency, or by a tenth in runtime or cost.
POINTS, FACTOR = 0.05, 1.1

Curve = dict[int, list[float]]


@dataclass
class Score:
    """The outcome of one search. Core hours are in runs on the smallest size."""

    wrong: bool
    close_call: bool
    trials: int
    core_hours: float


def read_curves(path: Path) -> list[Curve]:
    """Return each curve's runtimes by size."""
    curves: dict[tuple[str, ...], Curve] = {}
    with path.open(newline="") as file:
        for row in csv.DictReader(file):
            size, seconds = int(row.pop("size")), row.pop("seconds").split()
            curves.setdefault(tuple(row.values()), {})[size] = [float(s) for s in seconds]
    return list(curves.values())


@contextmanager
def daemon(binary: str) -> Iterator[Path]:
    """Yield the socket of a daemon with an empty home."""
    with tempfile.TemporaryDirectory() as home:
        karasu = [binary, "--home", home]
        init = ["init", "--org", "bench", "--local", "--listen", "/ip4/127.0.0.1/tcp/0"]
        subprocess.run(karasu + init, check=True, capture_output=True)
        with subprocess.Popen([*karasu, "daemon"], stderr=subprocess.DEVNULL) as process:
            try:
                for _ in range(120):
                    status = subprocess.run([*karasu, "status"], check=False, capture_output=True)
                    if status.returncode == 0:
                        break
                    time.sleep(0.5)
                yield Path(home, "karasu.sock")
            finally:
                process.terminate()


def call(address: Path, method: str, **request: object) -> dict[str, Any]:
    """Make one request of the daemon's API."""
    with closing(http.client.HTTPConnection("localhost")) as connection:
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.connect(str(address))
        headers = {"Content-Type": "application/json"}
        connection.request("POST", "/karasu.v1." + method, json.dumps(request), headers)
        response = connection.getresponse()
        answer: dict[str, Any] = json.load(response)
        if response.status != http.client.OK:
            raise RuntimeError(f"{method}: {answer}")
        return answer


def target_of(typical: dict[int, float]) -> float:
    """Return a target that only the faster sizes meet."""
    return float(min(typical.values()) ** 0.7 * max(typical.values()) ** 0.3)


def is_wrong(goal: str, typical: dict[int, float], best: int) -> bool:
    """Judge a result by the median runtime of each size."""
    cost = {size: size * seconds for size, seconds in typical.items()}
    faster = [size for size in typical if typical[best] > FACTOR * typical[size]]
    if goal == "runtime":
        return bool(faster)
    if goal == "front":  # its result is best in the first objective
        return cost[best] > FACTOR * min(cost.values())
    if goal == "target":
        timely = [size for size in typical if typical[size] <= target_of(typical)]
        return best not in timely or cost[best] > FACTOR * min(cost[size] for size in timely)
    efficiency = {size: cost[min(cost)] / cost[size] for size in cost}
    is_too_small = any(efficiency[size] >= MIN_EFFICIENCY + POINTS for size in faster)
    return is_too_small or efficiency[best] < MIN_EFFICIENCY - POINTS


def is_wrong_front(typical: dict[int, float], state: dict[str, Any]) -> bool:
    """Judge a Pareto front of core hours and runtime among the sizes that were tried."""

    def sizes_of(steps: str) -> set[int]:
        return {step["run"]["configuration"]["scaleOut"] for step in state[steps]}

    def lead(size: int, over: int) -> float:
        """Return the factor by which a size beats another in the objective that suits it best."""
        return typical[over] / typical[size] * max(over / size, 1)

    tried, front = sizes_of("steps"), sizes_of("front")
    has_dominated = any(lead(member, size) < 1 / FACTOR for member in front for size in tried)
    misses_size = any(all(lead(size, member) > FACTOR for member in front) for size in tried)
    return has_dominated or misses_size


def replay(address: Path, curve: Curve, seed: int, options: argparse.Namespace) -> list[Score]:
    """Score a search, and then the same search after each further value of --repeats."""
    typical = {size: median(seconds) for size, seconds in curve.items()}
    draws = {size: random.Random(f"{seed} {size} {curve[size]}") for size in curve}
    goals: dict[str, dict[str, object]] = {
        "runtime": {"objective": "runtime"},
        "study": {"minEfficiency": MIN_EFFICIENCY},
        "target": {"targetSeconds": target_of(typical)},
        "front": {"objective": "core-hours,runtime"},
    }
    labels = {"infrastructure": UNLABELLED, "framework": options.framework, "algorithm": UNLABELLED}
    settings = {"workload": {"job": "j", **labels}, "machineTypes": ["rank"], **goals[options.goal]}
    call(address, "KarasuService/StartSearch", settings={"scaleOuts": sorted(curve), **settings})
    scores: list[Score] = []
    costs: list[float] = []
    for repeats in options.repeats:
        terms = {"maxRuns": DEFAULT_MAX_RUNS * repeats, "parallel": 1}
        if repeats > 1:  # so that older releases can be compared
            terms["repeats"] = repeats
        state = call(address, "TrialService/ReviewTrials", job="j", terms=terms)["state"]
        while not state["next"].get("stop") and len(costs) < terms["maxRuns"]:
            configuration = state["next"]["prediction"]["configuration"]
            size = configuration["scaleOut"]
            seconds = draws[size].choice(curve[size])
            costs.append(size * seconds / (min(curve) * typical[min(curve)]))
            run = {"configuration": configuration, "runtimeSeconds": seconds, "repeat": True}
            run |= {"outcome": "OUTCOME_OK", "timing": "TIMING_STATED"}
            state = call(address, "KarasuService/ReportRun", job="j", **run)["state"]
        best = state.get("incumbent")
        wrong = not best or is_wrong(options.goal, typical, best["configuration"]["scaleOut"])
        wrong = wrong or (options.goal == "front" and is_wrong_front(typical, state))
        scores.append(Score(wrong, bool(state.get("closeCall")), len(costs), sum(costs)))
    call(address, "JobService/DeleteJob", job="j")
    return scores


def summarise(name: str, scores: list[Score]) -> None:
    """Print one line of totals and means."""
    wrong = [s for s in scores if s.wrong]
    print(
        f"{name}: {len(wrong)} of {len(scores)} wrong;",
        f"{sum(s.close_call for s in scores)} close calls,",
        f"{sum(s.close_call for s in wrong)} of them wrong;",
        f"{fmean(s.trials for s in scores):.2f} trials,",
        f"{fmean(s.core_hours for s in scores):.2f} core hours",
    )


def main() -> None:
    """Run the benchmark."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("table", type=Path)
    parser.add_argument("--karasu", default="bin/karasu")
    parser.add_argument("--goal", choices=["runtime", "study", "target", "front"], required=True)
    parser.add_argument("--framework", default=UNLABELLED)
    parser.add_argument("--seeds", type=int, default=1)
    parser.add_argument("--repeats", type=int, nargs="+", default=[1])
    options = parser.parse_args()
    curves, seeds = read_curves(options.table), range(options.seeds)
    with daemon(options.karasu) as address:
        searches = [replay(address, curve, seed, options) for curve in curves for seed in seeds]
    for i, repeats in enumerate(options.repeats):
        summarise(f"--repeats {repeats}", [s[i] for s in searches])
        if i > 0:
            summarise("only after a close call", [s[i if s[0].close_call else 0] for s in searches])


if __name__ == "__main__":
    main()
