"""Compare the CPU time of a checkpoint's fingerprint with that of a plain write.

Each round wraps a column in one more when(). Needs Linux, Java 25, PySpark and Karasu's package.
"""

import os
import statistics
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

from job import session
from pyspark.sql import SparkSession
from pyspark.sql import functions as f

from karasu.checkpoint import _Cache, _Fingerprint


def cpu_seconds(spark: SparkSession, work: Callable[[], object]) -> float:
    """Return the median CPU time of Python and the JVM together, over five calls."""
    stat = Path(f"/proc/{spark.sparkContext._gateway.proc.pid}/stat")

    def now() -> float:
        user, system = stat.read_text().split(")")[-1].split()[11:13]
        return time.process_time() + (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")

    samples = []
    for _ in range(5):
        start = now()
        work()
        time.sleep(1.5)  # Py4J releases its references in the background
        samples.append(now() - start)
    return statistics.median(samples)


def main() -> None:
    """Print both times for growing plans."""
    os.environ["SPARK_LOCAL_IP"] = "127.0.0.1"
    with tempfile.TemporaryDirectory() as root, session("fingerprint", Path(root)) as spark:
        for rounds in 10, 20, 40:
            df = spark.range(4, numPartitions=1).selectExpr("id", "id * 10 amount")
            for i in range(rounds):
                df = df.withColumn("amount", f.when(df.id == i, i * 7).otherwise(df.amount))
            fingerprint = partial(_Fingerprint, _Cache(spark), df, ())
            if failure := fingerprint().failure:
                raise SystemExit(failure)
            write = cpu_seconds(spark, partial(df.write.parquet, root + "/out", "overwrite"))
            hashed = cpu_seconds(spark, fingerprint)
            print(f"{rounds} rounds: fingerprint {hashed:.2f} s, write {write:.2f} s", flush=True)


if __name__ == "__main__":
    main()
