package exchange

// Partners returns the number of connected peers that are known to support the
// sync protocol.
func (e *Exchange) Partners() int { return len(e.syncPeers()) }
