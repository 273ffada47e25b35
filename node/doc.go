// Package node wires the daemon and runs its lifecycle. Its behaviour is in the folders below, which
// docs/design/architecture.md lists in the order of their imports.
//
// [New] validates and opens, [App.Start] starts, and [App.Stop] waits for the end.
package node
