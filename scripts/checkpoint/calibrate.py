"""Measure the size and speed of Parquet checkpoints relative to a shuffle of the same rows.

Usage: python calibrate.py TABLE.parquet...

The advice uses the medians over the TPC-H tables orders, partsupp and lineitem (scale factor 0.3,
from tpchgen-cli), each with and without its strings. Parquet takes 0.57 of the shuffle's size
(0.37 to 0.70), and a core writes and reads back 11 MB per second (8 to 83).
"""

import sys
import tempfile
from pathlib import Path

from job import session
from measure import latest_log, task_metrics
from pyspark.sql import DataFrame


def consume(df: DataFrame, root: Path) -> tuple[float, int]:
    """Compute a DataFrame, and return the application's task CPU seconds and shuffle bytes."""
    df.write.format("noop").mode("overwrite").save()
    df.sparkSession.sparkContext._jsc.sc().listenerBus().waitUntilEmpty()
    tasks = task_metrics(latest_log(root))
    shuffled = sum(t["Shuffle Write Metrics"]["Shuffle Bytes Written"] for t in tasks)
    return sum(t["Executor CPU Time"] for t in tasks) / 1e9, shuffled


def compare(label: str, df: DataFrame, root: Path) -> None:
    """Print the size ratio, and the bytes written and read back per additional CPU second."""
    spark, df = df.sparkSession, df.repartition(2, df.columns[0])
    start, shuffled_before = consume(spark.range(0), root)
    middle, shuffled = consume(df, root)
    df.write.mode("overwrite").parquet(str(root / "checkpoint"))
    end, _ = consume(spark.read.parquet(str(root / "checkpoint")), root)
    size = sum(part.stat().st_size for part in root.glob("checkpoint/part-*"))
    speed = size / 1e6 / (end - middle - (middle - start))
    print(f"{label}: {size / (shuffled - shuffled_before):.2f} of the shuffle, {speed:.1f} MB/s")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder, session("calibrate", Path(folder)) as started:
        compare("warm-up", started.read.parquet(sys.argv[1]), Path(folder))
        for path in sys.argv[1:]:
            table = started.read.parquet(path)
            numbers = [name for name, kind in table.dtypes if kind != "string"]
            compare(path, table, Path(folder))
            compare(f"{path} without strings", table.select(numbers), Path(folder))
