"""Tasks whose state does not follow from whether their operator raised an exception."""

import sys
from typing import Any

try:
    from airflow.providers.standard.operators import python
    from airflow.providers.standard.operators.trigger_dagrun import TriggerDagRunOperator
    from airflow.sdk import DAG
    from airflow.sdk.exceptions import AirflowSkipException

    AIRFLOW_3 = True
except ImportError:  # Airflow 2.10
    from airflow import DAG
    from airflow.exceptions import AirflowSkipException
    from airflow.operators import python
    from airflow.operators.trigger_dagrun import TriggerDagRunOperator

    AIRFLOW_3 = False


def _task(name: str, function: Any = lambda: None, **options: Any) -> Any:
    return python.PythonOperator(task_id=name, python_callable=function, **options)


def _skip(*_: Any) -> None:
    raise AirflowSkipException


def _fail(*_: Any) -> None:
    raise ValueError


def _remember(context: Any) -> None:
    context["ti"].xcom_push(key="called_back", value=True)


with DAG("signals", schedule=None, default_args={"retry_delay": 0}):
    branch = python.BranchPythonOperator(task_id="branch", python_callable=lambda: "chosen")
    branch >> [_task("chosen", on_success_callback=_remember), _task("other")]
    circuit = python.ShortCircuitOperator(task_id="circuit", python_callable=lambda: False)
    circuit >> _task("cut_off")
    _task("skips", lambda: _skip())
    _task("exits", lambda: sys.exit(0))
    TriggerDagRunOperator(task_id="trigger", trigger_dag_id="triggered")
    TriggerDagRunOperator(task_id="trigger_missing", trigger_dag_id="missing")
    if AIRFLOW_3:
        _task("fails_later", post_execute=_fail, retries=1)
        _task("skips_later", post_execute=_skip)
        _task("bad_xcom", lambda: object())

with DAG("triggered", schedule=None):
    _task("only")
