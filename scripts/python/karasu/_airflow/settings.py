"""The section [karasu] of Airflow's configuration."""

from __future__ import annotations

from importlib import import_module

from .._client import Client
from . import host

# The daemon may take this long before a task, and again after it. Many tasks start at midnight.
WAIT_SECONDS = 10.0


def setting(name: str) -> str:
    """Return an option, or "" if it is not set."""
    return str(import_module("airflow.configuration").conf.get("karasu", name, fallback=""))


def client() -> Client:
    """Return a client of the configured daemon."""
    api = setting("api")
    return Client(
        "" if api.startswith("/") else api,
        home=api if api.startswith("/") else "",
        token=_token(),
        token_file=setting("token_file"),
        ca_file=setting("ca_file"),
        state_dir=setting("state_dir"),
        job_timeout=WAIT_SECONDS,
    )


def _token() -> str:
    if not (conn_id := setting("conn_id")):
        return ""
    if not (token := host.connection(conn_id).password):
        raise ValueError(f"the connection {conn_id} has no password; store the token there")
    return str(token)
