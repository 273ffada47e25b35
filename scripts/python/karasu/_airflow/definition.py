"""The definition that an operator submits, and its JSON form for the daemon."""

from __future__ import annotations

import copy
import json
import re
from typing import Any

from .._messages import Message
from .operators import JOB_LABEL, Adapter

_OWN_JOB = re.compile(re.escape(JOB_LABEL) + r'(?:": "([^"]+)|=([^\s"\\]+))')


class Definition:
    """A task's definition. The operator changes only in submit."""

    def __init__(self, adapter: Adapter, value: Message) -> None:
        self._adapter, self.value = adapter, value
        self.text = json.dumps(value, default=str, ensure_ascii=False)

    @classmethod
    def of(cls, adapter: Adapter) -> Definition | None:
        """Return the definition, unless the task has none for Spark as a dict."""
        value = adapter.read()
        return cls(adapter, value) if isinstance(value, dict) else None

    def own_job(self) -> str:
        """Return the job that the user has named in a Spark property, or ""."""
        found = _OWN_JOB.search(self.text)
        return found[1] or found[2] if found else ""

    def submit(self, edited: str, labels: Message, steps: int) -> None:
        """Make the operator submit an edited text. labels and steps are as in Adapter.label."""
        value = _changed(self.value, json.loads(self.text), json.loads(edited))
        if labels:
            self._adapter.label(value, labels, steps)
        vars(self._adapter.task).update(self._adapter.attributes(value))


def _changed(original: Any, before: Any, after: Any) -> Any:
    """Copy original with the differences between two JSON forms of it, which lack its types."""
    if before == after:
        return copy.deepcopy(original)
    if isinstance(original, dict):
        values = map(_changed, original.values(), before.values(), after.values())
        return dict(zip(original, values))
    return list(map(_changed, original, before, after)) if isinstance(before, list) else after
