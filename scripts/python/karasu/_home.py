"""Default locations. They match LocateHome in node/config."""

import os
from pathlib import Path


def _xdg(variable: str, default: str) -> Path:
    base = os.environ.get(variable, "")
    return Path(base if os.path.isabs(base) else os.path.expanduser(default), "karasu")


def socket_file(home: str) -> Path:
    """Return the daemon's socket. An empty home selects the XDG directories."""
    if home:
        return Path(home, "karasu.sock").absolute()
    has_runtime_dir = os.path.isabs(os.environ.get("XDG_RUNTIME_DIR", ""))
    variable = "XDG_RUNTIME_DIR" if has_runtime_dir else "XDG_DATA_HOME"
    return _xdg(variable, "~/.local/share") / "karasu.sock"


def on_demand_socket_file(home: str) -> Path:
    """Return the socket of a daemon that a command has started, which is in the data folder."""
    return Path(home or _xdg("XDG_DATA_HOME", "~/.local/share"), "karasu.sock").absolute()


def token_file(home: str) -> Path:
    """Return the file with the home's API token."""
    return Path(home or _xdg("XDG_CONFIG_HOME", "~/.config"), "api.token")


def login(home: str) -> tuple[str, Path, Path]:
    """Return the URL that `karasu login` has saved, or "", and the paths of its token and CA."""
    folder = Path(home or _xdg("XDG_CONFIG_HOME", "~/.config"), "login")
    try:
        url = (folder / "url").read_text().strip()
    except (OSError, UnicodeError):
        url = ""
    return url, folder / "token", folder / "ca.pem"


def state_dir() -> Path:
    """Return the directory for queued reports and last good configurations."""
    return _xdg("XDG_STATE_HOME", "~/.local/state") / "python"
