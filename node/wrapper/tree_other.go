//go:build !linux

package wrapper

func adoptOrphans() {}

func treeOf(leader int) tree { return groupOnly(leader) }
