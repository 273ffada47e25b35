"""The command karasu-airflow, which lists an Airflow deployment's tasks as Karasu treats them."""

from __future__ import annotations

import argparse
import json
import os
import sys
from collections import Counter
from dataclasses import asdict
from fnmatch import fnmatchcase
from importlib import import_module
from importlib.util import find_spec
from typing import TYPE_CHECKING, TextIO

from ._errors import KarasuError

if TYPE_CHECKING:
    from ._airflow.coverage import Coverage


def main() -> None:
    """Run the command. It fails if a DAG file cannot be imported, after listing the others."""
    parser = argparse.ArgumentParser(prog="karasu-airflow", description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    tasks = commands.add_parser("tasks", help="list tasks as tuned, observed or skipped, and why")
    tasks.add_argument("pattern", nargs="?", default="*", help="select tasks by DAG.TASK")
    tasks.add_argument("--dags-folder", default="", help="default: Airflow's dags_folder")
    tasks.add_argument("--json", action="store_true", help="print JSON")
    options = parser.parse_args()
    if not find_spec("airflow"):
        sys.exit("karasu-airflow: Airflow is not installed here; run this where DAGs are parsed")
    if options.dags_folder and not os.path.exists(options.dags_folder):
        sys.exit(f"karasu-airflow: {options.dags_folder} does not exist")

    # Airflow and DAG files write to standard output.
    with os.fdopen(os.dup(1), "w") as out:
        os.dup2(2, 1)
        try:
            rows, broken = _survey(options.dags_folder)
        except (KarasuError, ValueError) as error:
            sys.exit(f"karasu-airflow: {error}")
        rows = [row for row in rows if fnmatchcase(row.task, options.pattern)]
        if options.json:
            json.dump({"tasks": list(map(asdict, rows)), "importErrors": broken}, out, indent=2)
            print(file=out)
        else:
            _print(rows, out)
    if broken:
        sys.exit(f"karasu-airflow: these files could not be imported: {', '.join(broken)}")


def _survey(folder: str) -> tuple[list[Coverage], list[str]]:
    import_module("airflow")  # It loads the policy, so it must come first.
    from ._airflow import coverage, host, settings

    if not settings.setting("api"):
        raise ValueError("the policy is off, so every task is skipped; set AIRFLOW__KARASU__API")
    settings.client()._transport.check_level(settings.WAIT_SECONDS)
    bag = host.load_dags(folder)
    return coverage.survey(bag.dags.values()), sorted(bag.import_errors)


def _print(rows: list[Coverage], out: TextIO) -> None:
    counts = Counter(row.status.value for row in rows)
    summary = ", ".join(f"{counts[s]} {s}" for s in ("tuned", "observed", "skipped"))
    print(f"{len(rows)} {'task' if len(rows) == 1 else 'tasks'}: {summary}.", file=out)
    if not rows:
        return
    width = max(len("TASK"), *(len(row.task) for row in rows))
    print(f"\n{'TASK':{width}}  STATUS    REASON", file=out)
    for row in rows:
        print(f"{row.task:{width}}  {row.status.value:8}  {row.reason or '-'}", file=out)
        if row.edit:
            print(f"{'':{width}}  {'':8}  > {row.edit}", file=out)
