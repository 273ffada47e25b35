"""Tasks of any class, and tasks with timeouts or fixed IDs. Each asks for 8 workers."""

import subprocess
from datetime import timedelta
from typing import Any

from airflow.providers.amazon.aws.operators import emr
from airflow.providers.apache.spark.operators.spark_submit import SparkSubmitOperator
from airflow.providers.cncf.kubernetes.operators.pod import KubernetesPodOperator
from airflow.providers.google.cloud.operators.dataproc import DataprocCreateBatchOperator

try:
    from airflow.providers.standard.operators.bash import BashOperator
    from airflow.providers.standard.operators.python import PythonOperator
    from airflow.sdk import DAG, BaseOperator
except ImportError:  # Airflow 2.10
    from airflow import DAG
    from airflow.models import BaseOperator
    from airflow.operators.bash import BashOperator
    from airflow.operators.python import PythonOperator

NAME = "{{ dag.dag_id }}.{{ task.task_id }}"
NODES = "{{ macros.karasu.nodes(8) }}"
SIZE = {"num_executors": 8, "executor_cores": 4, "executor_memory": "14g"}
COMMAND = f"spark-submit --name {NAME} --num-executors {NODES}"


class HouseOperator(BaseOperator):
    """An operator that Karasu has never heard of."""

    template_fields = ("command",)

    def __init__(self, command: str, **options: Any) -> None:
        super().__init__(**options)
        self.command = command

    def execute(self, context: Any) -> None:
        """Run the command."""
        subprocess.run(self.command.split(), check=True)


def _call_operator(executors: str, **context: Any) -> None:
    size = {**SIZE, "num_executors": int(executors)}
    SparkSubmitOperator(task_id="inner", name="macro.python", **size).execute(context)


with DAG("macro", schedule=None, default_args={"retry_delay": 0, "retries": 1}):
    HouseOperator(task_id="house", command=COMMAND)
    HouseOperator(task_id="retried", command=f"{COMMAND} needs-8")
    PythonOperator(task_id="python", python_callable=_call_operator, op_args=[NODES])
    KubernetesPodOperator(
        task_id="pod",
        namespace="default",
        image="spark",
        arguments=[COMMAND],
        base_container_name="spark-kubernetes-driver",
        get_logs=False,
    )

with DAG("named", schedule=None):
    BashOperator(task_id="bash", bash_command="exit 3")
    BashOperator(task_id="unnamed", bash_command="true")
    types = {"MasterInstanceType": "m5.xlarge", "SlaveInstanceType": "m5.xlarge"}
    request = {"Name": NAME, "Instances": {"InstanceCount": 9, **types}}
    create = emr.EmrCreateJobFlowOperator(task_id="cluster", job_flow_overrides=request)
    end = emr.EmrTerminateJobFlowOperator(task_id="end", job_flow_id=create.output)
    create >> BashOperator(task_id="step", bash_command="exit 1") >> end

with DAG("guarded", schedule=None, tags=["karasu:tune"]):
    for name, minutes in (("tight", 20), ("near", 29), ("generous", 720), ("target", 720)):
        timeout = timedelta(minutes=minutes)
        SparkSubmitOperator(task_id=name, name=NAME, execution_timeout=timeout, retries=1, **SIZE)
    properties = {"spark.dynamicAllocation.enabled": "false", "spark.executor.instances": "8"}
    batch = {
        "pyspark_batch": {"main_python_file_uri": "gs://jobs/a.py"},
        "runtime_config": {"properties": {**properties, "spark.executor.memory": "14g"}},
    }
    for name, batch_id in (("fixed_id", "orders"), ("fresh_id", "orders-{{ ti.try_number }}")):
        DataprocCreateBatchOperator(
            task_id=name, batch=batch, batch_id=batch_id, project_id="acme", region="global"
        )
    SparkSubmitOperator(task_id="adopts", name="nightly-orders", **SIZE)

with DAG("steps", schedule=None, tags=["karasu:tune-clusters"]):
    spark = {**request, "ReleaseLabel": "emr-7.0.0", "Applications": [{"Name": "Spark"}]}
    spark["Instances"] = {"InstanceCount": 9, **types, "KeepJobFlowAliveWhenNoSteps": True}
    create = emr.EmrCreateJobFlowOperator(task_id="cluster", job_flow_overrides=spark)
    end = emr.EmrTerminateJobFlowOperator(
        task_id="end", job_flow_id=create.output, trigger_rule="all_done"
    )
    for name, minutes in (("quick", 1), ("slow", 60)):
        timeout = timedelta(minutes=minutes)
        create >> BashOperator(task_id=name, bash_command="true", execution_timeout=timeout) >> end
