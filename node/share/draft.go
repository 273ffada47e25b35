package share

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/gp"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// Draft is an unsigned record that the policy allows to be published.
type Draft struct {
	Topic model.Topic
	Kind  karasuv1.RecordKind
	Key   string
	// Body is the deterministic encoding of the message below.
	Body []byte
	// Exactly one of these is set.
	Summary    *karasuv1.RunSummary
	Model      *karasuv1.SupportModel
	Runtime    *karasuv1.RuntimeModel
	Stage      *karasuv1.StageModel
	Throughput *karasuv1.Throughput
	Speeds     *karasuv1.TrainingSpeeds

	// of is the workload; nil for a record about a whole topic.
	of *model.Workload
	// basis counts the runs or jobs that the draft is based on, and
	// configurations counts the workload's configurations with a runtime.
	basis, configurations int
	// expires, if set, caps the record's lifetime so that it frees its place in the quota.
	expires time.Time
}

// Withheld is a workload that is not published, or only in part. A workload
// without a job stands for its whole topic.
type Withheld struct {
	Workload model.Workload
	Reason   string
	// Err is why preparing the workload failed. It is nil if the policy withholds
	// the workload.
	Err error
}

const reasonOff = "sharing is off for its topic"

// Prepare applies the policy to all runs of the organisation. It is a pure
// function, and both results are in workload order. A workload that cannot be
// published does not block the others.
func Prepare(runs []model.Run, policy Policy, p Pseudonymizer, lookup MachineLookup) ([]Draft, []Withheld) {
	return prepareWith(runs, policy, p, func(g Group) (model.Summary, bool) { return Summarize(g, p, lookup) })
}

func prepareWith(runs []model.Run, policy Policy, p Pseudonymizer, summarize func(Group) (model.Summary, bool)) ([]Draft, []Withheld) {
	var drafts []Draft
	var withheld []Withheld
	for _, g := range GroupRuns(runs) {
		mode := policy.ModeFor(g.Workload.Topic())
		if mode == Off {
			withheld = append(withheld, Withheld{Workload: g.Workload, Reason: reasonOff})
			continue
		}
		summary, ok := summarize(g)
		if n := observedRuns(summary); !ok || n < policy.MinimumRuns {
			withheld = append(withheld, Withheld{Workload: g.Workload, Reason: tooFewRuns(g, n, policy.MinimumRuns)})
			continue
		}
		made, err := draft(summary, mode, policy, p)
		if err != nil {
			withheld = append(withheld, unfit(g.Workload, err))
		}
		w := g.Workload // a copy, so that drafts do not keep the runs alive
		for _, d := range made {
			d.of, d.basis, d.configurations = &w, len(g.Runs), distinctObserved(summary)
			drafts = append(drafts, d)
		}
	}
	return drafts, withheld
}

// tooFewRuns explains why a group has fewer usable runs than the policy's minimum.
func tooFewRuns(g Group, usable, minimum int) string {
	specified := func(r model.Run) bool { return r.Configuration.MachineType != catalog.Unspecified }
	if !slices.ContainsFunc(g.Runs, specified) {
		return "its machine type is unspecified, so peers could not use its runs; state the type, or import the job's event logs"
	}
	return fmt.Sprintf("%d runs with a runtime on known machine types; the policy requires %d", usable, minimum)
}

// unfit withholds a workload because of an error.
func unfit(w model.Workload, err error) Withheld {
	return Withheld{Workload: w, Reason: err.Error(), Err: err}
}

// draft returns the publishable records of a workload, and an error for those
// that could not be built.
func draft(s model.Summary, mode Mode, policy Policy, p Pseudonymizer) ([]Draft, error) {
	addNoise(&s, p, policy.NoiseScale())
	if policy.Epsilon > 0 {
		dropMetrics(&s)
	}
	fit(&s)
	quantiseSummary(&s)
	// Omit a mean log runtime that peers would reject. The relative runtimes
	// remain valid.
	if !policy.Absolute || !(math.Abs(s.Level) <= model.MaxLevel) {
		s.Absolute, s.Level = false, 0
	}
	if !policy.ExactSizes {
		s.ExactInputBytes = 0
	}
	if err := s.Validate(); err != nil {
		return nil, fmt.Errorf("its summary would be rejected: %w", err)
	}
	var out []Draft
	var errs []error
	if mode.summaries() {
		d := Draft{Topic: s.Topic, Kind: karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY, Key: commons.SummaryKey(s.Pseudonym), Summary: commons.EncodeSummary(s)}
		if err := d.encode(d.Summary); err != nil {
			errs = append(errs, fmt.Errorf("its summary cannot be encoded: %w", err))
		} else {
			out = append(out, d)
		}
	}
	if mode.models() && distinctObserved(s) >= DefaultMinimumRuns {
		d, err := draftModel(s)
		if err != nil {
			errs = append(errs, fmt.Errorf("its model cannot be fitted: %w", err))
		} else {
			out = append(out, d)
		}
	}
	return out, errors.Join(errs...)
}

func draftModel(s model.Summary) (Draft, error) {
	weights, err := gp.TrainSupport(s.Points)
	if err != nil {
		return Draft{}, err
	}
	quantiseSupport(weights)
	d := Draft{
		Topic: s.Topic, Kind: karasuv1.RecordKind_RECORD_KIND_SUPPORT_MODEL, Key: commons.ModelKey(s.Pseudonym),
		Model: commons.EncodeModel(s.Pseudonym, s.InputSizeLog2, s.ExactInputBytes, weights),
	}
	return d, d.encode(d.Model)
}

// workload returns the draft's workload, or the placeholder of its topic.
func (d *Draft) workload() model.Workload {
	if d.of == nil {
		return topicWorkload(d.Topic)
	}
	return *d.of
}

// Job returns the private name of the draft's job, or "" for a record about a whole topic.
func (d *Draft) Job() string { return d.workload().Job }

func (d *Draft) slot() slot { return slot{d.Topic, d.Key} }

func (d *Draft) encode(m proto.Message) (err error) {
	d.Body, err = proto.MarshalOptions{Deterministic: true}.Marshal(m)
	return err
}

// decode restores the message of a workload's draft from its body.
func (d *Draft) decode() error {
	switch d.Kind {
	case karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY:
		d.Summary = new(karasuv1.RunSummary)
		return proto.Unmarshal(d.Body, d.Summary)
	case karasuv1.RecordKind_RECORD_KIND_SUPPORT_MODEL:
		d.Model = new(karasuv1.SupportModel)
		return proto.Unmarshal(d.Body, d.Model)
	default:
		return nil
	}
}

func observedRuns(s model.Summary) int {
	n := 0
	for _, p := range s.Points {
		n += p.OK + p.Timeout
	}
	return n
}

func distinctObserved(s model.Summary) int {
	n := 0
	for _, p := range s.Points {
		if p.Observed() {
			n++
		}
	}
	return n
}
