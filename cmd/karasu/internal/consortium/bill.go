package consortium

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat"
	"gonum.org/v1/gonum/stat/distuv"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// failedRunCharge is what a production run on a size that always fails is charged, in runs on the cheapest size.
const failedRunCharge = 3

// billedJob is a job with its goal, and the noise of its runs.
type billedJob struct {
	*workload
	table *Table
	// target is in seconds; 0 is none.
	target float64
	seed   uint64
	// baseline is the size that its owner states in a search, or nil.
	baseline *karasuv1.Configuration
}

// newBilledJob returns a job with or without a target. Between a quarter and three quarters of its sizes meet a target.
func newBilledJob(t *Table, w *workload, seed uint64, targeted bool) billedJob {
	j := billedJob{workload: w, table: t, seed: seed}
	if !targeted {
		return j
	}
	var runtimes []float64
	for _, size := range j.completed {
		runtimes = append(runtimes, j.seconds(size))
	}
	slices.Sort(runtimes)
	share := 0.25 + 0.5*rand.New(rand.NewPCG(j.seed, 0)).Float64()
	// The fastest size must meet the target in most runs.
	j.target = max(stat.Quantile(share, stat.LinInterp, runtimes, nil), (1+noiseSD)*runtimes[0])
	return j
}

func (j billedJob) settings(method string) *karasuv1.SearchSettings {
	s := j.table.settings(j.workload, j.target)
	s.Method = method
	return s
}

// noisyRun is a simulated run. Its seconds are 0 if it failed.
type noisyRun struct {
	on      model.Configuration
	seconds float64
	// stopped is true if it was ended after those seconds.
	stopped bool
}

// draw returns the next run on a size. Every policy gets the same noise for the same size.
func (j billedJob) draw(c model.Configuration, earlier []noisyRun) noisyRun {
	random := rand.New(rand.NewPCG(j.seed, uint64(slices.Index(j.configurations(), c)+1)))
	noise := random.NormFloat64()
	for _, r := range earlier {
		if r.on == c {
			noise = random.NormFloat64()
		}
	}
	return noisyRun{on: c, seconds: j.seconds(c) * math.Exp(noiseSD*noise)}
}

// costOf is in the units of [Table.cost]. A failed run is charged for the job's median runtime.
func (j billedJob) costOf(r noisyRun) float64 {
	return j.table.usdPerHour[r.on.MachineType] * float64(r.on.ScaleOut) * cmp.Or(r.seconds, j.medianSeconds())
}

// bestObserved returns the size of the cheapest timely run, or else of the fastest completed one.
func (j billedJob) bestObserved(runs []noisyRun) model.Configuration {
	rank := func(r noisyRun) (group int, value float64) {
		switch {
		case r.seconds == 0:
			return 2, 0
		case j.target > 0 && r.seconds > j.target:
			return 1, r.seconds
		}
		return 0, j.costOf(r)
	}
	return slices.MinFunc(runs, func(a, b noisyRun) int {
		groupA, valueA := rank(a)
		groupB, valueB := rank(b)
		return cmp.Or(cmp.Compare(groupA, groupB), cmp.Compare(valueA, valueB))
	}).on
}

// lateShare is the share of production runs on a size that fail or miss the target.
func (j billedJob) lateShare(c model.Configuration) float64 {
	switch {
	case j.seconds(c) == 0:
		return 1
	case j.target == 0:
		return 0
	}
	return distuv.UnitNormal.CDF(math.Log(j.seconds(c)/j.target) / noiseSD)
}

// perRun is what a production run on a size is charged, in runs on the cheapest timely size. A late run
// costs one such run more.
func (j billedJob) perRun(c model.Configuration) float64 {
	if j.seconds(c) == 0 {
		return failedRunCharge
	}
	return j.table.cost(j.workload, c)/j.table.optimum(j.workload, j.target) + j.lateShare(c)
}

func (j billedJob) bestSize() model.Configuration {
	return slices.MinFunc(j.completed, func(a, b model.Configuration) int { return cmp.Compare(j.perRun(a), j.perRun(b)) })
}

// bill is what a policy costs. spent and excess are in production runs on the best size.
type bill struct {
	trials, spent float64
	// excess is what each production run costs beyond one on the best size, and late the share that is late.
	excess, late float64
	// tuned has the excess of each of the first production runs, if tuning sized them.
	tuned []float64
}

func (j billedJob) bill(trials []noisyRun, named model.Configuration) bill {
	best := j.perRun(j.bestSize())
	paid := bill{trials: float64(len(trials)), excess: j.perRun(named)/best - 1, late: j.lateShare(named)}
	for _, r := range trials {
		paid.spent += j.costOf(r) / j.table.optimum(j.workload, j.target) / best
	}
	return paid
}

// tunedBill is that of a job whose first production runs had some sizes, and whose later ones stay on another.
// Its lateness is that of the former.
func (j billedJob) tunedBill(trials, production []noisyRun, final model.Configuration) bill {
	paid := j.bill(trials, final)
	paid.late = 0
	for _, r := range production {
		one := j.bill(nil, r.on)
		paid.tuned = append(paid.tuned, one.excess)
		paid.late += one.late / float64(len(production))
	}
	return paid
}

// after returns the excess of the trials and some production runs over that many runs on the best size.
func (b bill) after(runs int) float64 {
	tuned := b.tuned[:min(runs, len(b.tuned))]
	return (b.spent + floats.Sum(tuned) + b.excess*float64(runs-len(tuned))) / float64(runs)
}

// BillRow is the result of one policy for one goal. Each figure is a mean with its standard error over the
// communities, and a share or an excess is a fraction.
type BillRow struct {
	Target bool   `json:"target"`
	Policy string `json:"policy"`
	// Trials is their number, and Spent their cost in runs on the best size.
	Trials Gain `json:"trials"`
	Spent  Gain `json:"spent"`
	// Late is the share of production runs that fail or miss the target.
	Late Gain `json:"late"`
	// The bills are the excess of the trials and so many production runs over as many runs on the best size.
	Bill10   Gain `json:"bill_10"`
	Bill100  Gain `json:"bill_100"`
	Bill1000 Gain `json:"bill_1000"`
	// Alone and Joined split Bill100 by whether the node had peers' jobs. Either is nil if it was not measured.
	Alone  *BillShare `json:"alone,omitempty"`
	Joined *BillShare `json:"joined,omitempty"`
}

// BillShare is the bill for 100 production runs of some of a row's jobs. Worst is that of the most expensive one.
type BillShare struct {
	Bill100 Gain    `json:"bill_100"`
	Worst   float64 `json:"worst"`
}

func shareOf(bills samples) *BillShare {
	if len(bills) == 0 {
		return nil
	}
	return &BillShare{Bill100: bills.estimate(), Worst: slices.Max(slices.Concat(bills...))}
}

type billTally struct {
	target                                         bool
	policy                                         string
	trials, spent, late, bill10, bill100, bill1000 samples
	alone, joined                                  samples
}

// billTallies are in the order of their first bill.
type billTallies []*billTally

func (all *billTallies) add(target bool, policy string, group, peerJobs int, paid bill) {
	i := slices.IndexFunc(*all, func(t *billTally) bool { return t.target == target && t.policy == policy })
	if i < 0 {
		i, *all = len(*all), append(*all, &billTally{target: target, policy: policy})
	}
	t := (*all)[i]
	t.trials.add(group, paid.trials)
	t.spent.add(group, paid.spent)
	t.late.add(group, paid.late)
	t.bill10.add(group, paid.after(10))
	t.bill100.add(group, paid.after(100))
	t.bill1000.add(group, paid.after(1000))
	if peerJobs == 0 {
		t.alone.add(group, paid.after(100))
	} else {
		t.joined.add(group, paid.after(100))
	}
}

func (all *billTallies) rows() (rows []BillRow) {
	for _, t := range *all {
		rows = append(rows, BillRow{
			Target: t.target, Policy: t.policy, Trials: t.trials.estimate(), Spent: t.spent.estimate(), Late: t.late.estimate(),
			Bill10: t.bill10.estimate(), Bill100: t.bill100.estimate(), Bill1000: t.bill1000.estimate(),
			Alone: shareOf(t.alone), Joined: shareOf(t.joined),
		})
	}
	return rows
}
