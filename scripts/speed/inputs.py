"""Synthetic tables and logs. All end yesterday, so that their jobs count as running."""

import gzip
import json
import random
import sys
import time
from collections.abc import Iterable, Iterator
from pathlib import Path

from meter import SCRIPTS

sys.path.append(str(SCRIPTS / "sparklogs"))
import simulate

DAY = 86_400
# HISTORY_DAYS is the time over which a table's runs are spread.
HISTORY_DAYS = 300
PARTITIONS = """cloud,machine_type,vcpus,memory_gib,gpus,gpu_model
slurm,batch,128,256,0,
slurm,ampere,64,512,4,A100 80GB
slurm,hopper,96,1024,4,H100
"""


def days_ago(days: float) -> float:
    """Return the Unix time of some days before the start of yesterday."""
    return (time.time() // DAY - 1 - days) * DAY


def timestamp(unix: float, zone: str = "Z") -> str:
    """Return a time as in RFC 3339."""
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(unix)) + zone


def write(path: Path, lines: Iterable[str]) -> None:
    """Write a file of lines."""
    with path.open("w") as out:
        out.writelines(line + "\n" for line in lines)


def spark_runs(
    rng: random.Random, jobs: int, runs: int, programs: int = 10, days: float = HISTORY_DAYS
) -> Iterator[str]:
    """Yield a labelled table in which each job alternates among ten sizes."""
    yield "infrastructure,framework,algorithm,job,machine_type,nodes,input_bytes,runtime_s,start"
    for run in range(runs):
        machine, cores = [("m5.xlarge", 4), ("r5.2xlarge", 8)][run % 2]
        nodes = 4 + 2 * (run % 5)
        start = days_ago(days * (runs - run) / runs)
        for job in range(jobs):
            gigabytes = (20 + job % 97) * rng.lognormvariate(0, 0.2)
            seconds = (60 + 400 * gigabytes / (nodes * cores)) * rng.lognormvariate(0, 0.06)
            yield (
                f"aws-ec2,spark,a{job % programs},job-{job},{machine},{nodes},"
                f"{gigabytes * 1e9:.0f},{seconds:.2f},{timestamp(start + job)}"
            )


def sacct_dump(rng: random.Random, rows: int, jobs: int, days: int = HISTORY_DAYS) -> Iterator[str]:
    """Yield the output of sacct. Two of three jobs run on 1, 2 or 4 GPUs, and the rest on nodes."""
    yield "JobID|JobName|Partition|State|Start|Elapsed|NNodes|NCPUS|AllocTRES|DerivedExitCode"
    for row in range(rows):
        job, size = row % jobs, rng.choice((1, 2, 4))
        partition, model = [("ampere", "a100"), ("hopper", "h100"), ("batch", "")][job % 3]
        nodes, cpus = (1, 8 * size) if model else (size, 128 * size)
        gpus = f"gres/gpu:{model}={size},gres/gpu={size}," if model else ""
        seconds = (3000 + 37 * (job % 200)) * (0.1 + 0.9 / size) * rng.lognormvariate(0, 0.04)
        state = rng.choices(("COMPLETED", "FAILED", "CANCELLED by 1001"), (94, 3, 3))[0]
        start = timestamp(days_ago(days * (rows - row) / rows), zone="")
        elapsed = time.strftime("%H:%M:%S", time.gmtime(seconds))
        yield (
            f"{100_000 + row}|train_{job}|{partition}|{state}|{start}|{elapsed}|{nodes}|{cpus}|"
            f"billing={cpus},cpu={cpus},{gpus}mem={4 * cpus}G,node={nodes}|0:0"
        )


def own_machine_types(rng: random.Random, types: int) -> str:
    """Return a catalog of the infrastructure lab."""
    lines = ["cloud,machine_type,vcpus,memory_gib,usd_per_hour"]
    for i in range(types):
        size = 2 ** (i % 6)
        price = size * rng.uniform(0.04, 0.09)
        lines.append(f"lab,t{i}.x{size},{2 * size},{size * 2 ** (2 + i % 3)},{price:.4f}")
    return "\n".join(lines) + "\n"


def llama_bench(rng: random.Random, columns: int) -> Iterator[str]:
    """Yield the CSV of llama-bench for three GPUs, with further columns that mean nothing."""
    further = [f"setting_{i}" for i in range(columns)]
    names = "gpu_info,backends,model_filename,model_type,n_gpu_layers,n_prompt,n_gen,avg_ts"
    yield ",".join([names, *further])
    for i, gpu in enumerate(("NVIDIA GeForce RTX 4090", "NVIDIA L4", "NVIDIA A100-SXM4-80GB")):
        speed = 40 * (1 + i) * rng.lognormvariate(0, 0.05)
        yield f"{gpu},CUDA,m.gguf,llama 8B Q4_0,99,0,128,{speed:.2f}" + ",1" * columns


def training_reports(rng: random.Random, job: str, minutes: int, ended: bool) -> Iterator[str]:
    """Yield the start of a training job and a report for each minute, on a growing cluster."""
    start = days_ago(1) if ended else time.time() - 60 * minutes
    topic = {"infrastructure": "aws-ec2", "framework": "tensorflow", "algorithm": "cnn"}
    settings = {"mode": "async", "batch": 64, "machine_type": "t2.2xlarge", "topic": topic}
    yield json.dumps({"job": job, "kind": "start", "time": timestamp(start), **settings})
    step = 0.0
    for minute in range(1, minutes + 1):
        workers = 1 + 8 * (minute - 1) // minutes
        speed = 8 * workers**0.8 * rng.lognormvariate(0, 0.03)
        step += 60 * speed
        progress = {"step": round(step), "steps_per_second": speed, "workers": workers}
        at = timestamp(start + 60 * minute)
        yield json.dumps({"job": job, "time": at, "servers": 1, **progress})
    if ended:
        yield json.dumps({"job": job, "kind": "finish", "time": timestamp(start + 60 * minutes)})


def spark_logs(rng: random.Random, folder: Path, runs: int, stages: int) -> None:
    """Write the event logs of the daily job etl, of which every tenth run fails at its end."""
    folder.mkdir()
    shape = tuple((rng.choice((32, 64, 128)), rng.randrange(5, 40)) for _ in range(stages))
    for run in range(runs):
        app = simulate.Application("etl", "sales", 0, 16, shape, fails=run % 10 == 4)
        start = int(days_ago(runs - run))
        name = f"application_{start}_0001"
        with gzip.open(folder / f"{name}.gz", "wt", compresslevel=1) as out:
            out.writelines(json.dumps(e) + "\n" for e in simulate.events(app, 1000 * start, name))
