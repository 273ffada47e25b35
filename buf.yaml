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
  ignore_only:
    # LogbookService and ConventionService were removed on purpose. Delete this exception after the next release.
    PACKAGE_SERVICE_NO_DELETE: [proto/karasu/v1/logbooks.proto, proto/karasu/v1/tune.proto]
