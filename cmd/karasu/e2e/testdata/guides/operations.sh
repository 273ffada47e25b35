organisation acme
block karasu backup
