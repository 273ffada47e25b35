organisation hub-a --hub
block karasu peers dns
