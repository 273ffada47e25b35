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


def test_search_of_the_guide(monkeypatch: pytest.MonkeyPatch) -> None:
    guide = (ROOT / "docs/guides/python.md").read_text()
    search = re.findall(r"```python\n(.*?)```", guide, re.DOTALL)[1]
    setup = "from karasu import Client\nclient = Client()\nlaunch = lambda nodes: 7200 / nodes\n"
    with running_daemon() as daemon:
        monkeypatch.setenv("KARASU_HOME", str(daemon.home))
        subprocess.run([BINARY, "import", "csv", ROOT / "scripts/examples/orders.csv"], check=True)
        printed = subprocess.check_output([sys.executable, "-c", setup + search], text=True)
    assert printed == "{'machineType': 'm5.xlarge', 'scaleOut': 6}\n"
