package interest

import (
	"os"
	"path/filepath"
	"strconv"

	"github.com/karasu-project/karasu/node/base/statefile"
)

// LastExchange returns the Unix time of the home's last complete reconciliation with a peer, or 0. After a crash it
// may be an earlier one.
func (f *Follower) LastExchange() int64 {
	if f.Exchange.CaughtUp() {
		return f.Exchange.Stats().LastSync.Unix()
	}
	saved, _ := os.ReadFile(filepath.Join(f.DataDir, lastExchangeFile)) // a missing file is no number either
	unix, err := strconv.ParseInt(string(saved), 10, 64)
	if err != nil {
		return 0
	}
	return unix
}

// SaveLastExchange lets [Follower.LastExchange] outlast the process.
func (f *Follower) SaveLastExchange() error {
	last := f.Exchange.Stats().LastSync
	if !f.Exchange.CaughtUp() {
		return nil
	}
	return statefile.Write(filepath.Join(f.DataDir, lastExchangeFile), strconv.AppendInt(nil, last.Unix(), 10))
}

// FirstExchangeUnfinished reports that the home has joined a network whose records it has yet to receive in
// full. A hub may be the first node of its network, with nobody to wait for.
func (f *Follower) FirstExchangeUnfinished() bool {
	return f.HasBootstrap && !f.IsHub && f.LastExchange() == 0
}
