"""Read listed files of a Git repository at a pinned commit.

Downloads are partial clones: one request for the commit's file names, one for the listed
files. No other file is downloaded, nothing is checked out, and Git verifies every object.
"""

import fnmatch
import os
import subprocess
from collections.abc import Generator, Sequence
from dataclasses import dataclass
from pathlib import Path

GITHUB = "https://github.com"
TIMEOUT_SECONDS = 1800
BATCH_FILES = 32  # Limits memory: the largest inputs have about 4 MB each.
# Without "noop", the server would assume that we have the files of the commit.
FETCH = (
    "-c",
    "fetch.negotiationAlgorithm=noop",
    "fetch",
    "--quiet",
    "--no-tags",
    "--filter=blob:none",
)


class DataError(Exception):
    """A file could not be downloaded, converted or verified."""


def git(repository: Path, *args: str, lines: Sequence[str] = ()) -> bytes:
    """Run Git in a repository, with lines as its input, and return its output."""
    try:
        done = subprocess.run(
            ["git", f"--git-dir={repository}", *args],
            input="".join(f"{line}\n" for line in lines).encode(),
            capture_output=True,
            check=False,
            timeout=TIMEOUT_SECONDS,
            env={**os.environ, "GIT_TERMINAL_PROMPT": "0"},
        )
    except (OSError, subprocess.TimeoutExpired) as error:
        raise DataError(f"cannot run git: {error}") from error
    if done.returncode:
        raise DataError("git: " + done.stderr.decode(errors="replace").partition("\n")[0])
    return done.stdout


@dataclass(frozen=True)
class Mirror:
    """A base URL or a folder with Git repositories at OWNER/NAME, and a download cache."""

    base: str
    cache: Path

    def expand(self, source: str, patterns: Sequence[str]) -> list[str]:
        """Replace each path that has a * by the matching files of a source, in Git's order."""
        name, commit = source.split("@")
        files = _objects(self._repository(name, commit), commit)
        paths = []
        for pattern in patterns:
            matches = fnmatch.filter(files, pattern) if "*" in pattern else [pattern]
            if not matches:
                raise DataError(f"{source} has no file {pattern}")
            paths += matches
        return paths

    def read(self, source: str, paths: Sequence[str]) -> Generator[tuple[str, bytes]]:
        """Yield the path and content of each file of a source, given as OWNER/NAME@COMMIT."""
        name, commit = source.split("@")
        repository = self._repository(name, commit)
        if self._is_remote():
            _download(repository, commit, paths)
        for start in range(0, len(paths), BATCH_FILES):
            batch = paths[start : start + BATCH_FILES]
            output = git(repository, "cat-file", "--batch", lines=[f"{commit}:{p}" for p in batch])
            offset = 0
            for path in batch:
                body = output.index(b"\n", offset) + 1
                size = output[offset:body].split()[-1]
                if not size.isdigit():
                    raise DataError(f"{source} has no file {path}")
                offset = body + int(size) + 1
                yield path, output[body : offset - 1]

    def _local(self, name: str) -> Path:
        for suffix in ("/.git", ".git", ""):
            repository = Path(self.base, name + suffix)
            if repository.exists():
                return repository
        raise DataError(f"the mirror {self.base} has no repository {name}")

    def _repository(self, name: str, commit: str) -> Path:
        """Return a repository that has at least the file names of a commit."""
        if not self._is_remote():
            return self._local(name)
        repository = self.cache / name / commit
        repository.mkdir(parents=True, exist_ok=True)
        git(repository, "init", "--quiet", "--bare")
        git(repository, "config", "remote.origin.url", f"{self.base.rstrip('/')}/{name}")
        if not git(repository, "for-each-ref", "refs/heads/pinned"):
            git(repository, *FETCH, "--depth=1", "origin", f"{commit}:refs/heads/pinned")
        return repository

    def _is_remote(self) -> bool:
        return "://" in self.base


def _objects(repository: Path, commit: str) -> dict[str, str]:
    """Map the paths of a commit's files to their object names."""
    listing = git(repository, "ls-tree", "-rz", commit).decode(errors="replace")
    entries = (entry.partition("\t") for entry in listing.split("\0") if entry)
    return {path: fields.split()[2] for fields, _, path in entries}


def _download(repository: Path, commit: str, paths: Sequence[str]) -> None:
    objects = _objects(repository, commit)
    wanted = {objects[path] for path in paths if path in objects}
    cached = git(repository, "cat-file", "--batch-all-objects", "--batch-check=%(objectname)")
    if missing := wanted - set(cached.decode().split()):
        git(repository, *FETCH, "--stdin", "origin", lines=sorted(missing))
