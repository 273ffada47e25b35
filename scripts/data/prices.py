"""Converters for cloud machine types, prices and carbon coefficients."""

import csv
import json
import re
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime

from formats import Files, Record, read_csv, write_csv

AWS_REGION, GCP_REGION, AZURE_REGION = "us-east-1", "us-central1", "eastus"


def machine_types(files: Files, _: Sequence[str]) -> bytes:
    """Join AWS machine types with their prices and power estimates, and append GCP's types."""
    pricing, coefficients, emr, dataproc = (content for _path, content in files)
    prices = karpenter_prices(pricing, AWS_REGION)
    date = re.findall(r"generated at ([\d-]+)", pricing.decode())[0]
    aws, power = _resources(emr), {}
    for row in read_csv(coefficients):
        name = row["Instance type"]
        gib, idle, full = (
            float(row[column].replace(",", "."))
            for column in ("Instance Memory (in GB)", "Instance @ Idle", "Instance @ 100%")
        )
        aws.setdefault(name, (int(row["Instance vCPU"]), gib))  # Retired types.
        power[name] = [idle, full, row["Platform CPU Name"]]
    rows = [
        ["aws", AWS_REGION, name, *aws[name], prices[name], *power.get(name, [""] * 3), date]
        for name in sorted(aws.keys() & prices.keys())
    ]
    for name, resources in sorted(_resources(dataproc).items()):
        rows.append(["gcp", GCP_REGION, name, *resources, *[""] * 5])
    return write_csv(
        "cloud,region,machine_type,vcpus,memory_gib,price_usd_per_hour,"
        "idle_watts,full_watts,cpu,price_date",
        rows,
    )


def _resources(catalog: bytes) -> dict[str, tuple[int, float]]:
    """Read the vCPUs and GiB of each type in a catalog of spark-rapids-tools."""
    return {
        name: (machine["VCpuCount"], round(machine["MemoryInMB"] / 1024, 2))
        for name, machine in json.loads(catalog).items()
    }


def karpenter_prices(source: bytes, region: str) -> dict[str, float]:
    """Read one region's USD per hour from Karpenter's generated Go map."""
    entries = source.decode().partition(f'"{region}"')[2].partition("}")[0]
    return {name: float(price) for name, price in re.findall(r'"([\w.-]+)": +([\d.]+)', entries)}


def grid_intensity(files: Files, clouds: Sequence[str]) -> bytes:
    """Convert each cloud's emission factors from tonnes to grams per kWh."""
    rows = [
        [cloud, row["Region"], round(float(row["CO2e (metric ton/kWh)"]) * 1e6, 2)]
        for cloud, (_path, content) in zip(clouds, files, strict=True)
        for row in read_csv(content)
    ]
    return write_csv("cloud,region,g_co2e_per_kwh", rows)


def azure(files: Files, _: Sequence[str]) -> bytes:
    """List the on-demand prices of Azure's Standard tier."""
    prices = karpenter_prices(next(files)[1], AZURE_REGION)
    rows = [(name, usd) for name, usd in prices.items() if usd and name.startswith("Standard_")]
    return write_csv("machine_type,usd_per_hour", sorted(rows))


def aws_spot(files: Files, _: Sequence[str]) -> bytes:
    """List the Spot Advisor's savings and interruption rates for Linux."""
    feed = json.loads(next(files)[1])
    rows = [
        [name, spot["s"], feed["ranges"][spot["r"]]["label"], feed["instance_types"][name]["emr"]]
        for name, spot in sorted(feed["spot_advisor"][AWS_REGION]["Linux"].items())
    ]
    return write_csv("machine_type,savings_percent,interruptions_per_month,on_emr", rows)


def gcp_catalog(files: Files, _: Sequence[str]) -> bytes:
    """List GCP's machine types with their on-demand prices, as a catalog file."""
    pricing = _read_mappings(next(files)[1])
    date = datetime.fromtimestamp(int(pricing["about"]["timestamp"]), UTC).date()
    rows = [
        ["gcp", name, machine["cpu"], machine["ram"], price, date]
        for name, machine, price in _gcp_prices(pricing, "hour")
    ]
    return write_csv("cloud,machine_type,vcpus,memory_gib,usd_per_hour,price_date", rows)


def gcp_spot(files: Files, _: Sequence[str]) -> bytes:
    """List GCP's spot prices."""
    prices = _gcp_prices(_read_mappings(next(files)[1]), "hour_spot")
    return write_csv("machine_type,usd_per_hour", [(name, usd) for name, _machine, usd in prices])


def _gcp_prices(pricing: Record, kind: str) -> Iterator[tuple[str, Record, float]]:
    for name, machine in sorted(pricing["compute"]["instance"].items()):
        if price := float(machine.get("cost", {}).get(GCP_REGION, {}).get(kind, 0)):
            yield name, machine, round(price, 6)


def _read_mappings(yaml: bytes) -> Record:
    """Read nested YAML mappings indented by two spaces, with all scalars as strings.

    This subset covers the pinned price list, so `make data` needs no Python package.
    """
    parents: list[Record] = [{}]
    for indent, key, value in re.findall(
        r"^( *)([\w.-]+):(?: (.*))?$", yaml.decode(), re.MULTILINE
    ):
        del parents[len(indent) // 2 + 1 :]
        parents[-1][key] = value or {}
        if not value:
            parents.append(parents[-1][key])
    return parents[0]


def gcp_coremark(files: Files, _: Sequence[str]) -> bytes:
    """List the CoreMark scores of GCP's machine types."""
    _header, *table = csv.reader(next(files)[1].decode().splitlines(), delimiter=";")
    rows = [[field.strip().replace(",", "") for field in row[:4]] for row in table if row[0]]
    return write_csv("machine_type,cpu,vcpus,coremark", rows)
