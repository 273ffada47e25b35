"""Records a job whose tasks undercount their input, because of vectored reads in Spark 4.

    venv=$(scripts/python/environment scripts/checkpoint/requirements.txt)    # needs Java 25
    $venv/bin/python scripts/sparklogs/vectored.py store/ingest/spark/testdata/vectored.gz

It prints the size of the input files, which TestInputOfARealVectoredRead expects.
"""

import argparse
import gzip
import os
import sys
import tempfile
from pathlib import Path

from pyspark.ml.clustering import KMeans
from pyspark.ml.feature import VectorAssembler
from pyspark.sql import SparkSession
from sizing import scrub

SETTINGS = {
    "spark.master": "local[2]",
    "spark.app.name": "vectored",
    "spark.driver.host": "localhost",
    "spark.ui.enabled": "false",
    "spark.driver.extraJavaOptions": "-XX:TieredStopAtLevel=1",
    "spark.eventLog.compress": "false",
    "spark.eventLog.rolling.enabled": "false",
}


def write_points(folder: Path) -> None:
    """Writes the input as 8 Parquet files."""
    with SparkSession.builder.config(map=SETTINGS).getOrCreate() as spark:
        rows = spark.range(100_000, numPartitions=8)
        rows.selectExpr("rand(1) AS x", "rand(2) AS y").write.parquet(str(folder))


def fit(points: Path, logs: Path) -> None:
    """Fits k-means, which scans the input twice."""
    logged = SETTINGS | {"spark.eventLog.enabled": "true", "spark.eventLog.dir": logs.as_uri()}
    with SparkSession.builder.config(map=logged).getOrCreate() as spark:
        assembler = VectorAssembler(inputCols=["x", "y"], outputCol="features")
        KMeans(k=3, maxIter=2, seed=1).fit(assembler.transform(spark.read.parquet(str(points))))


def main() -> None:
    """Runs the job and writes its scrubbed log."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("out", type=Path)
    out = parser.parse_args().out.resolve()
    os.environ.update(SPARK_LOCAL_IP="127.0.0.1", PYSPARK_PYTHON=sys.executable)
    with tempfile.TemporaryDirectory() as temporary:
        work = Path(temporary).resolve()
        os.chdir(work)  # The log names Spark's working directory.
        points, logs = work / "points", work / "logs"
        logs.mkdir()
        write_points(points)
        fit(points, logs)
        (log,) = logs.glob("local-*")
        out.write_bytes(gzip.compress(scrub(log.read_text(), work).encode(), mtime=0))
        print(sum(file.stat().st_size for file in points.glob("*.parquet")), "bytes of input")


if __name__ == "__main__":
    main()
