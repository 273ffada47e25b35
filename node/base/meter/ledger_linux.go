package meter

// The kernel adds a process's CPU time to that of its parent only if the parent waits for it. It therefore misses an
// orphan, and the children of a process that ignores SIGCHLD. Samples see those too, but only up to their last sample.

// sighting is what a sample shows of a process.
type sighting struct {
	pid, parent int
	// started tells apart the processes that have had one ID.
	started uint64
	// ownSeconds is its CPU time, and waitedSeconds that of the children that it has waited for.
	ownSeconds, waitedSeconds float64
}

// account is the latest sighting of a process.
type account struct {
	sighting
	// endedSeconds is the CPU time that the samples have seen of its children that have ended.
	endedSeconds float64
}

// seconds takes the larger of two sums of the ended children, because each may lack some that the other has.
func (a account) seconds() float64 { return a.ownSeconds + max(a.waitedSeconds, a.endedSeconds) }

// ledger adds up the samples of a tree of processes, and counts no time twice. Its zero value is empty.
type ledger struct {
	live map[int]account
	// endedSeconds is the time of the processes that have ended without a parent in the tree.
	endedSeconds float64
}

// knows reports whether the latest sample had a process.
func (l *ledger) knows(s sighting) bool {
	earlier, isListed := l.live[s.pid]
	return isListed && earlier.started == s.started
}

// add takes a sample with all of the tree's present processes.
func (l *ledger) add(sample []sighting) {
	live := make(map[int]account, len(sample))
	survivors := map[int]bool{}
	for _, s := range sample {
		now := account{sighting: s}
		if survivors[s.pid] = l.knows(s); survivors[s.pid] {
			now.endedSeconds = l.live[s.pid].endedSeconds
		}
		live[s.pid] = now
	}
	endedChildren := map[int][]account{}
	for pid, a := range l.live {
		if !survivors[pid] {
			endedChildren[a.parent] = append(endedChildren[a.parent], a)
		}
	}
	for parent := range endedChildren {
		_, wasInTree := l.live[parent]
		switch {
		case survivors[parent]:
			a := live[parent]
			a.endedSeconds += takeEnded(endedChildren, parent)
			live[parent] = a
		case !wasInTree:
			l.endedSeconds += takeEnded(endedChildren, parent)
		}
	}
	l.live = live
}

// takeEnded removes the ended descendants of a process, and returns their time.
func takeEnded(children map[int][]account, parent int) (seconds float64) {
	ended := children[parent]
	delete(children, parent)
	for _, a := range ended {
		a.endedSeconds += takeEnded(children, a.pid)
		seconds += a.seconds()
	}
	return seconds
}

// seconds returns a lower bound of the tree's CPU time.
func (l *ledger) seconds() float64 {
	sum := l.endedSeconds
	for _, a := range l.live {
		sum += a.seconds()
	}
	return sum
}
