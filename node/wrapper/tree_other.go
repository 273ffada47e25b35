//go:build !linux

package wrapper

import "os"

func adoptOrphans() <-chan os.Signal { return nil }

func reapOrphans(int, sparing) {}

func reapAsInit(*process) {}

func treeOf(leader int) tree { return groupOnly(leader) }
