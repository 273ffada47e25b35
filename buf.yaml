version: v2
modules:
  - path: proto
lint:
  use: [STANDARD]
  ignore:
    - proto/brain # named as DLRover's client does
breaking:
  # What stays keeps its encoding, a deleted field reserves its number and its name, and the routes remain.
  use: [WIRE_JSON, PACKAGE_SERVICE_NO_DELETE, RPC_NO_DELETE]
