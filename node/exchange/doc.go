// Package exchange distributes signed records between nodes and rejects invalid
// ones.
//
// Gossip is the fast path: a record reaches every node in its topic within a
// second, unless a queue is full. Set reconciliation guarantees delivery: two
// nodes compare their records and fetch the missing ones, including those of
// authors that are offline. Both paths use the same [Validator], and refusals
// are counted by reason.
//
// No input is trusted, and all work that a peer can cause is limited: bytes,
// records, topics, streams, rounds and time.
//
// The package has access to the commons only. It imports nothing that can open
// the private store, which a test verifies.
package exchange
