"""Measure checkpoint advice for three jobs that call cache(), on a local Spark.

Each job fails in its last stage, and `karasu checkpoint advise` reads that log. With the advised
code, it fails again and is retried, first with the same input and then with a changed one. Every
run is a new application in one warm JVM. Needs Java 25, PySpark and Karasu's Python package.

With --jobs clicks --rows 300000 on Spark 4.3.0, the retry saves 9.4 s where the advice states
9.5 s, and 2.56 MB are written where it predicts 2.15 MB. The two savings come from different
runs, so a change of load can alter their ratio by a factor of two.
"""

import argparse
import json
import os
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

from job import session
from measure import latest_log, task_metrics
from pyspark.sql import DataFrame, SparkSession, Window
from pyspark.sql import functions as f


class Edits:
    """Runs each advised snippet at the place that its description names."""

    def __init__(self, spark: SparkSession, code: dict[str, Any]) -> None:
        self.steps = code.get("steps", [])
        self.unused = {step["how"] for step in self.steps}
        self.scope: dict[str, Any] = {"spark": spark}
        spark.conf.set("spark.karasu.runKey", "run")
        spark.conf.set("spark.karasu.trustRunKey", "trustRunKey" in code.get("short_setup", ""))
        exec(code.get("short_setup", ""), self.scope)

    def apply(self, action: str, place: str, **variables: object) -> bool:
        """Run the snippet for a place, and return whether there is one."""
        self.scope.update(variables)
        for step in self.steps:
            if step["action"] == action and place in step["how"]:
                exec(step["snippet"], self.scope)
                self.unused.discard(step["how"])
                return True
        return False

    def cache(self, df: DataFrame, iteration: int = 0) -> DataFrame:
        """Stand in for df.cache()."""
        self.apply("persist", f"columns {', '.join(df.columns)}.", df=df, iteration=iteration)
        return df.cache() if self.scope["df"] is df else self.scope["df"]

    def join_input(self, df: DataFrame) -> DataFrame:
        """Mark a DataFrame that a join shuffles."""
        self.apply("persist", f"Keep the columns {', '.join(df.columns)}", df=df)
        return self.scope["df"]

    def write(self, df: DataFrame, path: str) -> None:
        """Stand in for a write of Parquet."""
        writer = df.write.mode("overwrite")
        if not self.apply("skip", path, df=df, write_output=lambda: writer.parquet(path)):
            writer.parquet(path)


def clicks(spark: SparkSession, edits: Edits) -> DataFrame:
    """Cut clicks into sessions, which are cached, counted, written and ranked."""
    spark.conf.set("spark.sql.autoBroadcastJoinThreshold", "10m")
    latest = Window.partitionBy("event").orderBy(f.desc("ts"), "user", "cents")
    clean = spark.read.parquet("clicks").withColumn("n", f.row_number().over(latest)).where("n = 1")
    by_user = Window.partitionBy("user").orderBy("ts", "event")
    pause = f.col("ts") - f.lag("ts", 1, -(10**6)).over(by_user)
    marked = clean.withColumn("new", (pause > 43200).cast("int"))
    groups = marked.withColumn("session", f.sum("new").over(by_user)).groupBy("user", "session")
    sums = groups.agg(*map(f.expr, ["min(ts) start", "count(*) clicks", "sum(cents) cents"]))
    sessions = edits.cache(sums.join(spark.read.parquet("users"), "user"))
    sessions.count()
    edits.write(sessions, "out/sessions")
    daily = sessions.groupBy("country", f.expr("start div 86400 day")).agg(f.expr("sum(cents) n"))
    return daily.withColumn("score", f.rank().over(Window.partitionBy("day").orderBy(f.desc("n"))))


def loop(spark: SparkSession, edits: Edits) -> DataFrame:
    """Propagate scores along links, with a cache and a count in each iteration."""
    links = spark.read.parquet("clicks").selectExpr("user", "event % 40000 target")
    links = edits.join_input(links)
    scores = spark.read.parquet("users").selectExpr("user", "country score")
    for iteration in range(1, 4):
        shares = links.join(scores, "user").groupBy(f.col("target").alias("user"))
        scores = edits.cache(shares.agg(f.expr("sum(score) score")), iteration)
        scores.count()
    return scores


def branches(spark: SparkSession, edits: Edits) -> DataFrame:
    """Join two cached aggregations, without adaptive execution."""
    spark.conf.set("spark.sql.adaptive.enabled", "false")
    by_user = spark.read.parquet("clicks").groupBy("user")
    pages = edits.cache(by_user.agg(f.expr("count(DISTINCT page) pages")))
    hours = edits.cache(by_user.agg(f.expr("count(DISTINCT ts div 3600) hours")))
    for frame in pages, hours:
        frame.count()
    edits.write(pages.where("pages > 40"), "out/pages")
    edits.write(hours.where("hours > 40"), "out/hours")
    return pages.join(hours, "user").selectExpr("user", "pages * hours score")


Job = Callable[[SparkSession, Edits], DataFrame]
JOBS: dict[str, Job] = {"clicks": clicks, "loop": loop, "branches": branches}


class Run(NamedTuple):
    """The result of an application, and its times without start-up."""

    rows: list[str]
    seconds: float
    task_seconds: float


def run(job: Job, code: dict[str, Any], fail: bool = False) -> Run:
    """Run a job with some advice, in the current folder."""
    with session(job.__name__, Path.cwd()) as spark:
        spark.sparkContext.setLogLevel("OFF")
        start = time.monotonic()
        edits = Edits(spark, code)
        result = job(spark, edits)
        if edits.unused:
            sys.exit(f"{job.__name__} marks no place for: {edits.unused}")
        if fail:
            result = result.withColumn("check", f.assert_true(f.col("score") < 0).cast("int"))
        try:
            result.write.mode("overwrite").csv("result")
        except Exception as error:
            if not fail or "USER_RAISED_EXCEPTION" not in str(error):
                raise
        seconds = time.monotonic() - start
    text = "".join(part.read_text() for part in Path("result").glob("part-*"))
    task_seconds = sum(t["Executor Run Time"] for t in task_metrics(latest_log(Path()))) / 1e3
    return Run(sorted(text.splitlines()), seconds, task_seconds)


def generate(rows: int) -> None:
    """Write tables with uniformly random values."""
    ranges = {"event": 5 * rows, "user": 40000, "page": 500, "ts": 7 * 86400, "cents": 900}
    columns = [f"pmod(xxhash64(id, '{name}'), {n}) {name}" for name, n in ranges.items()]
    with session("generate", Path.cwd()) as spark:
        spark.range(rows).selectExpr(*columns).write.parquet("clicks", "overwrite")
        users = spark.range(40000).selectExpr("id user", "id % 30 country")
        users.write.parquet("users", "overwrite")


def measure(job: Job, karasu: str, rows: int) -> None:
    """Print the figures of one job."""
    generate(rows // 100)
    of_changed_input = run(job, {})  # this also warms the JVM
    generate(rows)
    run(job, {}, fail=True)
    command = [karasu, "checkpoint", "advise", str(latest_log(Path())), "--json"]
    store = Path.cwd() / "store" / job.__name__
    advice = json.loads(subprocess.check_output([*command, f"--checkpoint-dir={store}"]))
    code, worth = advice["code"], advice["worth"]
    print(f"{job.__name__}: {advice['verdict']}", *(s["how"] for s in code["steps"]), sep="\n  ")
    run(job, code, fail=True)
    written = sum(part.stat().st_size for part in store.rglob("part-*"))
    retry, plain = run(job, code), run(job, {})
    generate(rows // 100)
    if not plain.rows or retry.rows != plain.rows or run(job, code).rows != of_changed_input.rows:
        sys.exit(f"the results of {job.__name__} differ or are empty")
    stated = worth["lost_without_seconds"] - worth["lost_seconds"]
    print(f"  task time: {plain.task_seconds:.1f} s, in the retry {retry.task_seconds:.1f} s")
    print(f"  saved {plain.seconds - retry.seconds:.1f} s, stated {stated:.1f} s")
    print(f"  wrote {written / 1e6:.2f} MB, stated {worth['durable_bytes'] / 1e6:.2f}", flush=True)


def main() -> None:
    """Measure the jobs in a new folder."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("out", type=Path, help="new folder for data and logs")
    parser.add_argument("--karasu", default="bin/karasu", type=os.path.abspath)
    parser.add_argument("--rows", type=int, default=1_500_000)
    parser.add_argument("--jobs", nargs="+", choices=JOBS, default=list(JOBS))
    args = parser.parse_args()
    if args.out.exists() or args.rows < 1000:
        parser.error("needs a new folder and 1000 or more rows")
    args.out.mkdir(parents=True)
    os.chdir(args.out)
    os.environ["SPARK_LOCAL_IP"] = "127.0.0.1"
    for name in args.jobs:
        measure(JOBS[name], args.karasu, args.rows)


if __name__ == "__main__":
    main()
