# This needs Airflow.
skip export AIRFLOW__KARASU__TUNE
