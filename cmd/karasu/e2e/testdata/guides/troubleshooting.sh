organisation acme
block karasu doctor
