// Package node wires the daemon and runs its lifecycle. Its behaviour is in the folders below, which
// docs/design/architecture.md lists in the order of their imports.
//
// [New] validates and opens, [App.Start] starts, and [App.Stop] waits for the end.
//
// The daemon of a personal home is the same. Before it exits, it removes its socket and answers everyone who has
// connected, so no request has to be repeated. Until a home has an organisation's name, its daemon signs no record.
//
// The commons stores the private database's ID, so that losing the private database retracts nothing. A file beside
// the key stores it too, so that a second history publishes nothing; see api/sharing/history.go.
//
// # From an import to a peer's answer
//
//  1. A reader turns each row or log into a model.Run (store/ingest).
//  2. The daemon validates and stores the runs, which wakes the publisher (runs/importer).
//  3. The runs that count are reduced to one point per configuration (share/summarize.go).
//  4. The draft rounds the summary, removes what the policy does not allow, and fits a small model (share/draft.go).
//  5. The record is signed, stored in the commons and gossiped on its topic (share/sign.go, network/exchange/gossip.go).
//  6. The peer validates and stores it (network/exchange/validator.go).
//  7. When the peer first asks about the program, its records are decoded and its pool is fitted (peers/peerindex).
//  8. The advisor builds the request, the evidence and the candidates (advisor/advisor.go).
//  9. For a job without runs, answerNew ranks the candidates, and package report words the answer.
//
// # State files
//
// Package config names most files of a home. The others are:
//
//   - noise.json and noise-exact.json: each median's draws under a keyed hash, even after its runs are deleted, and
//     the workloads and topics that were published without noise.
//   - networks.json and left.json: the networks from which records came, and those that the home has left.
//   - former-neighbours.json: homes on the local network that have its records from before an upgrade, and still get
//     its retractions.
//   - asked-programs.json: the published programs that were asked about, if network.keep is "used".
//   - starting: the progress of a daemon that is loading its records, for which commands wait.
//   - owner: the path of the folder that has the key.
//   - site-address: the daemon that a site's user last used.
//   - last-exchange, unconfirmed-records, daemon.lease and on-demand/: the time of the last reconciliation, the
//     records that no hub has confirmed, the daemon's claim to the home, and the log of a personal home's daemon.
//     Backups omit these four.
package node
