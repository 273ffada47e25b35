package share

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// Commons is the subset of [commons.DB] that the publisher uses.
type Commons interface {
	All(match func(model.Topic) bool) ([]*commons.Record, error)
	NextRevision(by commons.Writer, topic model.Topic, key string) uint64
	SigningRevision(next uint64) uint64
	Source() ([]byte, error)
	SetSource(source []byte) error
}

// Publisher signs the records that the policy allows and keeps the commons up
// to date with the private runs. It is safe for concurrent use.
type Publisher struct {
	Signer       *commons.Signer
	Organisation string
	Policy       Policy
	Pseudonyms   Pseudonymizer
	Lookup       MachineLookup
	// Stages supplies the training data for stage models. If it is nil, none are
	// built.
	Stages StageSource
	// Training supplies the finished training jobs. It may be nil.
	Training TrainingSource
	// Speeds supplies the speeds of finished training jobs. It may be nil.
	Speeds  SpeedSource
	Commons Commons
	// Held lists the stored records, including retractions; see [commons.DB.Held]. The publisher uses it
	// to find and re-sign its retractions that are dated in the future. If Held is nil, such retractions
	// are not re-signed.
	Held func(match func(model.Topic) bool) []commons.Held
	// LastsUntil is [commons.DB.LastsUntil]. It may be nil if the node has never published a lasting record.
	LastsUntil func(by commons.Writer, topic model.Topic, key string) time.Time
	// Publish stores this node's records in the commons and gossips them to peers.
	Publish func(ctx context.Context, records []*commons.Record) error
	Now     func() time.Time
	// Logger reports workloads that cannot be shared. It may be nil.
	Logger *slog.Logger
	// Quota limits how much is published. If it is nil, there is no limit.
	Quota *Quota
	// Cache, if set, lets the publisher avoid rereading unchanged workloads after a restart.
	Cache Cache
	// Ledger counts the privacy budget of [Policy.Epsilon]. If it is nil, the count is kept in memory only.
	Ledger *NoiseLedger
	// Recovered may be nil.
	Recovered Recovered

	overQuota         atomic.Int64
	hidesMachineTypes atomic.Bool
	hidesGPUTypes     atomic.Bool
	// expedited has the jobs of [Publisher.Expedite] as its keys.
	expedited sync.Map

	mu        sync.Mutex
	summaries summaryCache
	batches   batches
	// trainer caches the most recently trained runtime models.
	trainer runtimeTrainer
	// stages caches the most recently trained stage models.
	stages stageTrainer
	// loggedFailures keeps the same failure from being logged twice. It holds the reason for each workload
	// that failed in the last update, keyed by the workload's pseudonym.
	loggedFailures map[string]string
	// loggedLost is true once the publisher has logged that the private database was lost, meaning that it
	// is not the database from which the published records were derived.
	loggedLost bool
	// reviewedExact is true once the ledger has noted the summaries that were already published without noise.
	reviewedExact bool
}

// Refreshed counts the records that an update published. Records for which Publisher.Publish returned an
// error are not counted.
type Refreshed struct {
	// Shared counts new, revised and renewed records.
	Shared int
	// Withdrawn counts retractions.
	Withdrawn int
}

// lost reports whether the private database has been lost. That is the case if the published records were
// derived from another database. A missing run is then no proof that the user deleted it, so the caller
// should retract only the records that the policy forbids.
//
// If there are no published records, or their source was never stored, lost stores the current database as
// the source and returns false.
func (p *Publisher) lost(ctx context.Context, current map[slot]*commons.Record) (bool, error) {
	here := p.Pseudonyms.Source()
	source, err := p.Commons.Source()
	switch {
	case err != nil:
		return false, err
	case bytes.Equal(source, here):
		return false, nil
	case source == nil || len(current) == 0:
		return false, p.Commons.SetSource(here)
	}
	if !p.loggedLost && p.Logger != nil {
		p.Logger.ErrorContext(ctx, "the private database does not match the published records, so none are retracted: restore "+
			"it from a backup, or start once with policy = \"off\" under [share] to retract them all", "records", len(current))
	}
	p.loggedLost = true
	return true, nil
}

// retract publishes a retraction for each of the given records whose slot is not in keepSlots, and returns
// the number of retractions. They are sorted by topic and key.
//
// Retractions are published before other records, in their own call to p.Publish, so that a failure to
// publish other records cannot block them.
func (p *Publisher) retract(ctx context.Context, current map[slot]*commons.Record, keepSlots map[slot]bool) (int, error) {
	return p.retractAs(ctx, p.Signer, current, keepSlots)
}

func (p *Publisher) retractAs(ctx context.Context, signer *commons.Signer, current map[slot]*commons.Record, keepSlots map[slot]bool) (int, error) {
	var records []*commons.Record
	var errs []error
	for _, s := range slices.SortedFunc(maps.Keys(current), slot.compare) {
		if keepSlots[s] {
			continue
		}
		r, err := p.sign(signer, p.Policy, Draft{Topic: s.topic, Key: s.key, Kind: karasuv1.RecordKind_RECORD_KIND_RETRACTION}, nil)
		if err != nil {
			errs = append(errs, fmt.Errorf("retract %s: %w", s.key, err))
			continue
		}
		records = append(records, r)
	}
	n, err := p.publish(ctx, records)
	return n, errors.Join(append(errs, err)...)
}

// publish passes records to p.Publish and returns how many were published.
func (p *Publisher) publish(ctx context.Context, records []*commons.Record) (int, error) {
	if len(records) == 0 {
		return 0, nil
	}
	if err := p.Publish(ctx, records); err != nil {
		return 0, err
	}
	return len(records), nil
}

// report logs each workload that was withheld because of an error, unless the same reason was already
// logged. The log identifies a workload by its pseudonym, because job names may appear only in the
// preview.
func (p *Publisher) report(ctx context.Context, withheld []Withheld) {
	failures := make(map[string]string)
	for _, w := range withheld {
		if w.Err == nil {
			continue
		}
		who := p.Pseudonyms.Workload(w.Workload)
		failures[who] = w.Reason
		if p.Logger != nil && p.loggedFailures[who] != w.Reason {
			p.Logger.ErrorContext(ctx, "workload cannot be shared; see karasu share preview", "workload", who, "topic", w.Workload.Topic().String(), "error", w.Err)
		}
	}
	p.loggedFailures = failures
}

func compareTopics(a, b model.Topic) int { return cmp.Compare(a.String(), b.String()) }

type slot struct {
	topic model.Topic
	key   string
}

func (s slot) compare(o slot) int {
	return cmp.Or(compareTopics(s.topic, o.topic), cmp.Compare(s.key, o.key))
}

// current returns this node's published records that are in effect, indexed by topic and key.
func (p *Publisher) current() (map[slot]*commons.Record, error) {
	return p.currentOf(p.Signer.Writer())
}

// withdrawFormer retracts the records that this host published in its own name before it joined an
// organisation. The host now publishes the same runs in the organisation's name, so without the
// retractions peers would count those runs twice.
func (p *Publisher) withdrawFormer(ctx context.Context) (int, error) {
	if p.Signer.Delegation() == nil {
		return 0, nil
	}
	former, err := p.currentOf(p.Signer.Own().Writer())
	if err != nil || len(former) == 0 {
		return 0, err
	}
	return p.retractAs(ctx, p.Signer.Own(), former, nil)
}

func (p *Publisher) currentOf(by commons.Writer) (map[slot]*commons.Record, error) {
	records, err := p.Commons.All(func(model.Topic) bool { return true })
	if err != nil {
		return nil, err
	}
	current := make(map[slot]*commons.Record)
	for _, r := range records {
		if r.By() == by && r.Topic != commons.ControlTopic() {
			current[slot{r.Topic, r.Key}] = r
		}
	}
	return current, nil
}
