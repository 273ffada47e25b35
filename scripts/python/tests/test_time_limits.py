"""The time limits that the Airflow policy reads from a task. These tests need no Airflow."""

import sys
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path
from types import ModuleType, SimpleNamespace
from typing import Any
from unittest import mock

import pytest

import karasu

HOUR = 3600
BATCH = "DataprocCreateBatchOperator"
EMR = "EmrServerlessStartJobOperator"
GLUE = "GlueJobOperator"


@pytest.fixture(scope="module")
def adapters() -> Iterator[Any]:
    """Import the adapters without their package's entry point, which imports Airflow."""
    package = ModuleType("karasu._airflow")
    package.__path__ = [str(Path(karasu.__file__).parent / "_airflow")]
    with mock.patch.dict(sys.modules, {package.__name__: package}):
        yield import_module("karasu._airflow.operators").ADAPTERS


@pytest.mark.parametrize(
    ("operator", "definition", "seconds"),
    [
        (BATCH, {}, 4 * HOUR),
        (BATCH, {"runtime_config": {"version": "2.2"}}, 4 * HOUR),
        (BATCH, {"runtime_config": {"version": "2.1.7"}}, 4 * HOUR),
        (BATCH, {"runtime_config": {"version": "2.0"}}, 0),
        (BATCH, {"runtime_config": {"version": "1.2"}}, 0),
        (BATCH, {"environment_config": {"execution_config": {"ttl": "36000s"}}}, 10 * HOUR),
        (EMR, {}, 12 * HOUR),
        (EMR, {"executionTimeoutMinutes": 1200}, 20 * HOUR),
        (EMR, {"executionTimeoutMinutes": 0}, 0),
        (GLUE, {}, 8 * HOUR),
        (GLUE, {"GlueVersion": "5.0"}, 8 * HOUR),
        (GLUE, {"GlueVersion": "4.0"}, 48 * HOUR),
        (GLUE, {"GlueVersion": "5.0", "Timeout": 600}, 10 * HOUR),
    ],
)
def test_a_definition_without_a_limit_has_its_platforms_default(
    adapters: Any, operator: str, definition: dict[str, Any], seconds: float
) -> None:
    task = SimpleNamespace(execution_timeout=None, deferrable=False)
    assert adapters[operator](task).timeout(definition) == seconds


def test_an_operator_that_stops_waiting_sooner_sets_the_limit(adapters: Any) -> None:
    task = SimpleNamespace(execution_timeout=None, waiter_delay=60, waiter_max_attempts=25)
    assert adapters[EMR](task).timeout({}) == 24 * 60
