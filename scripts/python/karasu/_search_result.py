"""The result of a search, and how a notebook shows it."""

from __future__ import annotations

from dataclasses import dataclass, field
from html import escape

from ._messages import Configuration, Message


@dataclass(frozen=True)
class SearchResult:
    """What a search has found. raw is the complete SearchState.

    Attributes:
        size: The size that the job should get, or None if the search names none.
        reason: A sentence that says why.
        in_doubt: Whether the runs are implausible. size is then not what they suggest.
        rows: One dictionary for each run, as pandas.DataFrame accepts them.
    """

    size: Configuration | None
    reason: str
    in_doubt: bool
    rows: list[Message] = field(repr=False)
    raw: Message = field(repr=False, compare=False)

    @classmethod
    def from_json(cls, state: Message) -> SearchResult:
        """Decode a SearchState message."""
        named = state.get("answer", {}).get("prediction", {}).get("configuration")
        size = Configuration.from_json(named) if named else None
        curve = {p["nodes"]: p for p in state.get("scaling", {}).get("points", ()) if p.get("runs")}
        rows = [_row(step, curve, size) for step in state.get("steps", ())]
        return cls(size, _reason(state), bool(state.get("inDoubt")), rows, state)

    def __str__(self) -> str:
        return f"{self.size or 'No size'}. {self.reason}"

    def _repr_html_(self) -> str:
        columns = list(self.rows[0]) if self.rows else []
        columns = [name for name in columns if any(row[name] is not None for row in self.rows)]
        lines = ["".join(f"<th>{escape(name)}</th>" for name in columns)]
        lines += ["".join(f"<td>{_cell(row[c])}</td>" for c in columns) for row in self.rows]
        table = "".join(f"<tr>{line}</tr>" for line in lines)
        return f"<p>{escape(str(self))}</p><table>{table}</table>{_picture(self.rows)}"


def _row(step: Message, curve: dict[int, Message], chosen: Configuration | None) -> Message:
    run = step["run"]
    size, outcome = Configuration.from_json(run["configuration"]), run.get("outcome", "")
    point = curve.get(size.nodes, {}) if outcome == "OUTCOME_OK" else {}
    return {
        "size": str(size),
        "machine_type": size.machine_type,
        "nodes": size.nodes,
        "outcome": outcome.removeprefix("OUTCOME_").lower(),
        "runtime_seconds": run.get("runtimeSeconds"),
        "core_hours": step.get("coreHours"),
        "cost_usd": step.get("costUsd"),
        "speed_up": point.get("speedUp"),
        "efficiency": point.get("efficiency"),
        "chosen": size == chosen,
    }


def _reason(state: Message) -> str:
    settings, answer = state["settings"], state.get("answer", {})
    if state.get("inDoubt"):
        findings = "; ".join(doubt["finding"] for doubt in state.get("doubts", ()))
        return f"The runs are in doubt: {findings}."
    if "prediction" not in answer:
        cause = state.get("problem") or state.get("hint") or "no trial has completed"
        return f"The search has no result: {cause}. After a fix, pass restart=True."
    if answer.get("reason") != "ANSWER_REASON_SEARCH_RESULT":
        return "The job does not get its search's result; karasu recommend says why."
    if not state.get("next", {}).get("stop"):
        return "It is only the best size so far. To go on, repeat the call, or raise max_runs."
    if efficiency := settings.get("minEfficiency"):
        return f"It is the largest size with an efficiency of at least {efficiency:.0%}."
    goal = settings["objective"].replace("-", " ").replace(",", " and ")
    if target := settings.get("targetSeconds"):
        return f"It is the best size for {goal} that reliably meets the target of {target:g} s."
    return f"It is the best size for {goal}."


def _cell(value: object) -> str:
    if isinstance(value, float):
        return f"{value:.0f}" if value >= 100 else f"{value:.3g}"
    return "" if value is None else escape(str(value))


def _picture(rows: list[Message]) -> str:
    """Draw a bar for the runtime of each completed run, with the chosen size in colour."""
    runs = [row for row in rows if row["outcome"] == "ok"]
    runs.sort(key=lambda row: (row["machine_type"], row["nodes"]))
    if not runs:
        return ""
    longest, step = max(row["runtime_seconds"] for row in runs), 22
    left, width = 170, 260
    bars = []
    for i, row in enumerate(runs):
        y, length = step * i, width * row["runtime_seconds"] / longest
        colour = "#2a7de1" if row["chosen"] else "#9aa5b1"
        bars.append(
            f'<text x="{left - 6}" y="{y + 15}" text-anchor="end">{escape(row["size"])}</text>'
            f'<rect x="{left}" y="{y + 3}" width="{length:.1f}" height="16" fill="{colour}"/>'
            f'<text x="{left + length + 6:.1f}" y="{y + 15}">'
            f"{_cell(float(row['runtime_seconds']))} s</text>"
        )
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{left + width + 80}" '
        f'height="{step * len(runs)}" font-size="12" fill="currentColor" role="img" '
        f'aria-label="Runtime of each size">{"".join(bars)}</svg>'
    )
