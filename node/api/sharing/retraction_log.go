package sharing

import (
	"maps"
	"reflect"
	"sync"
	"sync/atomic"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/statefile"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// slot is the topic and the key under which a record replaces another.
type slot string

func slotOf(topic model.Topic, key string) slot { return slot(topic.String() + " " + key) }

func isRetraction(r *commons.Record) bool {
	return r.Kind == karasuv1.RecordKind_RECORD_KIND_RETRACTION
}

// retractionLog tells the retractions that this history of the home has signed from those that it has forgotten.
// It is safe for concurrent use.
type retractionLog struct {
	file string
	// isChecked is false if a record may be about to overwrite a forgotten retraction.
	isChecked atomic.Bool

	mu    sync.Mutex
	state retractionState
}

// retractionState is the content of the log's file.
type retractionState struct {
	// Known has the revision of the latest retraction in each slot. The commons refuses the replay of one that the
	// user has undone, but only while it has the later revision, and an operator may delete it.
	Known map[slot]uint64 `json:"known,omitempty"`
	// Forgotten has the retractions that only a peer knew, and whose job is not identified yet. The value is true
	// if the record described one workload, and false if it described its topic.
	Forgotten map[slot]bool `json:"forgotten,omitempty"`
	// Jobs and Topics have been retracted again, and the user has not answered yet.
	Jobs   map[string]bool `json:"jobs,omitempty"`
	Topics map[string]bool `json:"topics,omitempty"`
}

func (s retractionState) clone() retractionState {
	return retractionState{writableCopy(s.Known), writableCopy(s.Forgotten), writableCopy(s.Jobs), writableCopy(s.Topics)}
}

func writableCopy[K comparable, V any](m map[K]V) map[K]V { return maps.Collect(maps.All(m)) }

func openRetractionLog(file string) (*retractionLog, error) {
	var stored retractionState
	err := statefile.ReadJSON(file, &stored)
	return &retractionLog{file: file, state: stored.clone()}, err
}

// read returns the state, which the caller must not modify.
func (l *retractionLog) read() retractionState {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.state
}

// edit adopts a change once it is on disk.
func (l *retractionLog) edit(change func(retractionState)) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	next := l.state.clone()
	change(next)
	if reflect.DeepEqual(next, l.state) {
		return nil
	}
	if err := statefile.WriteJSON(l.file, next); err != nil {
		return err
	}
	l.state = next
	return nil
}

func (l *retractionLog) noteSigned(records []*commons.Record) error {
	return l.edit(func(s retractionState) {
		for _, r := range records {
			if at := slotOf(r.Topic, r.Key); isRetraction(r) {
				s.Known[at] = max(s.Known[at], r.Revision)
			}
		}
	})
}

// noteReturned takes the node's own records that a peer has sent, and that are new to the commons.
func (l *retractionLog) noteReturned(records []*commons.Record) error {
	defer l.isChecked.Store(false)
	return l.edit(func(s retractionState) {
		for _, r := range records {
			switch at := slotOf(r.Topic, r.Key); {
			case r.Topic == commons.ControlTopic(), r.Revision <= s.Known[at]:
			case isRetraction(r):
				s.Known[at], s.Forgotten[at] = r.Revision, model.ValidatePseudonym(pseudonymIn(r.Key)) == nil
			default: // the history that made the retraction has undone it
				delete(s.Forgotten, at)
			}
		}
	})
}
