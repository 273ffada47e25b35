"""Bring the built-in prices of optimizer/catalog up to date with the HEAD of their sources.

usage: python3 scripts/prices/refresh.py AWS GCP AZURE && go generate ./optimizer/catalog

The arguments are the git directories of clones of aws/karpenter-provider-aws,
Cyclenerd/google-cloud-pricing-cost-calculator and Azure/karpenter-provider-azure.
"""

import csv
import re
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).parents[2]
CATALOG = ROOT / "optimizer/catalog"
sys.path.insert(0, str(ROOT / "scripts/data"))

import prices  # noqa: E402

AWS_PRICES = "pkg/providers/pricing/zz_generated.pricing_aws.go"
AWS_TYPES = "website/content/en/preview/reference/instance-types.md"
AZURE_PRICES = "pkg/providers/pricing/zz_generated.pricing.go"

# The vCPUs and the GiB of each machine type.
Resources = dict[str, tuple[float, float]]


def git(clone: str, *arguments: str) -> str:
    """Return the output of a command in a clone."""
    return subprocess.check_output(["git", "--git-dir", clone, *arguments], text=True)


def commit_of(clone: str) -> str:
    """Return the short hash of a clone's HEAD."""
    return git(clone, "rev-parse", "HEAD")[:7]


def date_of(source: str) -> str:
    """Return the day on which Karpenter generated a list of prices."""
    return str(re.findall(r"generated at ([\d-]+)", source)[0])


def aws_resources(clone: str) -> Resources:
    """Return the types of machines.csv, and the newer ones without accelerators.

    machines.csv cannot grow, because every release treats its names as public.
    """
    lines = (CATALOG / "machines.csv").read_text().splitlines()
    rows = csv.DictReader(line for line in lines if not line.startswith("#"))
    types = {
        row["machine_type"]: (float(row["vcpus"]), float(row["memory_gib"]))
        for row in rows
        if row["cloud"] == "aws"
    }
    for section in git(clone, "show", f"HEAD:{AWS_TYPES}").split("### `")[1:]:
        labels = dict(re.findall(r"/instance-([\w-]+)\|([^|]*)\|", section))
        if labels["category"] in {"c", "m", "r", "i", "t", "x", "u"}:
            resources = (float(labels["cpu"]), int(labels["memory"]) / 1024)
            types.setdefault(section.partition("`")[0], resources)
    return types


def with_shared_tenancy(usd: dict[str, float], types: Resources) -> dict[str, float]:
    """Give bare metal the price of its virtual twin. The source has that of a dedicated host."""
    virtual = {
        (name.partition(".")[0], types[name]): price
        for name, price in usd.items()
        if name in types and ".metal" not in name
    }
    twins = {
        name: virtual.get((name.partition(".")[0], types[name]), price)
        for name, price in usd.items()
        if name in types and ".metal" in name
    }
    return usd | twins


def write_aws(clone: str) -> None:
    """Write aws.csv."""
    source, types = git(clone, "show", f"HEAD:{AWS_PRICES}"), aws_resources(clone)
    usd = with_shared_tenancy(prices.karpenter_prices(source.encode(), prices.AWS_REGION), types)
    lines = [
        "# AWS prices, and the newer types without accelerators. Written by scripts/prices.",
        f"# On demand, Linux, us-east-1: aws/karpenter-provider-aws {commit_of(clone)}, "
        "Apache-2.0. Bare metal has the price of its virtual twin.",
        "cloud,machine_type,vcpus,memory_gib,usd_per_hour,price_date",
    ]
    for name, (vcpus, gib) in types.items():
        if usd.get(name):
            lines.append(f"aws,{name},{vcpus:g},{gib:g},{usd[name]},{date_of(source)}")
    (CATALOG / "aws.csv").write_text("\n".join(lines) + "\n")


def write_others(gcp: str, azure: str) -> None:
    """Write prices.csv."""
    pricing = git(gcp, "show", "HEAD:pricing.yml")
    source = git(azure, "show", f"HEAD:{AZURE_PRICES}")
    with tempfile.TemporaryDirectory() as scratch:
        files = [Path(scratch, "gcp.csv"), Path(scratch, "azure.csv")]
        files[0].write_bytes(prices.gcp_catalog(iter([("", pricing.encode())]), []))
        files[1].write_bytes(prices.azure(iter([("", source.encode())]), []))
        command = ["go", "run", "./scripts/prices", *map(str, files), date_of(source)]
        table = subprocess.check_output(command, cwd=ROOT, text=True)
    sources = [
        "# On-demand Linux prices in USD per node-hour. Written by scripts/prices.",
        "# GCP us-central1: Cyclenerd/google-cloud-pricing-cost-calculator "
        f"{commit_of(gcp)}, Apache-2.0.",
        f"# Azure eastus: Azure/karpenter-provider-azure {commit_of(azure)}, Apache-2.0; "
        "vCPUs and memory derived from the names, Windows licences deducted.",
    ]
    (CATALOG / "prices.csv").write_text("\n".join([*sources, table]))


if __name__ == "__main__":
    aws_clone, gcp_clone, azure_clone = sys.argv[1:]
    write_aws(aws_clone)
    write_others(gcp_clone, azure_clone)
