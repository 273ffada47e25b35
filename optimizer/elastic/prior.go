package elastic

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/throughput"
)

// Whose history a prior rests on.
const (
	fromNobody = "defaults"
	fromOthers = "jobs of other training models"
	fromPeers  = "peers' jobs of the training model"
	fromOwn    = "own jobs of the training model"
)

// Widths of the kernel around knees of other jobs, in the logarithm, and the share that
// stays uniform: of jobs of other training models and of the same one. A point estimate
// lost to rules without any model.
const (
	othersWidth, othersUniform = .7, .5
	sameWidth, sameUniform     = .5, .25
	// againWidth is that of own jobs that were described as this one is.
	againWidth = .2
	// nearness is what a step between machine types, a factor of two in cores, weighs;
	// batchStep is the factor of batches that counts as one.
	nearness  = 1. / 3
	batchStep = 16
	// vague is the standard deviation of the logarithm of a knee that is as good as unknown:
	// where nothing is known it is 1.67, and 1.3 of what all-reduce costs.
	vague = 1.2
	// unalike is how far knees on two machine types are apart of which no cap tells more.
	unalike = .5
)

// prior is what is known of a job before it runs.
type prior struct {
	weights throughput.Weights
	history string
	// jobs that the weights rest on, and the same by organisation.
	jobs   []Summary
	voices [][]Summary
	// starts says that they tell enough to start by, with at most so many units.
	starts bool
	most   float64
	cap    *KnownCap
	// unconfirmed says that it rests on fewer peers than can outvote one.
	unconfirmed bool
	// own jobs of the training model in the same mode, and peers', whatever they tell.
	own, peers []Summary
}

// prior finds the jobs that tell most of this one's knee: own ones of the training model,
// then peers', before those on machine types that say little of this one, then any of the
// same mode. A job that does not know its own knee hides nobody else's.
func (c *Controller) prior(j Job, k Knowledge) prior {
	k.Jobs = Pooled(only(k.Jobs, func(s Summary) bool { return s.Mode == j.Mode && (s.WorkerGPUs > 0) == (j.Current.Workers.Pod.GPU > 0) }))
	caps := fitCaps(j, k)
	p := prior{weights: j.law().Unknown(), history: fromNobody, most: c.policy.StartAlone, cap: knownCap(j, caps)}
	same := func(s Summary) bool { return modelRow(s.Topic) == modelRow(j.Topic) }
	p.own = only(k.Jobs, func(s Summary) bool { return same(s) && s.Own })
	p.peers = only(k.Jobs, func(s Summary) bool { return same(s) && !s.Own })
	bends := func(s Summary) bool {
		at, sd := s.bend()
		return at > 0 && sd <= vague && (s.GlobalBatch > 0) == (j.GlobalBatch > 0)
	}
	reaches := func(s Summary) bool { return bends(s) && (p.cap != nil || s.reaches(j, k.Alike)) }
	for _, source := range []struct {
		history              string
		jobs                 []Summary
		most, width, uniform float64
	}{
		{fromOwn, only(p.own, reaches), c.policy.StartOwn, sameWidth, sameUniform},
		{fromPeers, only(p.peers, reaches), c.policy.StartPeers, sameWidth, sameUniform},
		// These tell too little to start with, but something to go on with.
		{fromOwn, only(p.own, bends), c.policy.StartAlone, sameWidth, sameUniform},
		{fromPeers, only(p.peers, bends), c.policy.StartAlone, sameWidth, sameUniform},
		{fromOthers, only(k.Jobs, func(s Summary) bool { return !same(s) && bends(s) }), c.policy.StartAlone, othersWidth, othersUniform},
	} {
		if len(source.jobs) == 0 {
			continue
		}
		p.history, p.jobs, p.voices = source.history, source.jobs, voices(source.jobs)
		if p.starts = source.most > c.policy.StartAlone; p.starts {
			ran := largest(p.jobs)
			p.most = min(source.most, max(c.policy.Reach*ran, c.policy.StartAlone))
			if source.history == fromOwn && !math.IsInf(ran, 1) {
				p.most = max(p.most, ran) // one worker may have more units than the bound
			}
		}
		if !j.Mode.Servers() { // a communication share cannot express falling speed
			p.most = min(p.most, usefulUnits(p.jobs, c.policy.MaxCostRatio))
		}
		again := only(p.jobs, func(s Summary) bool { return s.again(j) })
		p.weights = throughput.Around(knees(p.voices, j, caps, source.width), source.uniform/float64(1+len(again)))
		break
	}
	p.unconfirmed = p.hearsay(j, k)
	return p
}

// largest is the most units that one of the jobs ran on.
func largest(jobs []Summary) float64 {
	var most float64
	for _, s := range jobs {
		n := s.Workers
		for _, v := range s.Speeds {
			n = max(n, v.Workers)
		}
		if n == 0 {
			return math.Inf(1) // not told
		}
		most = max(most, s.units(n))
	}
	return most
}

// usual is the median size, in units, of own jobs on this machine type where none of them
// knows its knee, as they all ran on one size; 0 where there are none.
func (p prior) usual(j Job) float64 {
	if p.history == fromOwn {
		return 0
	}
	var units []float64
	for _, s := range p.own {
		if len(s.Speeds) > 0 && s.Workers > 0 && !s.elsewhere(j) {
			units = append(units, s.units(s.Workers))
		}
	}
	if len(units) == 0 {
		return 0
	}
	slices.Sort(units)
	return units[(len(units)-1)/2]
}

func only(jobs []Summary, keep func(Summary) bool) []Summary {
	var out []Summary
	for _, s := range jobs {
		if keep(s) {
			out = append(out, s)
		}
	}
	return out
}

// hearsay says whether it rests on fewer peers than can outvote one: on their jobs, or on
// what they say of a machine type on which no own job of the training model tells anything.
func (p prior) hearsay(j Job, k Knowledge) bool {
	if p.history == fromPeers && len(p.voices) < quorum {
		return true
	}
	told := slices.ContainsFunc(p.own, func(s Summary) bool { return sameMachineType(s.MachineType, j.MachineType) && s.TellsGrowth() })
	if told || p.cap == nil && p.history != fromOwn {
		return false
	}
	peers := len(voices(only(k.Jobs, func(s Summary) bool { return !s.Own })))
	peers = max(peers, len(k.Factors))
	return peers > 0 && peers < quorum
}

// reaches says whether the knee of another job can be relied on to start with where no cap
// is known here: it ran on this machine type, or on one like it.
func (s Summary) reaches(j Job, alike []string) bool {
	return !j.Mode.Servers() || !s.elsewhere(j) || slices.Contains(alike, s.MachineType)
}

// distance of a job's machine type and batch, in steps.
func (s Summary) distance(j Job) float64 {
	var d float64
	cores := j.Current.Workers.Pod.CPU
	switch {
	case s.MachineType != "" && sameMachineType(s.MachineType, j.MachineType):
	case s.WorkerCores > 0 && cores > 0:
		d += math.Abs(math.Log2(s.WorkerCores / cores))
		if s.elsewhere(j) {
			d = max(d, .5)
		}
	default:
		d++
	}
	if gpus := j.Current.Workers.Pod.GPU; s.WorkerGPUs > 0 && gpus > 0 {
		d += math.Abs(math.Log2(float64(s.WorkerGPUs) / float64(gpus)))
	}
	if s.Batch > 0 && j.Batch > 0 {
		d += math.Abs(math.Log(float64(s.Batch)/float64(j.Batch))) / math.Log(batchStep)
	}
	return d
}

// bend is where the job's speed-up bends, as beliefs count it, and the standard deviation of
// the logarithm: its knee, or with all-reduce what stands for its share of communication.
func (s Summary) bend() (at, sd float64) {
	if s.Mode.Servers() {
		return s.Knee, s.KneeSD
	}
	return s.job().law().OnGrid(s.Communication), s.CommunicationSD
}

// elsewhere says that the job ran on another machine type; one that nobody named is taken for
// the same.
func (s Summary) elsewhere(j Job) bool {
	return s.MachineType != "" && j.MachineType != "" && !sameMachineType(s.MachineType, j.MachineType)
}

// sameMachineType compares two names as the catalog does.
func sameMachineType(a, b string) bool { return strings.EqualFold(a, b) }

// again says that this job was an own one, as far as is described.
func (s Summary) again(j Job) bool { return s.Own && s.distance(j) == 0 }

// carried is the knee of another job as it would be on the machine type of this one. A
// worker's own time for a step is inversely proportional to its cores, so that knees in
// cores are proportional to the cap.
func (s Summary) carried(j Job, caps *throughput.Caps, width float64) throughput.Known {
	at, sd := s.bend()
	if s.again(j) {
		width = againWidth
	}
	k := throughput.Known{Knee: at, SD: math.Hypot(width, sd), Weight: math.Pow(nearness, s.distance(j)) / (1 + sd)}
	if !s.elsewhere(j) {
		return k
	}
	if log, ok := caps.Between(s.MachineType, j.MachineType); ok {
		k.Knee *= math.Exp(log)
	} else {
		k.SD = math.Hypot(k.SD, unalike)
	}
	return k
}

// fitCaps fits the caps of jobs and the factors of machine types in the job's mode. What
// own jobs reached needs no word of others.
func fitCaps(j Job, k Knowledge) *throughput.Caps {
	var caps []throughput.Cap
	reached := map[string]bool{}
	all := voices(k.Jobs)
	for _, jobs := range all {
		for _, s := range jobs {
			if c, ok := capOf(s, j.Mode); ok && s.Own {
				caps = append(caps, c)
				reached[c.MachineType] = reached[c.MachineType] || c.Row == modelRow(j.Topic)
			}
		}
	}
	for i, jobs := range all {
		if jobs[0].Own {
			continue
		}
		for _, c := range peersCaps(jobs, j, voiceRow(i)) {
			if c.Row != modelRow(j.Topic) || !reached[c.MachineType] {
				caps = append(caps, c)
			}
		}
	}
	for i, author := range k.Factors {
		for _, f := range author {
			if f.Mode == j.Mode {
				caps = append(caps, throughput.Cap{Row: authorRow(i), MachineType: f.MachineType, Log: f.Log, SD: f.SD})
			}
		}
	}
	return throughput.FitCaps(j.Mode, caps)
}

// knownCap carries caps of the training model over to one server of this job.
func knownCap(j Job, caps *throughput.Caps) *KnownCap {
	if j.GlobalBatch > 0 || !j.Mode.Servers() {
		return nil
	}
	log, sd, ok := caps.Predict(modelRow(j.Topic), j.MachineType)
	if !ok {
		return nil
	}
	return &KnownCap{Log: log, SD: sd}
}

// modelRow names a training model, wherever it ran.
func modelRow(t model.Topic) string { return "model/" + t.Framework + "/" + t.Algorithm }

func authorRow(i int) string { return "author/" + strconv.Itoa(i) }

func voiceRow(i int) string { return "voice/" + strconv.Itoa(i) }
