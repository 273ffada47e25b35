package consortium

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
)

// peerConfigurations is the number of random configurations on which a peer has run each of its jobs.
const peerConfigurations = 8

// failedSeconds is the runtime that is reported for a failed run.
const failedSeconds = 60

// trial is one newcomer with its peers.
type trial struct {
	// peers has the jobs of each organisation.
	peers [][]*workload
	// asked are the jobs that the newcomer asks about.
	asked []*workload
}

// programs returns the table's workloads by program, shuffled.
func (t *Table) programs(random *rand.Rand) (out [][]*workload) {
	groups := map[string][]*workload{}
	for i := range t.workloads {
		w := &t.workloads[i]
		groups[w.program()] = append(groups[w.program()], w)
	}
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		out = append(out, shuffled(groups[name], random))
	}
	return shuffled(out, random)
}

func shuffled[T any](all []T, random *rand.Rand) []T {
	random.Shuffle(len(all), func(i, k int) { all[i], all[k] = all[k], all[i] })
	return all
}

// sameProgramTrials gives each of some organisations one job of each program that has more jobs than
// that. In the second trial they get other jobs, so that the newcomer asks about those of the first.
func (t *Table) sameProgramTrials(organisations int, random *rand.Rand) []trial {
	trials := []trial{{peers: make([][]*workload, organisations)}, {peers: make([][]*workload, organisations)}}
	for _, jobs := range t.programs(random) {
		for i := 0; i < len(trials) && len(jobs) > organisations; i++ {
			for k := range organisations {
				trials[i].peers[k] = append(trials[i].peers[k], jobs[k])
			}
			trials[i].asked = append(trials[i].asked, jobs[organisations:]...)
			slices.Reverse(jobs)
		}
	}
	return trials
}

// unrelatedTrials asks about half of the programs while peers have published the other half, and
// then the other way round.
func (t *Table) unrelatedTrials(random *rand.Rand) []trial {
	programs := t.programs(random)
	if len(programs) < 2 {
		return nil
	}
	some, others := slices.Concat(programs[:len(programs)/2]...), slices.Concat(programs[len(programs)/2:]...)
	return []trial{{spread(some), others}, {spread(others), some}}
}

// foreignTrials asks about the jobs whose program another table has too, while peers have published those.
func (t *Table) foreignTrials(other *Table, random *rand.Rand) []trial {
	var published, asked []*workload
	for _, theirs := range other.programs(random) {
		before := len(asked)
		for i := range t.workloads {
			if w := &t.workloads[i]; w.program() == theirs[0].program() {
				asked = append(asked, w)
			}
		}
		if len(asked) > before {
			published = append(published, theirs[:min(len(theirs), organisations)]...)
		}
	}
	return []trial{{spread(published), asked}}
}

// spread deals jobs out to the organisations.
func spread(jobs []*workload) [][]*workload {
	out := make([][]*workload, min(organisations, len(jobs)))
	for i, w := range jobs {
		out[i%len(out)] = append(out[i%len(out)], w)
	}
	return out
}

// labels describes a workload as a job on the table's infrastructure.
func (t *Table) labels(w *workload) model.Workload {
	return model.Workload{Infrastructure: t.infrastructure, Framework: w.Framework, Algorithm: w.Algorithm, Job: w.name, InputBytes: w.maxInputBytes}
}

// peerRuns returns a peer's noisy runs of a job, on the days before a time.
func (t *Table) peerRuns(w *workload, random *rand.Rand, now time.Time) (runs []model.Run) {
	all := shuffled(w.configurations(), random)
	for i, c := range all[:min(len(all), peerConfigurations)] {
		r := model.Run{Workload: t.labels(w), Configuration: c, Start: now.AddDate(0, 0, -i-1), Outcome: model.OK}
		r.RuntimeSeconds = w.seconds(c) * math.Exp(noiseSD*random.NormFloat64())
		if r.RuntimeSeconds == 0 {
			r.Outcome, r.RuntimeSeconds = model.Failed, failedSeconds
		}
		runs = append(runs, r)
	}
	return runs
}
