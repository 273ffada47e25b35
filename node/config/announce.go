package config

import "github.com/karasu-project/karasu/node/network/p2p"

// AnnouncesOwnOnly reports whether the node announces only the topics in which its organisation has
// published. A hub announces all that it stores, so that a topic stays known while its authors are offline.
func (c Config) AnnouncesOwnOnly() bool { return c.Network.Role != p2p.Hub }
