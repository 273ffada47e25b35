"""Client for the Karasu daemon; see docs/guides/python.md.

Queries raise KarasuError. Client.run and Client.training log problems to the
"karasu" logger instead, so that they never stop a job.
"""

from ._client import Client
from ._errors import KarasuError
from ._fixed import launch_size, split_batch
from ._messages import Configuration, Forecast, Prediction, Recommendation
from ._search import Search, Trial
from ._search_result import SearchResult
from ._step_times import StepTimer
from ._training import TrainingReporter
from ._tuning import Run

__all__ = [
    "Client",
    "Configuration",
    "Forecast",
    "KarasuError",
    "Prediction",
    "Recommendation",
    "Run",
    "Search",
    "SearchResult",
    "StepTimer",
    "TrainingReporter",
    "Trial",
    "launch_size",
    "split_batch",
]
