"""The manifest: one TOML file per data set in sets/, with sources, selections and checksums."""

import gzip
import hashlib
import itertools
import tomllib
import zlib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

import decima
import formats
import institutions
import lumos
import owners
import prices
import scaling
import stages
import tables

CONVERTERS: dict[str, formats.Converter] = {
    "copy": formats.copy,
    "final-newline": formats.final_newline,
    "scout": tables.scout,
    "cherrypick": tables.cherrypick,
    "c3o-kmeans": tables.c3o_kmeans,
    "flora-runs": tables.flora_runs,
    "flora-catalog": tables.flora_catalog,
    "multicloud-runs": tables.multicloud_runs,
    "multicloud-catalog": tables.multicloud_catalog,
    "institutions": institutions.convert,
    "owners": owners.convert,
    "lumos-runs": lumos.runs,
    "lumos-catalog": lumos.catalog,
    "tpc": stages.tpc,
    "history": stages.history,
    "workflows": stages.workflows,
    "azure": scaling.azure,
    "power8": scaling.power8,
    "ibm": scaling.ibm,
    "decima": decima.convert,
    "event-log": scaling.event_log,
    "machine-types": prices.machine_types,
    "grid-intensity": prices.grid_intensity,
    "aws-spot": prices.aws_spot,
    "azure-prices": prices.azure,
    "gcp-catalog": prices.gcp_catalog,
    "gcp-coremark": prices.gcp_coremark,
    "gcp-spot": prices.gcp_spot,
}


@dataclass(frozen=True)
class File:
    """One output file and how to produce it."""

    path: str
    sha256: str  # Of the file that the published figures used; uncompressed if `compress` is set.
    source: str = ""  # OWNER/NAME@COMMIT; none for an empty marker file.
    # Source paths. Each is repeated for every entry of `select` and then of `variants`;
    # {0}, {1}, ... stand for the space-separated words of the two. A path with * is a pattern
    # of fnmatch, in which * also matches slashes.
    inputs: Sequence[str] = ()
    select: Sequence[str] = ()
    variants: Sequence[str] = ()
    # Further sources and their paths, read after `inputs`.
    joined: Mapping[str, Sequence[str]] = field(default_factory=dict)
    converter: str = "copy"
    compress: bool = False

    def sources(self) -> dict[str, Sequence[str]]:
        """Map each source to its paths, in the order in which the converter reads them."""
        choices = itertools.product(self.select or [""], self.variants or [""], self.inputs)
        paths = [path.format(*f"{entry} {variant}".split()) for entry, variant, path in choices]
        return {self.source: list(dict.fromkeys(paths)), **self.joined} if paths else {}

    def matches(self, content: bytes) -> bool:
        """Report whether converted content has the expected checksum."""
        return hashlib.sha256(content).hexdigest() == self.sha256

    def verified(self, folder: Path) -> bool:
        """Report whether the file is in the folder with the expected checksum."""
        try:
            content = (folder / self.path).read_bytes()
            return self.matches(gzip.decompress(content) if self.compress else content)
        except OSError, EOFError, zlib.error:
            return False


@dataclass(frozen=True)
class DataSet:
    """The files of one top-level folder."""

    name: str
    files: Sequence[File] = ()
    note: str = ""


def load(folder: Path) -> list[DataSet]:
    """Read the data sets in a folder, ordered by name."""
    sets = []
    for path in sorted(folder.glob("*.toml")):
        table = tomllib.loads(path.read_text(encoding="utf-8"))
        files = [File(**entry) for entry in table.pop("file", [])]
        sets.append(DataSet(path.stem, files, **table))
    return sets
