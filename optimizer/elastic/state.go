package elastic

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/throughput"
)

// State is everything a controller knows.
type State struct {
	// Jobs by ID.
	Jobs []JobState `json:"jobs"`
}

// JobState is everything that is known of one job. It holds no pointers into the
// controller.
type JobState struct {
	Job     Job       `json:"job"`
	Started time.Time `json:"started"`
	// Plan is the one decided last.
	Plan Plan `json:"plan"`
	// Chosen is what Plan would be if the job's bounds had never cut or raised it: where they
	// change, the plan follows from this. States that were stored without it have none.
	Chosen Plan `json:"chosen,omitzero"`
	// Prior of the knee at the start, by whose history, and the cap that is known from
	// elsewhere.
	Prior   throughput.Weights `json:"prior"`
	History string             `json:"history"`
	// Communication says that the prior is one of shares of communication. All-reduce jobs
	// that were stored without it have one of knees, which tells nothing of them.
	Communication bool      `json:"communication,omitempty"`
	Cap           *KnownCap `json:"cap,omitempty"`
	// Unconfirmed says that prior and cap rest on fewer peers than can outvote one.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
	// LastChange of the size and how many there were.
	LastChange time.Time `json:"last_change"`
	Changes    int       `json:"changes"`
	// Reports that were taken, the last one without its pods, and speeds by size.
	Reports int     `json:"reports"`
	Last    *Report `json:"last,omitempty"`
	Speeds  []Speed `json:"speeds,omitempty"`
	// Ran are the changes of the workers that ran.
	Ran []Ran `json:"ran,omitempty"`
	// Pushes that were made since FirstProgress, a share of the job, was reported.
	Pushes        float64 `json:"pushes,omitempty"`
	FirstProgress float64 `json:"first_progress,omitempty"`
	// Memory of both roles.
	Workers RoleMemory `json:"workers"`
	Servers RoleMemory `json:"servers"`
	// Hot servers and Slow workers, suspected in the last reports.
	Hot  []HotPod  `json:"hot,omitempty"`
	Slow []Suspect `json:"slow,omitempty"`
	// HotPushes is the pushes a second that hot servers took when they last got more; 0 is
	// never.
	HotPushes float64 `json:"hot_pushes,omitempty"`
	// LastReplacement of slow workers, and how many of them followed each other closely.
	LastReplacement time.Time `json:"last_replacement"`
	Replacements    int       `json:"replacements,omitempty"`
	// Wanted is the workers that it would have started with on an empty cluster and without a
	// least number, while it waits for room for them; 0 is none.
	Wanted int `json:"wanted,omitempty"`
	// Pending since then for want of room; Ceiling is the size that had room, until the
	// time after it.
	Pending      time.Time `json:"pending"`
	Ceiling      int       `json:"ceiling,omitempty"`
	CeilingUntil time.Time `json:"ceiling_until"`
	Evicted      time.Time `json:"evicted"`
	// Events that were taken, so that none counts twice.
	Events []Event `json:"events,omitempty"`
	// Tried are resizes that were decided, so that none repeats on the same evidence.
	Tried []Tried `json:"tried,omitempty"`
	// Decisions that changed something, the last ones; Number counts all.
	Decisions []Decision `json:"decisions,omitempty"`
	Number    int        `json:"number"`
	// LastDecision may be one that changed nothing.
	LastDecision Decision `json:"last_decision"`
	// Past holds the speeds of earlier jobs like this one. They are not part of the job's Summary.
	Past []Speed `json:"past,omitempty"`
	// Relative holds speeds by ascending size that the plan took from peers or stored runs. Only their
	// ratios have a meaning. They are not part of the job's Summary either.
	Relative []Speed `json:"relative,omitempty"`
	// Price of the machine type, and the cost up to the last report.
	Price    Price   `json:"price,omitzero"`
	SpentUSD float64 `json:"spent_usd,omitempty"`
	// Slowdown is ln(current speed / speed in Speeds) at every size, at most 0.
	Slowdown float64 `json:"slowdown,omitempty"`
	// LostShare is the recent share of speed, from 0 to below 1, lost in bursts too short to be a Slowdown.
	LostShare float64 `json:"lost_share,omitempty"`
	// Deviation is a change of speed that is not confirmed yet, and SpeedChange the last confirmed one.
	Deviation   Deviation   `json:"deviation,omitzero"`
	SpeedChange SpeedChange `json:"speed_change,omitzero"`
	// Timeline measures the pauses on the current size. Pauses are those on the job's earlier sizes, and
	// PastPauses those of earlier jobs like this one, by ascending size.
	Timeline   Timeline `json:"timeline,omitzero"`
	Pauses     []Pause  `json:"pauses,omitempty"`
	PastPauses []Pause  `json:"past_pauses,omitempty"`
	// Exhausted is the size at which this job ran out of memory. Plans have more than RuledOut
	// workers, which covers earlier jobs' failures too, but none that more workers would not remedy.
	Exhausted Exhaustion `json:"exhausted,omitzero"`
	RuledOut  int        `json:"ruled_out,omitempty"`
	// RuledOutOtherwise is what RuledOut would be without this job's own lack of GPU memory.
	RuledOutOtherwise int `json:"ruled_out_otherwise,omitempty"`
	// FittedBatch is the largest batch per GPU with which earlier own jobs of the model have run; 0 is none.
	FittedBatch int `json:"fitted_batch,omitempty"`
}

// KnownCap is the most pushes a second of one server, known from elsewhere: the
// logarithm and its standard deviation.
type KnownCap struct {
	Log float64 `json:"log"`
	SD  float64 `json:"sd"`
}

// Speed is what was measured at one size.
type Speed struct {
	Workers int `json:"workers"`
	// Servers that ran then; 0 is unknown.
	Servers int `json:"servers,omitempty"`
	// Minutes measured, at most maxMinutes; Log is the mean of ln(pushes a second).
	Minutes float64 `json:"minutes"`
	Log     float64 `json:"log"`
	// Against is for how many minutes in a row reports have contradicted the mean: they were
	// faster or, if it is negative, slower.
	Against float64 `json:"against,omitempty"`
	// Source is set for a past speed that no identical own job measured.
	Source SpeedSource `json:"source,omitempty"`
	// Slowed marks a size that ran only during a slowdown, for which Log is corrected.
	Slowed bool `json:"slowed,omitempty"`
	// Straggling is the mean log speed that was lost by waiting for a straggler. Log is corrected for it.
	Straggling float64 `json:"straggling,omitempty"`
}

func (v Speed) valid() bool {
	const maxLog = 100
	sizeValid := v.Workers >= 1 && max(v.Workers, v.Servers) <= MaxReplicas && v.Servers >= 0
	minutesValid := v.Minutes > 0 && v.Minutes <= maxMinutes && math.Abs(v.Against) <= maxMinutes
	logsValid := math.Abs(v.Log) < maxLog && v.Straggling >= 0 && v.Straggling < maxLog
	return sizeValid && minutesValid && logsValid
}

// RoleMemory is what is known of one role's memory.
type RoleMemory struct {
	Use throughput.Memory `json:"use"`
	// Floor is the limit that did not suffice, in bytes; 0 is none.
	Floor float64 `json:"floor,omitempty"`
	// Exceeded is set from a pod's running out of memory until it was repaired.
	Exceeded bool `json:"exceeded,omitempty"`
	// Changed is when the plan's limit last was, Least the smallest use reported since, in
	// bytes; 0 is none.
	Changed time.Time `json:"changed"`
	Least   float64   `json:"least,omitempty"`
}

// Suspect is a pod and how many reports in a row it was seen so.
type Suspect struct {
	Pod   string  `json:"pod"`
	Times int     `json:"times"`
	Value float64 `json:"value,omitempty"`
}

// HotPod is a parameter server that uses nearly all of its cores.
type HotPod struct {
	Suspect
	// Since is the first of the reports in a row.
	Since time.Time `json:"since,omitzero"`
	// Cores that it may use, and the mean of the pushes a second in these reports.
	Cores  float64 `json:"cores,omitempty"`
	Pushes float64 `json:"pushes,omitempty"`
}

// Tried is a resize that was decided.
type Tried struct {
	From  int       `json:"from"`
	To    int       `json:"to"`
	Times int       `json:"times"`
	Last  time.Time `json:"last"`
	// Reports that there were then.
	Reports int `json:"reports"`
}

// Bounds of a job's state.
const (
	maxDecisions = 100
	maxEvents    = 64
	maxSpeeds    = 64
	maxTried     = 256
	// maxNamed servers of a plan have more cores than the others, by name: each decision
	// holds them twice.
	maxNamed = 256
	// maxMinutes of one size count: older ones fade, so that a speed that changes shows.
	maxMinutes = 60
)

// Decided is the last decision that changed something.
func (s *JobState) Decided() Decision {
	if n := len(s.Decisions); n > 0 {
		return s.Decisions[n-1]
	}
	return s.LastDecision
}

// memory of a role.
func (s *JobState) memory(r Role) *RoleMemory {
	if r == Server {
		return &s.Servers
	}
	return &s.Workers
}

// Same says that nothing happened between two states of one job but decisions that changed
// nothing.
func (s *JobState) Same(t *JobState) bool {
	sameSlowdown := s.Slowdown == t.Slowdown && s.LostShare == t.LostShare && s.Deviation == t.Deviation && s.SpeedChange == t.SpeedChange
	sameExhaustion := s.Exhausted == t.Exhausted && s.RuledOut == t.RuledOut && s.RuledOutOtherwise == t.RuledOutOtherwise
	samePauses := s.Timeline.equal(t.Timeline) && slices.Equal(s.Pauses, t.Pauses) && slices.Equal(s.PastPauses, t.PastPauses)
	return sameSlowdown && sameExhaustion && samePauses && s.Started.Equal(t.Started) && s.Job.Told == t.Job.Told && s.Reports == t.Reports && s.Number == t.Number && s.Changes == t.Changes && s.LastChange.Equal(t.LastChange) &&
		s.Pushes == t.Pushes && s.FirstProgress == t.FirstProgress && s.Workers == t.Workers && s.Servers == t.Servers &&
		s.Wanted == t.Wanted && s.Unconfirmed == t.Unconfirmed && s.Pending.Equal(t.Pending) && s.Ceiling == t.Ceiling && s.CeilingUntil.Equal(t.CeilingUntil) &&
		s.Evicted.Equal(t.Evicted) && s.Plan.Equal(t.Plan) && slices.Equal(s.Speeds, t.Speeds) && slices.Equal(s.Hot, t.Hot) && s.HotPushes == t.HotPushes &&
		slices.Equal(s.Relative, t.Relative) && slices.Equal(s.Slow, t.Slow) && s.Replacements == t.Replacements && s.LastReplacement.Equal(t.LastReplacement) && slices.Equal(s.Tried, t.Tried) && sameEvents(s.Events, t.Events)
}

// sameEvents compares lists of which each event is added to the end.
func sameEvents(a, b []Event) bool {
	return len(a) == len(b) && (len(a) == 0 || a[len(a)-1] == b[len(b)-1])
}

// Validate checks a state that was stored.
func (s JobState) Validate() error {
	err := s.Job.validate()
	if err == nil {
		err = s.check()
	}
	if err != nil {
		return fmt.Errorf("state of job %q: %w", model.Clip(s.Job.ID), err)
	}
	return nil
}

func (s JobState) check() error {
	for _, p := range []Plan{s.Plan, s.Chosen} {
		if err := p.Validate(); err != nil {
			return err
		}
	}
	if err := s.Prior.Validate(); err != nil {
		return fmt.Errorf("%w: %w", err, ErrInvalid)
	}
	if s.Cap != nil && !(math.Abs(s.Cap.Log) < 100 && s.Cap.SD > 0 && s.Cap.SD < 100) {
		return fmt.Errorf("cap is out of range: %w", ErrInvalid)
	}
	if s.Last != nil {
		if err := s.Last.validate(); err != nil {
			return err
		}
	}
	if s.Last == nil && (s.Reports > 0 || len(s.Speeds) > 0 || s.Workers.Use.N+s.Servers.Use.N > 0) {
		return fmt.Errorf("the last report is missing: %w", ErrInvalid)
	}
	if s.Reports < 0 || s.Changes < 0 || s.Number < 0 || s.Ceiling < 0 || s.Replacements < 0 || s.Wanted < 0 || s.Wanted > MaxReplicas {
		return fmt.Errorf("a counter is out of range: %w", ErrInvalid)
	}
	for _, t := range s.Tried {
		if t.Times < 0 || t.From < 0 || t.To < 0 {
			return fmt.Errorf("a resize from %d to %d was tried %d times: %w", t.From, t.To, t.Times, ErrInvalid)
		}
	}
	for _, n := range []struct{ have, most int }{
		{len(s.Decisions), maxDecisions}, {len(s.Events), maxEvents}, {len(s.Speeds), maxSpeeds}, {len(s.Past), maxSpeeds},
		{len(s.Relative), maxSpeeds}, {len(s.Tried), maxTried}, {len(s.Ran), maxRan}, {len(s.Hot), MaxPods}, {len(s.Slow), MaxPods},
	} {
		if n.have > n.most {
			return fmt.Errorf("%d entries exceed the limit of %d: %w", n.have, n.most, ErrInvalid)
		}
	}
	for _, v := range slices.Concat(s.Speeds, s.Past, s.Relative) {
		if !v.valid() {
			return fmt.Errorf("speed of %d workers is out of range: %w", v.Workers, ErrInvalid)
		}
	}
	for _, m := range []RoleMemory{s.Workers, s.Servers} {
		if m.Use.Validate() != nil || !(m.Floor >= 0 && m.Floor <= MaxBytes && m.Least >= 0 && m.Least <= MaxBytes) {
			return fmt.Errorf("memory is out of range: %w", ErrInvalid)
		}
	}
	if !(s.Pushes >= 0 && s.FirstProgress >= 0 && s.HotPushes >= 0 && s.SpentUSD >= 0) || math.IsInf(s.Pushes+s.FirstProgress+s.HotPushes+s.SpentUSD, 0) {
		return fmt.Errorf("progress is out of range: %w", ErrInvalid)
	}
	return cmp.Or(s.checkSlowdown(), s.checkPauses(), s.checkExhaustion(), s.Price.validate())
}
