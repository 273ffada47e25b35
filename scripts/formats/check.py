"""Checks the output of `karasu recommend --format` against the platforms' schemas, offline.

    python3 -m venv venv && venv/bin/pip install -r scripts/formats/requirements.txt
    venv/bin/python scripts/formats/check.py CRD

CRD is config/crd/bases/sparkoperator.k8s.io_sparkapplications.yaml of kubeflow/spark-operator.
The outputs are those that the Go tests pin in node/platform/testdata. Only types and schemas
are loaded: no client is created and no credentials are read.
"""

import json
import re
import sys
from collections.abc import Callable
from importlib import import_module
from pathlib import Path
from typing import Any

OUTPUTS = Path(__file__).resolve().parents[2] / "node/platform/testdata/formats.txt"


def aws_request(service: str, operation: str, request: Any) -> bool:
    """Validates a request with the service's own description."""
    loader = import_module("botocore.loaders").Loader()
    description = loader.load_service_model(service, "service-2")
    model = import_module("botocore.model").ServiceModel(description)
    shape = model.operation_model(operation).input_shape
    report = import_module("botocore.validate").ParamValidator().validate(request, shape)
    return not report.has_errors()


def emr(fragment: Any) -> bool:
    """Validates the fragment as part of a RunJobFlow request."""
    return aws_request("emr", "RunJobFlow", {"Name": "job", "Instances": {}} | fragment)


def emr_serverless(fragment: Any) -> bool:
    """Validates the fragment as part of a StartJobRun request."""
    role = "arn:aws:iam::000000000000:role/job"
    request = {"applicationId": "job", "clientToken": "job", "executionRoleArn": role}
    return aws_request("emr-serverless", "StartJobRun", request | fragment)


def glue(fragment: Any) -> bool:
    """Validates the fragment as part of a StartJobRun request."""
    return aws_request("glue", "StartJobRun", {"JobName": "job"} | fragment)


def databricks(fragment: Any) -> bool:
    """The SDK drops unknown fields, so a round trip shows them."""
    return bool(
        import_module("databricks.sdk.service.compute").ClusterSpec.from_dict(fragment).as_dict()
        == fragment
    )


def dataproc(fragment: Any) -> bool:
    """Parses the fragment as a Batch or a Cluster, which reject unknown fields."""
    types = import_module("google.cloud.dataproc_v1.types")
    resource = types.Batch if "runtimeConfig" in fragment else types.Cluster
    try:
        resource.from_json(json.dumps(fragment))
    except import_module("google.protobuf.json_format").ParseError:
        return False
    return True


def as_patch(schema: Any) -> Any:
    """Makes every field optional and rejects unknown ones, which Kubernetes would drop."""
    if "properties" not in schema:
        return schema
    fields = {name: as_patch(field) for name, field in schema["properties"].items()}
    return schema | {"properties": fields, "required": [], "additionalProperties": False}


def main() -> None:
    """Checks every output, and that a misspelled copy is rejected."""
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    versions = import_module("yaml").safe_load(Path(sys.argv[1]).read_text())["spec"]["versions"]
    schema = next(v["schema"]["openAPIV3Schema"] for v in versions if v["name"] == "v1beta2")
    operator = import_module("jsonschema").Draft7Validator(as_patch(schema)).is_valid
    checks: dict[str, Callable[[Any], bool]] = {
        "emr": emr,
        "emr-serverless": emr_serverless,
        "glue": glue,
        "databricks": databricks,
        "dataproc": dataproc,
        "spark-operator": operator,
    }
    for name, valid in checks.items():
        outputs = re.findall(rf"^\S+ {name}: (\{{.*)$", OUTPUTS.read_text(), re.MULTILINE)
        if not outputs:
            sys.exit(f"{name}: no output in {OUTPUTS}")
        for text in outputs:
            if not valid(json.loads(text)):
                sys.exit(f"{name}: invalid: {text}")
            if valid(json.loads(text.replace('":', 'x":', 1))):
                sys.exit(f"{name}: the check accepts a misspelled field")
        print(f"{name}: {len(outputs)} outputs are valid")


if __name__ == "__main__":
    main()
