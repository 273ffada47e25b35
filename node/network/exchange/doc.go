// Package exchange distributes signed records between nodes and rejects invalid
// ones.
//
// Records travel in two ways. Gossip is the fast path: a record reaches every
// node in its topic within a second, unless a queue is full. Set reconciliation,
// also called sync, guarantees delivery: two nodes compare their records and
// fetch the missing ones, even if the authors are offline. Both paths use the
// same [Validator], and refusals are counted by reason.
//
// No input is trusted. All work that a peer can cause is limited, in bytes,
// records, topics, streams, round trips and time.
//
// The package has access to the commons only. A test verifies that it imports
// nothing that can open the private store.
//
// # Terms
//
//   - An envelope is the signed, serialised form of a record.
//   - A pattern selects the topics that a node wants, such as "aws-ec2/spark/*".
//   - An announcement is a record in which a node lists the topics that it has
//     records of.
//   - A session is one run of the sync protocol between two nodes, on one stream.
//   - A partial session compares only the topics that a question is waiting for.
//   - A frame is one length-prefixed protobuf message on that stream.
//   - A turn is a sequence of frames from one side, closed by an End frame. The
//     two sides alternate turns.
//   - A day is a record's creation date in UTC; see [commons.Day].
//   - A range is a set of records that is compared as a unit: a topic, one day of
//     a topic, or the records of one day whose ids share a prefix.
//   - A fingerprint is a hash of the record ids in a range.
//   - A tag is a fingerprint or record id, hashed to 64 bits with a per-session
//     key.
//   - A claim is a session's reservation of a record that it is about to fetch.
//     It keeps other sessions from fetching the same record.
//   - A receipt is a session's finding that the peer has stored a record.
package exchange
