package cmdutil

import "github.com/karasu-project/karasu/node/base/nodecounts"

// NodeCounts is a sorted list of numbers of nodes: 2-20, or 2,4,8, or both. A repeated flag adds to it.
type NodeCounts []uint32

// UnmarshalText implements [encoding.TextUnmarshaler].
func (r *NodeCounts) UnmarshalText(text []byte) (err error) {
	*r, err = nodecounts.Append(*r, string(text))
	return err
}
