//go:build !unix || aix || solaris

package lease

// lock does nothing, since these systems cannot lock a folder. The lease's file decides alone.
func lock(string) (scope string, unlock func(), err error) { return "", func() {}, nil }

func lockScope(string) string { return "" }
