package exchange

import (
	"sync"
	"time"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// cloneMemory is how long another daemon with this node's key is reported after its latest record. A
// running daemon renews its announcement every day.
const cloneMemory = announcementTTL

// maxCloneProbes limits the probes of one process. Daily announcements reveal a clone that starts later.
const maxCloneProbes = 3

// cloneWarning names the problem and its remedy.
const cloneWarning = "another daemon signs records with this node's key, so the two overwrite and retract each other's records; " +
	"stop the copy of this home, and give each host its own key with karasu org delegate"

// cloneDetector notices that another daemon uses this node's key. It is safe for concurrent use.
//
// Receiving an unknown record with this node's signature is no proof, because peers return such records
// after a restore or the loss of the commons. Those were all signed before this process started. A record
// is known to be newer if it is dated after the start, or if it replaces this node's answer to an earlier
// one. The second rule is needed because most records are dated only to the day.
//
// A node keeps a returned study instead of replacing it. It therefore answers an unknown record with a probe,
// which is an announcement that is dated to the second. A running clone recognises that by the first rule.
type cloneDetector struct {
	started time.Time

	mu sync.Mutex
	// contested has an entry for each slot in which an unknown record has arrived. The entry is true once
	// this node has replaced that record. The node's own quota bounds the size.
	contested map[ownSlot]bool
	lastSeen  time.Time
	// probeAt is zero unless a probe is pending.
	probeAt time.Time
	probes  int
}

type ownSlot struct {
	topic model.Topic
	key   string
}

func newCloneDetector(started time.Time) *cloneDetector {
	return &cloneDetector{started: started, contested: make(map[ownSlot]bool)}
}

// signed notes a record that this node has published.
func (d *cloneDetector) signed(r *commons.Record) {
	d.mu.Lock()
	defer d.mu.Unlock()
	slot := ownSlot{r.Topic, r.Key}
	if _, ok := d.contested[slot]; ok {
		d.contested[slot] = true
	}
}

// received notes a new record that has this node's signature. It reports whether that reveals a clone
// which was not known.
func (d *cloneDetector) received(r *commons.Record, now time.Time) bool {
	// Commands sign delegations and revocations without the daemon, and any member may publish them.
	if r.Topic == commons.ControlTopic() && r.Kind != karasuv1.RecordKind_RECORD_KIND_ANNOUNCEMENT {
		return false
	}
	known := d.detected(now)
	d.mu.Lock()
	defer d.mu.Unlock()
	slot := ownSlot{r.Topic, r.Key}
	signedSinceStart := d.contested[slot] || r.Created.After(d.started)
	d.contested[slot] = false
	if signedSinceStart {
		d.lastSeen = now
	}
	if !known && d.probes < maxCloneProbes {
		d.probeAt = now.Add(time.Second) // so that its date is after the start of the record's signer
	}
	return signedSinceStart && !known
}

// takeProbe reports whether a probe is due, and if so counts it as sent.
func (d *cloneDetector) takeProbe(now time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.probeAt.IsZero() || now.Before(d.probeAt) {
		return false
	}
	d.probeAt = time.Time{}
	d.probes++
	return true
}

func (d *cloneDetector) detected(now time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return now.Sub(d.lastSeen) < cloneMemory
}

// watchForClone is called with each received record that was new to the store.
func (e *Exchange) watchForClone(r *commons.Record) {
	if r.Host == e.self && e.clones.received(r, e.opts.Now()) {
		e.opts.Logger.Error(cloneWarning, "topic", r.Topic.String(), "key", r.Key)
	}
}

// probeForClone publishes a probe if one is due.
func (e *Exchange) probeForClone() {
	now := e.opts.Now()
	if e.opts.Seal == nil || !e.clones.takeProbe(now) {
		return
	}
	if err := e.announceDated(now, e.announceable(e.opts.Store.Served())); err != nil && e.ctx.Err() == nil {
		e.opts.Logger.Error("cannot announce topics", "error", err)
	}
}

// CloneWarning describes the problem and its remedy if another daemon has signed records with this node's
// key in the last two days. Otherwise it returns "".
func (e *Exchange) CloneWarning() string {
	if !e.clones.detected(e.opts.Now()) {
		return ""
	}
	return cloneWarning
}
