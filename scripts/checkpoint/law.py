"""Check on a real Spark that frame(df) behaves as df.cache(), and with coalesce=True as df itself.

    spark-submit law.py first|retry [--plans N] [--seed N] [--scala]

Each job runs without and with frame() in the first application, and again in the retry. Run
both in one empty folder. TestLawOnSpark in node/checkpoint does so, also for the Scala class.
Run it in both languages before adding a version of Spark to the supported ones.

With KARASU_SPARK_LAW='--plans 200 --seed 1000', all plans give equal results and are reused on
Spark 4.3.0. The examples also pass on 3.5.8, 4.0.5, 4.1.4 and 4.2.1 in Python, and on 4.0.5 and
4.3.0 in Scala. The form with coalesce=True is tested only on 4.3.0.
"""

import argparse
import json
import random
import tempfile
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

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


def plan(spark: SparkSession, draw: random.Random, ordinary: bool) -> DataFrame:
    """Draw a table and some operations on it."""
    df = source(spark, draw)
    for _ in range(draw.randint(1, 3)):
        df = extend(df, draw, ordinary)
    return df


def generated(seed: int, ordinary: bool, spark: SparkSession, keep: Keep) -> object:
    """Draw a plan and a later operation."""
    draw = random.Random(seed)
    df = plan(spark, draw, ordinary)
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


def footprint(df: DataFrame) -> object:
    """Return the layout of a frame, and how many RDDs the executors keep after reading it."""
    return layout(df), df.sparkSession.sparkContext._jsc.getPersistentRDDs().size()


def generated_uncached(seed: int, ordinary: bool, spark: SparkSession, keep: Keep) -> object:
    """Draw a plan of a job that caches nothing."""
    return footprint(keep(plan(spark, random.Random(seed), ordinary)))


def small_aggregate(spark: SparkSession, keep: Keep) -> object:
    """Write an aggregate, whose 200 partitions Spark merges into one."""
    kept = keep(spark.range(0, 5000, 1, 2).groupBy(f.expr("id % 900 shop")).count())
    with tempfile.TemporaryDirectory() as folder:
        kept.write.parquet(folder, "overwrite")
        return len(list(Path(folder).glob("part-*"))), footprint(kept)


def stated_partitions(spark: SparkSession, keep: Keep) -> object:
    """Ask for a number of partitions, which Spark must not merge."""
    return footprint(keep(spark.range(20).repartition(3, "id")))


def released_source(spark: SparkSession, keep: Keep) -> object:
    """Unpersist a source, after which Spark plans its unfilled dependants again."""
    rows = spark.range(9).cache()
    kept = keep(rows.groupBy(f.expr("id % 3 k")).count())
    kept.collect()
    rows.unpersist()
    return footprint(kept)


def own_cache(spark: SparkSession, keep: Keep) -> object:
    """Keep a frame that the job has cached itself."""
    return footprint(keep(spark.range(4).cache()))


class Law(NamedTuple):
    """One form of frame(), the code that it replaces, and the jobs that compare the two."""

    coalesce: bool
    replaced: Keep
    generate: Callable[[int, bool, SparkSession, Keep], object]
    reused: list[Job]


LIKE_CACHE = Law(
    False,
    lambda df: df.cache(),
    generated,
    [top_rows, column_identity, unusual_values, split_files, loop],
)
LIKE_NO_CACHE = Law(
    True,
    lambda df: df,
    generated_uncached,
    [small_aggregate, stated_partitions, released_source, own_cache],
)
NEVER_REUSED: list[Job] = [interval, observed]


def with_checkpoints(spark: SparkSession, folder: Path, scala: bool, coalesce: bool) -> Keep:
    """Return frame() of a new attempt."""
    names = (f"step-{i}" for i in range(100))
    if scala:
        compiled = spark._jvm.Checkpoints(spark._jsparkSession, str(folder))
        return lambda df: DataFrame(compiled.frame(next(names), df._jdf, coalesce), spark)
    checkpoints = Checkpoints(spark, str(folder))
    return lambda df: checkpoints.frame(next(names), df, coalesce)


def check(spark: SparkSession, retry: bool, seeds: range, scala: bool = False) -> None:
    """Check both laws in one of the two attempts."""
    spark.conf.set("spark.karasu.runKey", "law")
    spark.conf.set("spark.karasu.trustRunKey", False)
    # A sort draws its boundaries from a random sample, unless that has all rows.
    spark.conf.set("spark.sql.execution.rangeExchange.sampleSizePerPartition", 10_000)
    check_law(LIKE_NO_CACHE, spark, retry, seeds, scala)
    spark.conf.set("spark.sql.shuffle.partitions", 2)  # each cache() would run 200 tasks
    check_law(LIKE_CACHE, spark, retry, seeds, scala)
    spark.conf.unset("spark.sql.shuffle.partitions")


def check_law(law: Law, spark: SparkSession, retry: bool, seeds: range, scala: bool) -> None:
    """Run the examples and the generated jobs of one law."""
    jobs = {job.__name__: job for job in law.reused + NEVER_REUSED}
    for seed in seeds:
        ordinary = seed % 2 == 0
        kind = "ordinary" if ordinary else "other"
        jobs[f"{kind}-{seed}"] = partial(law.generate, seed, ordinary)

    def settings() -> list[str]:
        return sorted(spark._jsparkSession.conf().getAll().mkString("\0").split("\0"))

    def run(job: Job, keep: Keep) -> str:
        before = settings()
        result = repr(job(spark, keep))
        spark.catalog.clearCache()
        assert settings() == before
        return result

    root = Path("coalesced" if law.coalesce else "cached").absolute()
    results = root.with_suffix(".json")
    if not Path("pairs.csv").exists():
        Path("pairs.csv").write_text("".join(f"{i % 4},{i * 3}\n" for i in range(9)))
    if not retry:
        results.write_text(json.dumps({name: run(job, law.replaced) for name, job in jobs.items()}))
    wanted = json.loads(results.read_text())
    wrong, reused = [], set()
    for name, job in jobs.items():
        folder = root / name
        markers = set(folder.rglob("_KARASU-*"))
        got = run(job, with_checkpoints(spark, folder, scala, law.coalesce))
        if got != wanted[name]:
            wrong.append(f"{root.name} {name}: got {got}, want {wanted[name]}")
        if markers and markers == set(folder.rglob("_KARASU-*")):
            reused.add(name)
    assert not wrong, "\n".join(wrong)
    if retry:
        others = sorted(jobs.keys() - reused)
        print(f"law: {len(reused)} of {len(jobs)} {root.name} jobs reused, but not", *others)
        assert reused.issuperset(job.__name__ for job in law.reused)
        assert reused.isdisjoint(job.__name__ for job in NEVER_REUSED)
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
