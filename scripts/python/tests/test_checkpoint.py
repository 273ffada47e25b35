"""What needs no Spark. `make spark` runs the module on a real one."""

import re
import subprocess
import sys
from pathlib import Path

from karasu.checkpoint import _Cache, _Fingerprint


def test_imports_without_pyspark(tmp_path: Path) -> None:
    code = "import sys; sys.modules['pyspark'] = None; from karasu.checkpoint import Checkpoints"
    assert subprocess.call([sys.executable, "-c", code], cwd=tmp_path, timeout=60) == 0


def test_checks_the_same_as_the_scala_class() -> None:
    template = Path(__file__).parents[3] / "node/checkpoint/templates/common.tmpl"
    scala = dict(re.findall(r'{{define "(\w+)"}}(.*){{end}}', template.read_text()))
    assert scala["settings"] == _Fingerprint.SETTINGS
    assert scala["opaque"] == _Fingerprint.OPAQUE
    assert scala["versions"] == _Cache.VERSIONS
