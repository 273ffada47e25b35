//go:build !unix

package draft

import "os"

func lock(*os.File) {}

// isLocked is always true here, because a draft that is in use cannot be told from one that was left.
func isLocked(*os.File) bool { return true }
