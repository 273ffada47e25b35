"""The examples of the manual."""

import re
import subprocess
import sys

import pytest

from conftest import BINARY, ROOT, running_daemon


def test_first_example_of_the_guide(monkeypatch: pytest.MonkeyPatch) -> None:
    guide = (ROOT / "docs/guides/python.md").read_text()
    code = re.findall(r"```python\n(.*?)```", guide, re.DOTALL)[0]
    with running_daemon() as daemon:
        monkeypatch.setenv("KARASU_HOME", str(daemon.home))
        subprocess.run([BINARY, "import", "csv", ROOT / "scripts/examples/orders.csv"], check=True)
        printed = subprocess.check_output([sys.executable, "-c", code], text=True)
    assert f"```\n{printed}```" in guide, printed


def test_searches_of_the_guide(monkeypatch: pytest.MonkeyPatch) -> None:
    guide = (ROOT / "docs/guides/python.md").read_text()
    study, search = re.findall(r"```python\n(.*?)```", guide, re.DOTALL)[1:3]
    setup = (
        "import os, time\nfrom karasu import Client\nclient = Client()\n"
        "os.sched_getaffinity = lambda _: range(2)\n"
        "fit = lambda threads: time.sleep(2 / threads)\nlaunch = lambda nodes: 7200 / nodes\n"
    )
    with running_daemon() as daemon:
        monkeypatch.setenv("KARASU_HOME", str(daemon.home))
        subprocess.run([BINARY, "import", "csv", ROOT / "scripts/examples/orders.csv"], check=True)
        printed = subprocess.check_output([sys.executable, "-c", setup + study + search], text=True)
    reason = "It is the largest size with an efficiency of at least 70%."
    assert printed == f"2xrank {reason}\n6xm5.xlarge\n"
