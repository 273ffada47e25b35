//go:build !unix || aix || solaris

package statefile

import "os"

func lock(*os.File)   {}
func unlock(*os.File) {}
