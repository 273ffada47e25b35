# These need a host that is reachable under a name.
skip karasu invite
skip karasu join
