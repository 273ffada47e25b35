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

// Commons is the part of the shared store that the publisher uses.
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
	// Held describes the stored records, including retractions, as [commons.DB.Held] does. If it
	// is nil, a retraction with a wrong date is not signed again.
	Held func(match func(model.Topic) bool) []commons.Held
	// Publish stores own records in the commons and gossips them.
	Publish func(ctx context.Context, records []*commons.Record) error
	Now     func() time.Time
	// Logger reports workloads that cannot be shared. It may be nil.
	Logger *slog.Logger
	// Quota limits what is published; nil is no limit.
	Quota *Quota
	// Cache, if set, saves reading unchanged workloads after a restart.
	Cache Cache

	overQuota atomic.Int64

	mu        sync.Mutex
	summaries summaryCache
	batches   batches
	// trainer and stages keep the models that were trained last.
	trainer runtimeTrainer
	stages  stageTrainer
	// said holds the reason that was logged for each workload at the last
	// refresh.
	said map[string]string
	// saidLost is set once a mismatch with the private database has been logged.
	saidLost bool
}

// Refreshed counts the records that a refresh published. A batch that fails is
// not counted.
type Refreshed struct {
	// Shared counts new or renewed records, and Withdrawn counts retractions.
	Shared, Withdrawn int
}

// lost reports whether the published records came from a different private
// database. In that case missing runs do not imply deletion, so only the policy
// can retract the records. Once none are left, the current database becomes the
// source.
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
	if !p.saidLost && p.Logger != nil {
		p.Logger.ErrorContext(ctx, "the private database does not match the published records, so none are retracted: restore "+
			"it from a backup, or start once with policy = \"off\" under [share] to retract them all", "records", len(current))
	}
	p.saidLost = true
	return true, nil
}

// retract publishes retractions of the current records that are not wanted, in
// sorted order. They form a separate, earlier batch, so that no other failure
// can block a retraction.
func (p *Publisher) retract(ctx context.Context, current map[slot]*commons.Record, wanted map[slot]bool) (int, error) {
	return p.retractAs(ctx, p.Signer, current, wanted)
}

func (p *Publisher) retractAs(ctx context.Context, signer *commons.Signer, current map[slot]*commons.Record, wanted map[slot]bool) (int, error) {
	var records []*commons.Record
	var errs []error
	for _, s := range slices.SortedFunc(maps.Keys(current), slot.compare) {
		if wanted[s] {
			continue
		}
		r, err := p.signAs(signer, Draft{Topic: s.topic, Key: s.key, Kind: karasuv1.RecordKind_RECORD_KIND_RETRACTION})
		if err != nil {
			errs = append(errs, fmt.Errorf("retract %s: %w", s.key, err))
			continue
		}
		records = append(records, r)
	}
	n, err := p.publish(ctx, records)
	return n, errors.Join(append(errs, err)...)
}

// publish publishes records and returns their number.
func (p *Publisher) publish(ctx context.Context, records []*commons.Record) (int, error) {
	if len(records) == 0 {
		return 0, nil
	}
	if err := p.Publish(ctx, records); err != nil {
		return 0, err
	}
	return len(records), nil
}

// report logs each workload that cannot be shared, once per reason. It logs
// pseudonyms; job names appear only in the preview.
func (p *Publisher) report(ctx context.Context, withheld []Withheld) {
	said := make(map[string]string)
	for _, w := range withheld {
		if w.Err == nil {
			continue
		}
		who := p.Pseudonyms.Workload(w.Workload)
		said[who] = w.Reason
		if p.Logger != nil && p.said[who] != w.Reason {
			p.Logger.ErrorContext(ctx, "workload cannot be shared; see karasu share preview", "workload", who, "topic", w.Workload.Topic().String(), "error", w.Err)
		}
	}
	p.said = said
}

func compareTopics(a, b model.Topic) int { return cmp.Compare(a.String(), b.String()) }

type slot struct {
	topic model.Topic
	key   string
}

func (s slot) compare(o slot) int {
	return cmp.Or(compareTopics(s.topic, o.topic), cmp.Compare(s.key, o.key))
}

// current returns this node's published records that are in effect, by slot.
func (p *Publisher) current() (map[slot]*commons.Record, error) {
	return p.currentOf(p.Signer.Writer())
}

// withdrawFormer retracts what this host published under its own identity
// before it was delegated to sign for an organisation. Otherwise peers would
// weight the same runs twice.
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
