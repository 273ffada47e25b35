//go:build !(linux || darwin || freebsd)

package short

func freeBytes(string) (_ float64, isKnown bool) { return 0, false }
