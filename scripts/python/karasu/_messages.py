"""Typed views of API messages. The daemon omits zero values from its JSON."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

Message = dict[str, Any]


@dataclass(frozen=True)
class Configuration:
    """A number of workers of a machine type, or of an executor shape such as "exec-4c-16g"."""

    machine_type: str
    nodes: int

    def __str__(self) -> str:
        return f"{self.nodes}x{self.machine_type}"

    def to_json(self) -> Message:
        """Encode a Configuration message."""
        return {"machineType": self.machine_type, "scaleOut": self.nodes}

    @classmethod
    def from_json(cls, message: Message) -> Configuration:
        """Decode a Configuration message; raise ValueError if no job could run on it."""
        machine_type, nodes = message.get("machineType"), message.get("scaleOut")
        if machine_type and isinstance(machine_type, str) and type(nodes) is int and nodes > 0:
            return cls(machine_type, nodes)
        raise ValueError(f"invalid configuration {message!r:.200}")


@dataclass(frozen=True)
class Prediction:
    """The median runtime of one run, its central 80% interval, and its cost; None if unknown."""

    configuration: Configuration
    runtime_seconds: float | None
    runtime_low_seconds: float | None
    runtime_high_seconds: float | None
    cost_usd: float | None
    probability_of_meeting_target: float | None

    @classmethod
    def from_json(cls, message: Message) -> Prediction:
        """Decode a Prediction or RuntimePrediction message."""
        configuration = message.get("configuration", {**message, "scaleOut": message.get("nodes")})
        return cls(
            Configuration.from_json(configuration),
            message.get("runtimeSeconds") or None,
            message.get("runtimeLowSeconds") or None,
            message.get("runtimeHighSeconds") or None,
            message.get("costUsd"),
            message.get("probabilityOfMeetingTarget"),
        )


@dataclass(frozen=True)
class Forecast(Prediction):
    """A prediction with its basis and caveats. raw is the complete PredictResponse."""

    basis: str
    notes: tuple[str, ...]
    raw: Message = field(repr=False, compare=False)

    @classmethod
    def from_json(cls, message: Message) -> Forecast:
        """Decode a PredictResponse message."""
        basis = message.get("basis", {})
        return cls(
            **vars(Prediction.from_json(message["prediction"])),
            basis=basis.get("summary", ""),
            notes=tuple(basis.get("notes", ())),
            raw=message,
        )


@dataclass(frozen=True)
class Recommendation:
    """Up to five configurations, best first. raw is the complete RecommendResponse.

    Unless runtime_known is true, only the ranking is meaningful, and runtimes and costs are None.
    """

    predictions: tuple[Prediction, ...]
    runtime_known: bool
    basis: str
    notes: tuple[str, ...]
    raw: Message = field(repr=False, compare=False)

    @property
    def in_doubt(self) -> bool:
        """Whether a doubt about the job's runs keeps it on the size that it has in production."""
        return bool(self.raw.get("inDoubt"))

    @property
    def best(self) -> Prediction:
        """The size that karasu recommend --format prints. It can miss a target that no size meets.

        A job whose runs are in doubt, or whose logs give no advice, keeps its size.
        This raises LookupError if the answer names no size.
        """
        if self.raw.get("answer", {}).get("action") == "ANSWER_ACTION_NONE":
            raise LookupError("no size can be recommended; karasu recommend says why")
        # Only a Slurm job without a search has an answer, but no predictions.
        return self.predictions[0] if self.predictions else Prediction.from_json(self.raw["latest"])

    @classmethod
    def from_json(cls, message: Message) -> Recommendation:
        """Decode a RecommendResponse message."""
        predictions = message.get("predictions", ())
        if not message.get("levelKnown"):
            predictions = [{"configuration": p["configuration"]} for p in predictions]
        return cls(
            tuple(Prediction.from_json(p) for p in predictions),
            message.get("levelKnown", False),
            message.get("basis", ""),
            tuple(message.get("notes", ())),
            message,
        )
