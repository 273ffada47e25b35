"""Check on a real Spark that checkpoints.frame(df) behaves as df.cache().

    spark-submit law.py first|retry [--plans N] [--seed N] [--scala]

Each job runs with cache() and with frame() in the first application, and again in the retry. Run
both in one empty folder. TestLawOnSpark in node/checkpoint does so, also for the Scala class.
"""

import argparse
import json
import random
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

from pyspark.sql import DataFrame, Observation, SparkSession, Window
from pyspark.sql import functions as f

from karasu.checkpoint import Checkpoints

Keep = Callable[[DataFrame], DataFrame]
Job = Callable[[SparkSession, Keep], object]
MIN_REUSED = 0.9


def layout(df: DataFrame) -> list[Any]:
    """Return the schema, and the rows with their partitions and positions."""
    return [df.schema.json(), df.select("*", f.monotonically_increasing_id()).collect()]


def source(spark: SparkSession, draw: random.Random) -> DataFrame:
    """Draw a table with the columns k and v."""
    kind = draw.choice(["range", "file", "inline"])
    if kind == "file":
        return spark.read.csv("pairs.csv", "k long, v long")
    if kind == "inline":
        rows = "".join(f"({draw.randrange(5)}L, {draw.randrange(40)}L), " for _ in range(6))
        return spark.sql(f"VALUES {rows} (NULL, NULL) AS t(k, v)")
    return spark.range(0, 24, 1, draw.randint(1, 3)).selectExpr("id % 5 k", "id * 7 % 40 v")


def extend(df: DataFrame, draw: random.Random, ordinary: bool) -> DataFrame:
    """Draw an operation that keeps the columns. Joins, filters and aggregates are ordinary."""
    n = draw.randint(2, 9)
    other = partial(source, df.sparkSession, draw)
    how = draw.choice(["inner", "left", "full"])
    total = draw.choice(["sum(v)", "max(v)", "count(DISTINCT v)"])
    operations: list[Callable[[], DataFrame]] = [
        lambda: df.where(f"v % {n} > 0 OR k IS NULL"),
        lambda: df.groupBy("k").agg(f.expr(f"{total} v")),
        lambda: df.join(other().toDF("k", "w"), "k", how).selectExpr("k", "v + w v"),
    ]
    if not ordinary:
        operations += [
            lambda: df.orderBy(f.desc("v"), "k"),
            lambda: df.repartition(n // 2 + 1, "k").sortWithinPartitions("v"),
            lambda: df.orderBy("v", "k").limit(n - 2),
            lambda: df.union(other()),
            lambda: df.sample(0.7, n),
            lambda: df.withColumn("v", f.sum("v").over(Window.partitionBy("k").orderBy("v"))),
            lambda: df.withColumn("v", f.when(df.k == 1, n).otherwise(df.v)),
            lambda: df.selectExpr("k", f"explode(array(v, {n})) v"),
        ]
    return draw.choice(operations)()


def generated(seed: int, ordinary: bool, spark: SparkSession, keep: Keep) -> object:
    """Draw a plan and a later operation."""
    draw = random.Random(seed)
    df = source(spark, draw)
    for _ in range(draw.randint(1, 3)):
        df = extend(df, draw, ordinary)
    kept = keep(df.alias("a"))
    later: list[Callable[[], object]] = [
        lambda: kept.head(3),
        lambda: kept.tail(2),
        lambda: kept.drop(df.v).columns,
        lambda: kept.where(df.k > 1).select("a.v").collect(),
        lambda: kept.sample(0.5, seed).collect(),
        lambda: kept.rdd.getNumPartitions(),
        lambda: sorted(map(str, kept.groupBy("k").sum("v").collect())),
        lambda: sorted(map(str, kept.join(kept.alias("b"), f.expr("a.k = b.v")).collect())),
        lambda: [kept.storageLevel, kept.unpersist().storageLevel],
    ]
    return layout(kept), draw.choice(later)()


def top_rows(spark: SparkSession, keep: Keep) -> object:
    """Sort rows so that the last partition has the largest file."""
    sales = spark.range(0, 900, 1, 3).selectExpr("id", "IF(id < 300, md5(string(id)), '') note")
    kept = keep(sales.orderBy(f.desc("id")))
    return kept.head(3), kept.select("id").sample(0.02, 1).collect()


def column_identity(spark: SparkSession, keep: Keep) -> object:
    """Refer to columns with equal names through their sources."""
    left = spark.range(3).selectExpr("id k", "id * 10 v").alias("l")
    right = spark.read.csv("pairs.csv", "k long, v long")
    kept = keep(left.join(right, left.k == right.k))
    return kept.drop(right.v).columns, kept.where(left.k == 1).select("l.v", right.v).collect()


def unusual_values(spark: SparkSession, keep: Keep) -> object:
    """Keep values and names that a plain write of Parquet alters or rejects."""
    columns = [
        "timestamp'1582-10-10 01:02:03.456789' `a b`",
        "date'1000-01-01' `sum(c),d=;`",
        "map(id, array(named_struct('e f', double('nan'), 'g', -0.0D))) m",
        "X'00ff' b",
    ]
    spark.conf.set("spark.sql.parquet.outputTimestampType", "TIMESTAMP_MILLIS")
    kept = keep(spark.range(2).selectExpr(*columns))
    spark.conf.unset("spark.sql.parquet.outputTimestampType")
    return kept.schema.json(), kept.selectExpr("to_json(struct(*))").collect()


def split_files(spark: SparkSession, keep: Keep) -> object:
    """Write several files for a partition and none for others, and read each in pieces."""
    sizes = {"spark.sql.files.maxRecordsPerFile": 2, "spark.sql.files.maxPartitionBytes": 300}
    for key, value in sizes.items():
        spark.conf.set(key, value)
    kept = keep(spark.range(0, 12, 1, 4).where("id BETWEEN 6 AND 8"))
    for key in sizes:
        spark.conf.unset(key)
    return layout(kept), kept.rdd.getNumPartitions()


def interval(spark: SparkSession, keep: Keep) -> object:
    """Keep a type that Parquet lacks."""
    kept = keep(spark.range(2).selectExpr("make_interval(0, int(id)) term"))
    return kept.selectExpr("string(term)").collect(), kept.storageLevel


def observed(spark: SparkSession, keep: Keep) -> object:
    """Keep a frame with metrics, which only computing it yields."""
    return keep(spark.range(3).observe(Observation("rows"), f.count("*"))).storageLevel


def loop(spark: SparkSession, keep: Keep) -> object:
    """Compute each frame from the previous one, which is then unpersisted."""
    df = spark.range(3)
    for _ in range(2):
        previous, df = df, keep(df.selectExpr("id * 2 id"))
        previous.unpersist()
    return layout(df)


REUSED: list[Job] = [top_rows, column_identity, unusual_values, split_files, loop]
ONLY_CACHED: list[Job] = [interval, observed]


def with_checkpoints(spark: SparkSession, folder: Path, scala: bool) -> Keep:
    """Return frame() of a new attempt."""
    names = (f"step-{i}" for i in range(100))
    if scala:
        compiled = spark._jvm.Checkpoints(spark._jsparkSession, str(folder))
        return lambda df: DataFrame(compiled.frame(next(names), df._jdf), spark)
    checkpoints = Checkpoints(spark, str(folder))
    return lambda df: checkpoints.frame(next(names), df)


def check(spark: SparkSession, retry: bool, seeds: range, scala: bool = False) -> None:
    """Run the examples and the generated jobs as one of the two attempts."""
    spark.conf.set("spark.karasu.runKey", "law")
    spark.conf.set("spark.karasu.trustRunKey", False)
    # A sort draws its boundaries from a random sample, unless that has all rows.
    spark.conf.set("spark.sql.execution.rangeExchange.sampleSizePerPartition", 10_000)
    jobs = {job.__name__: job for job in REUSED + ONLY_CACHED}
    for seed in seeds:
        ordinary = seed % 2 == 0
        jobs[f"{'ordinary' if ordinary else 'other'}-{seed}"] = partial(generated, seed, ordinary)

    def run(job: Job, keep: Keep) -> str:
        try:
            return repr(job(spark, keep))
        finally:
            spark.catalog.clearCache()

    if not retry:
        Path("pairs.csv").write_text("".join(f"{i % 4},{i * 3}\n" for i in range(9)))
        cached = {name: run(job, lambda df: df.cache()) for name, job in jobs.items()}
        Path("cached.json").write_text(json.dumps(cached))
    cached = json.loads(Path("cached.json").read_text())
    wrong, reused = [], set()
    for name, job in jobs.items():
        folder = Path("law", name).absolute()
        markers = set(folder.rglob("_KARASU-*"))
        got = run(job, with_checkpoints(spark, folder, scala))
        if got != cached[name]:
            wrong.append(f"{name}: got {got}, with cache() {cached[name]}")
        if markers and markers == set(folder.rglob("_KARASU-*")):
            reused.add(name)
    assert not wrong, "\n".join(wrong)
    if retry:
        print(f"law: {len(reused)} of {len(jobs)} reused, but not", *sorted(jobs.keys() - reused))
        assert reused.issuperset(job.__name__ for job in REUSED)
        assert reused.isdisjoint(job.__name__ for job in ONLY_CACHED)
        plain = {name for name in jobs if name.startswith("ordinary")}
        assert len(reused & plain) >= MIN_REUSED * len(plain)


def main() -> None:
    """Run one attempt."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("attempt", choices=["first", "retry"])
    parser.add_argument("--plans", type=int, default=20)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--scala", action="store_true", help="use the class on the class path")
    args = parser.parse_args()
    with SparkSession.builder.getOrCreate() as spark:
        spark.sparkContext.setLogLevel("OFF")
        check(spark, args.attempt == "retry", range(args.seed, args.seed + args.plans), args.scala)


if __name__ == "__main__":
    main()
