package kv

// IsUnreadable reports whether dir has a database that [Open] would refuse with [ErrKind]. It needs no lock.
func IsUnreadable(dir, kind string) bool {
	got, _, err := readFormat(dir)
	return err == nil && !readable(got, kind)
}
