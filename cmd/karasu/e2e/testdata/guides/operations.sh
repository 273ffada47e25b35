organisation acme
block karasu doctor
block karasu backup
