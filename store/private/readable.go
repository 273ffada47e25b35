package private

import "github.com/karasu-project/karasu/store/internal/kv"

// IsUnreadable reports whether [Open] would fail with [ErrFormat], as it does after a later release has migrated
// the database. Another process may have the database open.
func IsUnreadable(dir string) bool { return kv.IsUnreadable(dir, kind) }
