organisation acme
shoppers
karasu share publish
block karasu share retract
