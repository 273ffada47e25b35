"""The template macros. Airflow loads them through the entry point airflow.plugins."""

from __future__ import annotations

from typing import Any, ClassVar

from airflow.plugins_manager import AirflowPlugin

from .._errors import tolerate
from . import host
from .attempt import Attempt
from .instrument import is_instrumented


def nodes(own: Any, machine_type: str = "", infrastructure: str = "") -> Any:
    """Return the number of workers for this try of the task; own is the number without Karasu.

    The result is own on a retry, outside a running task and whenever anything goes wrong. With
    machine_type and infrastructure, such as "m5.xlarge" and "aws-emr", runs have a price.
    """
    with tolerate(f"the task runs on its own {own} workers"):
        # Airflow also renders templates to show them, which must not begin a run.
        context = host.running_context()
        if context is not None and is_instrumented(context["task"]):
            attempt = Attempt.of(context["task"], context)
            return attempt.nodes(own, machine_type, infrastructure)
    return own


class KarasuPlugin(AirflowPlugin):
    """Provides macros.karasu."""

    name = "karasu"
    macros: ClassVar[list[Any]] = [nodes]
