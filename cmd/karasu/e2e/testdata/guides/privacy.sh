organisation acme
shoppers
karasu share publish
block karasu share preview
block karasu share retract
