"""The homes of the benchmark. Each function fills one to a size, and times the calls on it."""

import random
from collections.abc import Callable
from dataclasses import dataclass

import inputs
from meter import Home, Message

LABELS = "--infrastructure aws-ec2 --framework spark --algorithm a0"
TOPIC_PAGE = "topic?name=aws-ec2/spark/a0"

DUMP_FLAGS = (
    "--infrastructure slurm --framework pytorch --algorithm resnet "
    "--map Partition=machine_type --timezone UTC --skip-bad"
)


def import_runs(home: Home, rng: random.Random, jobs: int, runs: int, programs: int = 10) -> None:
    """Time the import of a table of Spark jobs."""
    inputs.write(home.folder / "runs.csv", inputs.spark_runs(rng, jobs, runs, programs))
    home.change("import csv runs.csv")


def ask_about_one_job(home: Home) -> None:
    """Time the questions about job-0."""
    home.ask(
        "jobs show job-0",
        "recommend --job job-0 --target 30m",
        "predict --job job-0 --machine-type m5.xlarge --nodes 5",
        "predict sweep --job job-0",
        "analyze --job job-0",
        "run --job job-0 --baseline 8xm5.xlarge --dry-run -- true {nodes}",
    )


def many_jobs(home: Home, rng: random.Random, jobs: int) -> None:
    """Time a fleet of jobs with ten runs each, in ten programs."""
    with home.daemon():
        import_runs(home, rng, jobs, 10)
    with home.daemon("The daemon's start"):
        home.ask("analyze")
        home.time("analyze --json", "`analyze --json`, unchanged", writes=False)
        inputs.write(home.folder / "one.csv", inputs.spark_runs(rng, 1, 1, days=0))
        home.change("import csv one.csv")
        home.time("analyze", "`analyze` after one new run", writes=False)
        home.ask("status", "doctor", "jobs", "runs list", "export", "topics", "records list")
        home.ask("share preview", "audit", "runs prune --older-than 100d --dry-run")
        ask_about_one_job(home)
        home.time(f"recommend --input 20GB {LABELS}", "`recommend` for a new job", writes=False)
        home.api("KarasuService/ListWorkloads", {})
        home.api("AnalyzeService/AnalyzeFleet", {})
        home.python("recommend('job-0')")
        home.pages("jobs", "job?name=job-0", "programs", TOPIC_PAGE, "network", "sharing", "audit")
        home.change(
            "backup backup.tgz",
            "jobs set job-1 --name renamed",
            "jobs set job-2 --algorithm other",
            "jobs delete job-3 --yes",
            "share retract --job job-4",
        )
        home.ask("restore backup.tgz --verify")


def many_runs(home: Home, rng: random.Random, runs: int) -> None:
    """Time one job with a long history."""
    with home.daemon():
        import_runs(home, rng, 1, runs)
        home.time("import csv runs.csv", "The same import again", writes=True)
        ask_about_one_job(home)
        home.ask("recommend --job job-0", "export", "analyze", "share preview")
        home.api("KarasuService/Recommend", {"settings": {"workload": {"job": "job-0"}}})
        home.change("search start --job job-0 --target 30m")
        home.ask("search status --job job-0", "search next --job job-0", "search list")
        home.change(
            "search report --job job-0 --config 3xm5.xlarge --runtime 900",
            "search delete --job job-0",
            "run --job job-0 --baseline 8xm5.xlarge --no-detached -- true {nodes}",
        )
        home.pages("jobs", "job?name=job-0", "shared-job?name=job-0")
        home.change("jobs set job-0 --name renamed", "jobs delete renamed --yes")


def many_versions(home: Home, rng: random.Random, versions: int) -> None:
    """Time one job that has changed often, with ten runs of each version."""

    def begin_version(number: int) -> None:
        since = inputs.days_ago(inputs.HISTORY_DAYS * (versions - number) / versions) - 60
        request = {"job": "job-0", "newVersion": True, "sinceUnixMillis": int(1000 * since)}
        home.call("JobService/UpdateJob", request)

    with home.daemon():
        import_runs(home, rng, 1, 10 * versions)
        for number in range(1, versions - 1):
            begin_version(number)
        home.settle()
        home.measure("API `UpdateJob`", lambda: begin_version(versions - 1), writes=True)
        ask_about_one_job(home)
        home.ask("export", "share preview")
        home.pages("job?name=job-0")
        home.change("jobs set job-0 --use-version 1")


def tuned_night(home: Home, rng: random.Random, jobs: int, days_ago: float) -> None:
    """Begin and finish one run of each job, as a scheduler's wrappers do."""
    for job in range(jobs):
        run: Message = {
            "job": f"job-{job}",
            "runId": f"{rng.getrandbits(64):x}",
            "targetSeconds": 3600,
            "infrastructure": "aws-ec2",
            "framework": "spark",
            "algorithm": "a0",
            "baseline": {"machineType": "m5.xlarge", "scaleOut": 16},
        }
        begun = home.call("TuneService/BeginRun", run)
        size = begun["configuration"]
        finished = {
            "run": run,
            "configuration": size,
            "onBaseline": size == begun["baseline"],
            "result": "RUN_RESULT_SUCCEEDED",
            "runtimeSeconds": (300 + 12_000 / size["scaleOut"]) * rng.lognormvariate(0, 0.05),
            "startUnixMillis": int(1000 * inputs.days_ago(days_ago)),
        }
        home.call("TuneService/FinishRun", finished)


def time_tuning(home: Home, rng: random.Random, jobs: int, nights: int) -> None:
    """Time the last of some nights of tuned runs, and the questions after it."""
    with home.daemon():
        for night in range(nights - 1, 0, -1):
            tuned_night(home, rng, jobs, night * min(1, inputs.HISTORY_DAYS / nights))
        home.settle()
        label = "API `BeginRun` and `FinishRun` of each job"
        home.measure(label, lambda: tuned_night(home, rng, jobs, 0), writes=True)
        home.ask("tune status", "tune status --job job-0", "analyze", "recommend --job job-0")
        home.api("TuneService/ListTunings", {})
        home.pages("jobs", "job?name=job-0")


def many_tuned_jobs(home: Home, rng: random.Random, jobs: int) -> None:
    """Time jobs that have been tuned for five nights."""
    time_tuning(home, rng, jobs, nights=5)


def many_tuned_runs(home: Home, rng: random.Random, nights: int) -> None:
    """Time one job that has been tuned for long."""
    time_tuning(home, rng, 1, nights)


def time_lists_of_searches(home: Home) -> None:
    """Time the lists in a daemon that has just started, and again after one search has changed."""
    with home.daemon():
        home.time("search list", "`search list` after a start", writes=False)
        home.change("search report --job job-0 --config 5xm5.xlarge --runtime 1400")
        home.time("search list", "`search list` after a report", writes=False)
        home.ask("search status --job job-0", "search next --job job-0")
        home.api("KarasuService/ListSearches", {})
        home.pages("searches", "network", "search?name=job-0")


def many_searches(home: Home, rng: random.Random, searches: int) -> None:
    """Time searches of new jobs, with three reported runs each."""
    with home.daemon():
        for i in range(searches):
            job = f"job-{i}"
            topic = {"infrastructure": "aws-ec2", "framework": "spark", "algorithm": f"a{i % 10}"}
            settings = {
                "workload": {"job": job, "inputBytes": 2e10, **topic},
                "targetSeconds": 1800,
            }
            home.call("KarasuService/StartSearch", {"settings": settings})
            for nodes in (4, 8, 16):
                run = {
                    "job": job,
                    "configuration": {"machineType": "m5.xlarge", "scaleOut": nodes},
                    "outcome": "OUTCOME_OK",
                    "runtimeSeconds": (200 + 6000 / nodes) * rng.lognormvariate(0, 0.1),
                }
                home.call("KarasuService/ReportRun", run)
        home.run("share approve --yes")  # the algorithms are invented
        home.settle()
    time_lists_of_searches(home)


def many_searches_of_recurring_jobs(home: Home, rng: random.Random, searches: int) -> None:
    """Time searches of jobs whose input varies, so that their answers need forecasts."""
    with home.daemon():
        import_runs(home, rng, searches, 4)
        for i in range(searches):
            settings = {"workload": {"job": f"job-{i}"}, "targetSeconds": 1800}
            home.call("KarasuService/StartSearch", {"settings": settings})
        home.settle()
    time_lists_of_searches(home)


def many_machine_types(home: Home, rng: random.Random, types: int) -> None:
    """Time a job on an infrastructure with its own catalog."""
    home.use_catalog(inputs.own_machine_types(rng, types))
    rows = [f"t{i}.x{2**i},{n},{100 + 9000 / n / 2**i}" for i in (1, 2) for n in (2, 4, 8)]
    inputs.write(home.folder / "runs.csv", ["machine_type,nodes,runtime_s", *rows])
    with home.daemon("The daemon's start"):
        labels = "--infrastructure lab --framework spark --algorithm a0"
        home.time(f"import csv runs.csv --job job-0 {labels}", "`import csv`", writes=True)
        home.ask("catalog list", "recommend --job job-0", "analyze --job job-0")
        home.change("search start --job job-0 --target 30m")
        home.ask("search next --job job-0")
        home.pages("job?name=job-0", "search?name=job-0")


def long_dump(home: Home, rng: random.Random, rows: int) -> None:
    """Time a Slurm user's history with 100 runs of each job, and then new jobs."""
    home.use_catalog(inputs.PARTITIONS)
    inputs.write(home.folder / "sacct.txt", inputs.sacct_dump(rng, rows, rows // 100))
    dump = f"import csv sacct.txt {DUMP_FLAGS}"
    with home.daemon():
        home.time(f"{dump} --dry-run", "`import csv --dry-run`", writes=False)
        home.time(dump, "`import csv`", writes=True)
        home.time(dump, "The same import again", writes=True)
        home.ask("jobs", "analyze", "share preview", "recommend --job train_0 --format sbatch")
        home.ask("recommend --job train_2 --efficiency 70%")
        home.pages("jobs", "job?name=train_0", "topic?name=slurm/pytorch/resnet")
        inputs.write(
            home.folder / "md.sh",
            ["#!/bin/sh", "#SBATCH --nodes=4 --ntasks-per-node=128", "srun ./md"],
        )
        home.change(
            "search run --job md --algorithm gromacs --efficiency 70% -- sbatch md.sh",
            "run --job nightly -- sbatch md.sh",
        )


def many_nights(home: Home, rng: random.Random, nights: int) -> None:
    """Time the last of some nightly dumps, each with 300 rows of 100 jobs, and its publication."""
    home.use_catalog(inputs.PARTITIONS)
    rows_per_night = 300
    header, *rows = inputs.sacct_dump(rng, rows_per_night * nights, 100, days=nights)
    inputs.write(home.folder / "history.txt", [header, *rows[:-rows_per_night]])
    inputs.write(home.folder / "night.txt", [header, *rows[-rows_per_night:]])
    with home.daemon():
        home.run(f"import csv history.txt {DUMP_FLAGS}")
        home.run("share publish")
        home.settle()
        home.time(f"import csv night.txt {DUMP_FLAGS}", "One night's `import csv`", writes=True)
        home.change("share publish")


def wide_table(home: Home, rng: random.Random, columns: int) -> None:
    """Time a file of llama-bench with many columns."""
    inputs.write(home.folder / "llama.csv", inputs.llama_bench(rng, columns))
    with home.daemon():
        home.change("import csv llama.csv --job llama")


def time_logs(home: Home, rng: random.Random, runs: int, stages: int) -> None:
    """Time the questions about a Spark job, from its logs and from its stored runs."""
    inputs.spark_logs(rng, home.folder / "logs", runs, stages)
    with home.daemon():
        home.ask("analyze logs", "checkpoint advise logs --job etl")
        home.change("import spark logs")
        home.ask("analyze --job etl", "recommend --job etl", "checkpoint advise --job etl")
        home.pages("job?name=etl")


def many_logs(home: Home, rng: random.Random, runs: int) -> None:
    """Time a job of five stages."""
    time_logs(home, rng, runs, stages=5)


def many_stages(home: Home, rng: random.Random, stages: int) -> None:
    """Time a job with five logs."""
    time_logs(home, rng, 5, stages)


def many_training_jobs(home: Home, rng: random.Random, jobs: int) -> None:
    """Time a running training job beside finished ones, with two hours of reports each."""
    with home.daemon():
        for i in range(jobs + 1):
            has_ended = i < jobs
            name = f"old-{i}" if has_ended else "cnn"
            reports = inputs.training_reports(rng, name, 120, has_ended)
            inputs.write(home.folder / "reports.jsonl", reports)
            home.run("elastic report reports.jsonl")
        home.settle()
    with home.daemon("The daemon's start"):
        program = "--infrastructure aws-ec2 --framework tensorflow --algorithm cnn --mode async"
        plan = f"elastic plan {program} --batch 64 --machine-type t2.2xlarge"
        home.time(plan, "`elastic plan`", writes=False)
        report = "elastic report --job cnn --step 900000 --speed 42 --workers 8 --servers 1"
        home.time(report, "`elastic report`", writes=True)
        home.ask("elastic status", "elastic explain cnn")
        home.api("KarasuService/ListElasticJobs", {})
        home.pages("training", "training-job?name=cnn")
        home.change("elastic finish cnn")


def many_peers(home: Home, rng: random.Random, peers: int) -> None:
    """Time a program of which each other organisation has published two jobs, in a file."""
    for i in range(peers):
        peer = Home(home.program, home.folder / f"org{i}")
        inputs.write(peer.folder / "runs.csv", inputs.spark_runs(rng, 2, 10, programs=1))
        with peer.daemon(settled=False):
            for words in ("import csv runs.csv", "share publish", f"records export ../{i}.karasu"):
                peer.run(words)
    with home.daemon():
        import_runs(home, rng, 10, 10, programs=1)
        for i in range(1, peers):
            home.run(f"records import {i}.karasu")
        home.settle()
        home.change("records import 0.karasu")
        home.time(f"recommend --input 20GB {LABELS}", "`recommend` for a new job", writes=False)
        ask_about_one_job(home)
        home.time(f"search start --job new --input 20GB {LABELS}", "`search start`", writes=True)
        home.ask("search next --job new", "analyze", "topics", "records list", "peers")
        home.pages("programs", TOPIC_PAGE, "network", "job?name=job-0", "search?name=new")


@dataclass(frozen=True)
class Kind:
    """A kind of home, with what it has many of, and how many a usual one has."""

    noun: str
    usual: int
    time: Callable[[Home, random.Random, int], None]


KINDS = {
    "jobs": Kind("Jobs", 200, many_jobs),
    "runs": Kind("Runs of one job", 2000, many_runs),
    "versions": Kind("Versions of one job", 10, many_versions),
    "tuned-jobs": Kind("Tuned jobs", 20, many_tuned_jobs),
    "tuned-runs": Kind("Tuned runs of one job", 100, many_tuned_runs),
    "searches": Kind("Searches", 20, many_searches),
    "recurring": Kind("Searches of recurring jobs", 6, many_searches_of_recurring_jobs),
    "catalog": Kind("Own machine types", 180, many_machine_types),
    "dump": Kind("Rows of sacct", 10_000, long_dump),
    "nights": Kind("Nightly dumps", 36, many_nights),
    "columns": Kind("Columns of llama-bench", 1600, wide_table),
    "logs": Kind("Spark logs", 30, many_logs),
    "stages": Kind("Stages of a Spark job", 20, many_stages),
    "training": Kind("Finished training jobs", 20, many_training_jobs),
    "peers": Kind("Other organisations", 6, many_peers),
}
