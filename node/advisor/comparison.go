package advisor

import (
	"cmp"
	"context"
	"maps"
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/peers/prediction"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// A comparison of forecasts tells a member what peers were worth. It is computed only when it is asked for, and decides
// nothing. It subscribes to no topic, so no peer learns of it.

const (
	// maxComparedJobs bounds the time that a comparison takes.
	maxComparedJobs = 30
	// maxExaminedJobs bounds it too, in a home whose jobs have mostly failed on their other sizes.
	maxExaminedJobs = 10 * maxComparedJobs
	// minJobsOfHome is the number of jobs from which a mean says something about a whole home.
	minJobsOfHome = 5
	// noticeableError is the difference in log error, about 1% of a runtime, from which a job counts as better or worse.
	noticeableError = 0.01
)

// CompareJob returns the comparison for one job, or nil if it has too few sizes or no peer.
func (a *Advisor) CompareJob(ctx context.Context, job string) (*karasuv1.ForecastComparison, error) {
	workloads, err := a.Runs.SelectWorkloads(ctx, private.Filter{Job: model.NormalizeName(job)})
	if err != nil {
		return nil, err
	}
	return a.compareLatest(ctx, workloads)
}

// CompareProgram returns the comparison for the caller's latest jobs of a program, or nil if none has one.
func (a *Advisor) CompareProgram(ctx context.Context, program labels.Label) (*karasuv1.ForecastComparison, error) {
	workloads, err := a.callersWorkloads(ctx)
	if err != nil {
		return nil, err
	}
	return a.compareLatest(ctx, slices.DeleteFunc(workloads, func(w private.WorkloadCount) bool {
		return !a.Labels.Same(program, labels.Of(w.Workload.Topic()))
	}))
}

// CompareHome returns the comparison for the caller's latest jobs, or nil if too few have one. It also names the programs
// of the caller's jobs that no peer has.
func (a *Advisor) CompareHome(ctx context.Context) (_ *karasuv1.ForecastComparison, withoutPeers []string, _ error) {
	workloads, err := a.callersWorkloads(ctx)
	if err != nil {
		return nil, nil, err
	}
	spelling, elsewhere := map[labels.Program]labels.Label{}, a.unstored()
	for _, label := range slices.Backward(labelsOf(workloads)) {
		spelling[a.Labels.Program(label)] = label
	}
	for program, label := range spelling {
		isStored, err := a.hasPeer(program)
		if err != nil {
			return nil, nil, err
		}
		if !isStored && len(elsewhere.spellingsOf(program)) == 0 {
			withoutPeers = append(withoutPeers, label.String())
		}
	}
	slices.Sort(withoutPeers)
	comparison, err := a.compareLatest(ctx, workloads)
	if comparison.GetJobs() < minJobsOfHome {
		comparison = nil
	}
	return comparison, withoutPeers, err
}

// callersWorkloads lists those of a site's user, and all for the operator.
func (a *Advisor) callersWorkloads(ctx context.Context) ([]private.WorkloadCount, error) {
	return a.Runs.SelectWorkloads(ctx, private.Filter{JobPrefix: users.From(ctx).Prefix()})
}

// labelsOf returns the sorted labels of those workloads that have them.
func labelsOf(workloads []private.WorkloadCount) []labels.Label {
	found := map[labels.Label]bool{}
	for i := range workloads {
		if topic := workloads[i].Workload.Topic(); topic.IsLabelled() {
			found[labels.Of(topic)] = true
		}
	}
	return slices.SortedFunc(maps.Keys(found), labels.Label.Compare)
}

// isOfPeer reports whether a related job is another organisation's, and not that of another host of this one.
func (a *Advisor) isOfPeer(s *search.Support) bool {
	return s.Author != "" && s.OwnerID() != a.Self().Organisation.String()
}

// hasPeer reports whether a record of another organisation about a program is stored, and not ignored.
func (a *Advisor) hasPeer(program labels.Program) (bool, error) {
	published, err := a.peers.Of(program)
	if err != nil {
		return false, err
	}
	return len(published.ModelSpellings) > 0 || slices.ContainsFunc(published.Jobs, func(s search.Support) bool { return a.isOfPeer(&s) }), nil
}

// latestWithPeers names the jobs of some workloads that have a peer and may have enough sizes, latest first.
func (a *Advisor) latestWithPeers(workloads []private.WorkloadCount) (names []string, err error) {
	hasPeer := map[labels.Label]bool{}
	for _, label := range labelsOf(workloads) {
		if hasPeer[label], err = a.hasPeer(a.Labels.Program(label)); err != nil {
			return nil, err
		}
	}
	type job struct {
		sizes  int
		latest private.WorkloadCount
	}
	jobs := map[string]job{}
	for _, w := range workloads {
		if topic := w.Workload.Topic(); topic.IsLabelled() && hasPeer[labels.Of(topic)] {
			j := jobs[w.Workload.Job]
			j.sizes += w.Configurations // a job with a new dataset each day has one size in each workload
			if w.Last.After(j.latest.Last) {
				j.latest = w
			}
			jobs[w.Workload.Job] = j
		}
	}
	maps.DeleteFunc(jobs, func(_ string, j job) bool { return j.sizes < minHindcastSizes })
	return slices.SortedFunc(maps.Keys(jobs), func(x, y string) int {
		return cmp.Or(jobs[y].latest.Last.Compare(jobs[x].latest.Last), cmp.Compare(x, y))
	}), nil
}

// compareLatest sums up the hindcasts of the latest jobs of some workloads. It returns nil if there are none.
func (a *Advisor) compareLatest(ctx context.Context, workloads []private.WorkloadCount) (*karasuv1.ForecastComparison, error) {
	names, err := a.latestWithPeers(workloads)
	if err != nil {
		return nil, err
	}
	names = names[:min(len(names), maxExaminedJobs)]
	ctx = ForManyJobs(ctx)
	var found []*hindcast
	for len(names) > 0 && len(found) < maxComparedJobs {
		more := make([]*hindcast, min(len(names), maxComparedJobs-len(found)))
		heldOut, byModel := heldOutWith(names[:len(more)], workloads), map[prediction.JobSet][]int{}
		for i, name := range names[:len(more)] {
			byModel[heldOut[name]] = append(byModel[heldOut[name]], i)
		}
		// A fit takes one core, and few models stay in memory, so each core works through the jobs of one model.
		var group errgroup.Group
		group.SetLimit(runtime.GOMAXPROCS(0))
		for without, positions := range byModel {
			group.Go(func() (err error) {
				for _, i := range positions {
					if more[i], err = a.hindcastOf(ctx, names[i], without); err != nil {
						break
					}
				}
				return err
			})
		}
		if err := group.Wait(); err != nil {
			return nil, err
		}
		names = names[len(more):]
		found = append(found, slices.DeleteFunc(more, func(h *hindcast) bool { return h == nil })...)
	}
	return comparisonOf(found), nil
}

// heldOutWith returns, for each of some jobs, those that its model lacks. Fitting that model takes most of a hindcast's time, and
// it has room for only a sample of a program's jobs. If enough others remain to fill that, the jobs therefore share one model.
func heldOutWith(names []string, workloads []private.WorkloadCount) map[string]prediction.JobSet {
	compared, others := map[labels.Label][]string{}, map[labels.Label]int{}
	for i := range workloads {
		w := &workloads[i]
		if label := labels.Of(w.Workload.Topic()); slices.Contains(names, w.Workload.Job) {
			compared[label] = append(compared[label], w.Workload.Job)
		} else if w.Configurations >= minHindcastSizes {
			others[label]++
		}
	}
	heldOut := map[string]prediction.JobSet{}
	for _, name := range names {
		heldOut[name] = prediction.JobSetOf(name)
	}
	for _, label := range slices.SortedFunc(maps.Keys(compared), labels.Label.Compare) {
		if shared := prediction.JobSetOf(compared[label]...); others[label] >= prediction.MaxPriorContexts {
			for _, name := range compared[label] {
				heldOut[name] = shared
			}
		}
	}
	return heldOut
}

func comparisonOf(all []*hindcast) *karasuv1.ForecastComparison {
	if len(all) == 0 {
		return nil
	}
	out := &karasuv1.ForecastComparison{Jobs: uint32(len(all))}
	for _, h := range all {
		out.Sizes += uint32(h.sizes)
		out.LogErrorWithPeers += h.withPeers / float64(len(all))
		out.LogErrorWithoutPeers += h.withoutPeers / float64(len(all))
		switch change := h.withPeers - h.withoutPeers; {
		case change <= -noticeableError:
			out.BetterJobs++
		case change >= noticeableError:
			out.WorseJobs++
		}
	}
	return out
}
