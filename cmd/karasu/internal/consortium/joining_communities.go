package consortium

import (
	"context"
	"math/rand/v2"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/config"
)

// CommunityKind says who the peers of [Joining] are.
type CommunityKind string

// The kinds of community. The first six have synthetic members, who make the mistakes of [NetworkEffect].
// In the others, real nodes publish.
const (
	FewSimilar      CommunityKind = "few-similar"
	ManySimilar     CommunityKind = "many-similar"
	FewOtherInputs  CommunityKind = "few-other-inputs"
	ManyOtherInputs CommunityKind = "many-other-inputs"
	AgreeingWrongly CommunityKind = "agreeing-wrongly"
	Misnamed        CommunityKind = "misnamed"
	Growing         CommunityKind = "growing"
	SearchedBy3     CommunityKind = "searched-3"
	SearchedBy8     CommunityKind = "searched-8"
	WeightsOf3      CommunityKind = "weights-3"
	OtherLaboratory CommunityKind = "other-laboratory"
	OtherOwners     CommunityKind = "other-owners"
)

// CommunityKinds lists the kinds in the order of the table.
func CommunityKinds() []CommunityKind {
	return []CommunityKind{SearchedBy3, SearchedBy8, WeightsOf3, FewSimilar, ManySimilar, FewOtherInputs, ManyOtherInputs, AgreeingWrongly, Misnamed, Growing, OtherLaboratory, OtherOwners}
}

const fewMembers, manyMembers, growingMembers = 3, 100, 8

// recordsOf returns the envelopes that a community has published about a job's program. There are none if the
// tables have no data for that community.
func (b Joining) recordsOf(ctx context.Context, kind CommunityKind, job joiningJob) ([][]byte, error) {
	t, w, random := b.Table, job.whole, communityRandom(job.cheapest.seed)
	itself := []*workload{w}
	otherInputs := t.otherInputsOf(w)
	switch kind {
	case FewSimilar:
		return t.syntheticRecords(w, itself, fewMembers, random)
	case ManySimilar:
		return t.syntheticRecords(w, itself, manyMembers, random)
	case FewOtherInputs:
		return t.syntheticRecords(w, otherInputs, fewMembers, random)
	case ManyOtherInputs:
		return t.syntheticRecords(w, otherInputs, manyMembers, random)
	case AgreeingWrongly:
		if unlike := unlikeGroups(itself, t.otherAlgorithms(w), random); len(unlike) > 0 {
			return t.syntheticRecords(w, unlike[0].genuine, manyMembers, random)
		}
	case Misnamed:
		return t.syntheticRecords(w, t.misnamed(otherInputs, random), manyMembers, random)
	case Growing:
		return t.newSearchers(t.jobsOf(w.program()), random).recordsOf(ctx, growingMembers)
	case SearchedBy3:
		return job.searchers.recordsOf(ctx, fewMembers)
	case SearchedBy8:
		return job.searchers.recordsOf(ctx, growingMembers)
	case WeightsOf3:
		return job.searchers.weightsOf(ctx, fewMembers)
	case OtherLaboratory:
		if b.Foreign != nil {
			return b.Foreign.laboratoryRecords(ctx, w.program())
		}
	case OtherOwners: // they are asked about their own jobs
	}
	return nil, nil
}

func communityRandom(jobSeed uint64) *rand.Rand {
	const stream = 1 << 62 // the job's noise uses the low streams
	return rand.New(rand.NewPCG(jobSeed, stream))
}

func (t *Table) otherInputsOf(w *workload) []*workload {
	return slices.DeleteFunc(t.jobsOf(w.program()), func(other *workload) bool { return other == w })
}

// misnamed returns some jobs as if each machine type had the name of another with its shape. It returns none if
// all shapes differ.
func (t *Table) misnamed(jobs []*workload, random *rand.Rand) (renamed []*workload) {
	byShape := map[model.Resources][]string{}
	for _, i := range random.Perm(len(t.machineTypes)) {
		name := t.machineTypes[i]
		byShape[t.resources[name]] = append(byShape[t.resources[name]], name)
	}
	if len(byShape) == len(t.machineTypes) {
		return nil
	}
	otherName := func(name string) string {
		alike := byShape[t.resources[name]]
		return alike[(slices.Index(alike, name)+1)%len(alike)]
	}
	for _, job := range jobs {
		w := *job
		w.curves, w.completed = map[string]curve{}, slices.Clone(job.completed)
		for name, measured := range job.curves {
			w.curves[otherName(name)] = measured
		}
		for i, c := range w.completed {
			w.completed[i].MachineType = otherName(c.MachineType)
		}
		renamed = append(renamed, &w)
	}
	return renamed
}

func (t *Table) jobsOf(program string) (jobs []*workload) {
	for i := range t.workloads {
		if w := &t.workloads[i]; w.program() == program {
			jobs = append(jobs, w)
		}
	}
	return jobs
}

// syntheticRecords lets each member publish one of some jobs under the label of the job that is asked about.
func (t *Table) syntheticRecords(asked *workload, theirs []*workload, members int, random *rand.Rand) ([][]byte, error) {
	if len(theirs) == 0 {
		return nil, nil
	}
	draws := NetworkEffect{Table: t, PeerJobs: []int{members}, JobsPerMember: 1, Seed: random.Uint64()}
	c, err := draws.draw(group{[]*workload{asked}, theirs, t.otherAlgorithms(asked)}, 0, 0)
	if err != nil {
		return nil, err
	}
	return envelopesOf(slices.Concat(c.records...)), nil
}

// laboratoryRecords returns the summaries and the runtime model of one node that has all of a program's runs.
// The runs have no arguments, like those from logs.
func (t *Table) laboratoryRecords(ctx context.Context, program string) (records [][]byte, err error) {
	var runs []model.Run
	for i, w := range t.jobsOf(program) {
		runs = append(runs, w.measuredEverywhere().runs(t.labels(w), i)...)
	}
	if len(runs) == 0 {
		return nil, nil
	}
	publish := func(d *daemon) (err error) {
		if err := d.importRuns(ctx, runs); err != nil {
			return err
		}
		records, err = d.export(ctx)
		return err
	}
	err = t.withNode(ctx, "laboratory", publish, func(c *config.Config) { c.Share.RuntimeModels = true })
	return records, err
}
