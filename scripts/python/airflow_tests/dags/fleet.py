"""Every supported operator, as a user would write it. Each asks for 8 workers."""

from datetime import timedelta
from typing import Any

from airflow.exceptions import AirflowSkipException
from airflow.providers.amazon.aws.operators import emr
from airflow.providers.amazon.aws.operators.glue import GlueJobOperator
from airflow.providers.amazon.aws.sensors.emr import EmrJobFlowSensor
from airflow.providers.apache.spark.operators.spark_submit import SparkSubmitOperator
from airflow.providers.cncf.kubernetes.operators.spark_kubernetes import SparkKubernetesOperator
from airflow.providers.databricks.operators.databricks import DatabricksSubmitRunOperator
from airflow.providers.google.cloud.operators import dataproc

try:
    from airflow.providers.amazon.aws.utils.waiter import WaitPolicy
    from airflow.sdk import DAG, task
except ImportError:  # Airflow 2.10, with Amazon's provider 8
    from airflow import DAG
    from airflow.decorators import task

    WaitPolicy = None

NAME = "{{ dag.dag_id }}.{{ task.task_id }}"
ROLE = "arn:aws:iam::123456789012:role/spark"
GOOGLE = {"project_id": "acme", "region": "global"}
WORKERS = {"worker_config": {"num_instances": 8, "machine_type_uri": "n2-standard-4"}}
PYSPARK = {"main_python_file_uri": "gs://jobs/a.py"}
SUBMIT = {"name": NAME, "num_executors": 8, "executor_cores": 4, "executor_memory": "14g"}
STATIC = {
    "spark.app.name": NAME,
    "spark.dynamicAllocation.enabled": "false",
    "spark.executor.instances": "{{ 2 * 4 }}",
    "spark.executor.memory": "14g",
}
APPLICATION = f"""
apiVersion: sparkoperator.k8s.io/v1beta2
kind: SparkApplication
metadata: {{name: orders}}
spec:
  type: Scala
  sparkVersion: 4.0.0
  mainApplicationFile: {NAME}
  driver: {{cores: 1, labels: {{team: sales}}}}
  executor: {{instances: 8, cores: 4, memory: 14g}}
"""


def _steps(name: str) -> list[Any]:
    return [{"Name": name, "ActionOnFailure": "CONTINUE", "HadoopJarStep": {"Jar": "a.jar"}}]


def _emr(task_id: str, steps: list[Any], **options: Any) -> Any:
    groups = [
        {"InstanceRole": role, "InstanceType": "m5.xlarge", "InstanceCount": count}
        for role, count in (("MASTER", 1), ("CORE", 2), ("TASK", 6))
    ]
    request = {
        "Name": NAME,
        "Steps": steps,
        "Instances": {"InstanceGroups": groups, "KeepJobFlowAliveWhenNoSteps": not steps},
    }
    return emr.EmrCreateJobFlowOperator(task_id=task_id, job_flow_overrides=request, **options)


def _emr_cluster(name: str, step: str = "good", rule: str = "all_done", **options: Any) -> None:
    flow = {"job_flow_id": _emr(name, []).output}
    add = emr.EmrAddStepsOperator(task_id=f"{name}_add", steps=_steps(step), **flow, **options)
    add >> emr.EmrTerminateJobFlowOperator(task_id=f"{name}_end", trigger_rule=rule, **flow)


def _databricks(task_id: str, **options: Any) -> None:
    cluster = {"spark_version": "15.4.x-scala2.12", "node_type_id": "m5d.xlarge", "num_workers": 8}
    work = {"task_key": "a", "new_cluster": cluster, "notebook_task": {"notebook_path": "/a"}}
    DatabricksSubmitRunOperator(task_id=task_id, run_name=NAME, tasks=[work], **options)


def _serverless(task_id: str, **options: Any) -> None:
    parameters = " ".join(f"--conf {key}={value}" for key, value in STATIC.items())
    emr.EmrServerlessStartJobOperator(
        task_id=task_id,
        name=NAME,
        application_id="{{ var.value[task.task_id] }}",
        execution_role_arn=ROLE,
        job_driver={"sparkSubmit": {"entryPoint": "a.py", "sparkSubmitParameters": parameters}},
        **options,
    )


def _platforms() -> None:
    SparkSubmitOperator(task_id="submit", execution_timeout=timedelta(seconds=1000), **SUBMIT)
    SparkKubernetesOperator(
        task_id="kubernetes",
        application_file=APPLICATION,
        get_logs=False,
        reattach_on_restart=False,
    )
    if WaitPolicy:
        _emr("emr", _steps("good"), wait_policy=WaitPolicy.WAIT_FOR_STEPS_COMPLETION, retries=1)
    _emr_cluster("emr_cluster")
    _serverless("serverless")
    GlueJobOperator(task_id="glue", job_name="a", script_args={"--name": NAME}, job_poll_interval=0)
    _databricks("databricks")
    batch = {"pyspark_batch": PYSPARK, "runtime_config": {"properties": STATIC}}
    dataproc.DataprocCreateBatchOperator(task_id="batch", batch=batch, **GOOGLE)
    template = {
        "placement": {"managed_cluster": {"cluster_name": NAME, "config": WORKERS}},
        "jobs": [{"step_id": "a", "pyspark_job": PYSPARK}],
        "dag_timeout": timedelta(hours=1),
    }
    dataproc.DataprocInstantiateInlineWorkflowTemplateOperator(
        task_id="workflow", template=template, **GOOGLE
    )
    named = {"cluster_name": "{{ dag.dag_id }}.dataproc", **GOOGLE}
    (
        dataproc.DataprocCreateClusterOperator(task_id="dataproc", cluster_config=WORKERS, **named)
        >> dataproc.DataprocSubmitJobOperator(task_id="job", job={"pyspark_job": PYSPARK}, **GOOGLE)
        >> dataproc.DataprocDeleteClusterOperator(task_id="end", trigger_rule="all_done", **named)
    )


def _skip(context: Any) -> None:
    raise AirflowSkipException


with DAG("observed", schedule=None, default_args={"retry_delay": 0}):
    _platforms()

with DAG("tuned", schedule=None, default_args={"retry_delay": 0}, tags=["karasu:tune-clusters"]):
    _platforms()

with DAG("cases", schedule=None, default_args={"retry_delay": 0}, tags=["karasu:tune-clusters"]):
    SparkSubmitOperator(task_id="retried", application="needs-8", retries=1, **SUBMIT)
    SparkSubmitOperator(task_id="skipped", pre_execute=_skip, **SUBMIT)
    SparkSubmitOperator.partial(task_id="mapped", **SUBMIT).expand(application=["a"])
    files = task(task_id="files")(lambda: ["a"])()
    SparkSubmitOperator.partial(task_id="dynamic", **SUBMIT).expand(application=files)
    _databricks("deferred", deferrable=True)
    _databricks("detached", wait_for_termination=False)
    _serverless("stopped", deferrable=True)
    _emr_cluster("failed_step", step="bad")
    GlueJobOperator(task_id="glue", job_name="a", script_args={"--name": NAME}, job_poll_interval=0)
    _emr_cluster("failed_task", pre_execute=lambda _: 1 / 0)
    _emr_cluster("hidden", rule="all_success")
    EmrJobFlowSensor(task_id="wait", job_flow_id=_emr("sensed", _steps("good")).output)

with DAG("pattern", schedule=None):
    SparkSubmitOperator(task_id="submit", execution_timeout=timedelta(hours=1), **SUBMIT)
