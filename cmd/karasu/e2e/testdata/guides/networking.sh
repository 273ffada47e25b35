# This needs a hub and NAT.
skip karasu doctor
