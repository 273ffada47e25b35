package advisor

import (
	"cmp"

	"github.com/karasu-project/karasu/model/ensemble"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// maxOutliers bounds the workloads that a description names; commons.proto states it for clients.
const maxOutliers = 8

// WorkloadID identifies a published workload by its organisation's id and its pseudonym.
type WorkloadID struct{ Organisation, Pseudonym string }

func agrees(j search.PooledJob) bool { return ensemble.Agrees(j.Agreement) }

// agreesOnTheWhole reports whether at least half of an organisation's jobs agree.
func agreesOnTheWhole(agreeing, all uint32) bool { return 2*agreeing >= all }

// verdictsOf judges each organisation. Own jobs count for the id self.
func verdictsOf(jobs []search.PooledJob, self string) map[string]karasuv1.Verdict {
	all, agreeingJobs := map[string]uint32{}, map[string]uint32{}
	for _, j := range jobs {
		id := cmp.Or(j.Owner, self)
		if all[id]++; agrees(j) {
			agreeingJobs[id]++
		}
	}
	agreeing := 0
	for id, count := range all {
		if agreesOnTheWhole(agreeingJobs[id], count) {
			agreeing++
		}
	}
	verdicts := make(map[string]karasuv1.Verdict, len(all))
	for id, count := range all {
		switch {
		case len(all) < 2:
			verdicts[id] = karasuv1.Verdict_VERDICT_UNSPECIFIED
		case agreeing < 2:
			verdicts[id] = karasuv1.Verdict_VERDICT_DISPUTED
		case agreesOnTheWhole(agreeingJobs[id], count):
			verdicts[id] = karasuv1.Verdict_VERDICT_AGREES
		default:
			verdicts[id] = karasuv1.Verdict_VERDICT_DISAGREES
		}
	}
	return verdicts
}

// workloadVerdictsOf judges each job by itself, once its organisation can be compared with others that agree.
func workloadVerdictsOf(jobs []search.PooledJob, byOrganisation map[string]karasuv1.Verdict, self string) map[WorkloadID]karasuv1.Verdict {
	verdicts := make(map[WorkloadID]karasuv1.Verdict, len(jobs))
	for _, j := range jobs {
		id := WorkloadID{cmp.Or(j.Owner, self), j.Workload}
		switch v := byOrganisation[id.Organisation]; {
		case v == karasuv1.Verdict_VERDICT_UNSPECIFIED || v == karasuv1.Verdict_VERDICT_DISPUTED:
			verdicts[id] = v
		case agrees(j):
			verdicts[id] = karasuv1.Verdict_VERDICT_AGREES
		default:
			verdicts[id] = karasuv1.Verdict_VERDICT_DISAGREES
		}
	}
	return verdicts
}

// judge sets the verdicts of a program's organisations and workloads. It needs p.Own.
func (p *Program) judge(jobs []search.PooledJob, self string) {
	p.Verdicts = verdictsOf(jobs, self)
	p.WorkloadVerdicts = workloadVerdictsOf(jobs, p.Verdicts, self)
	p.Pooled.OwnVerdict = p.Verdicts[self]
	p.Pooled.Workloads, p.Pooled.Organisations = uint32(len(jobs)), uint32(len(p.Verdicts))
	for _, v := range p.Verdicts {
		if v == karasuv1.Verdict_VERDICT_DISAGREES {
			p.Pooled.DisagreeingOrganisations++
		}
		p.Pooled.Disputed = v == karasuv1.Verdict_VERDICT_DISPUTED
	}
	for _, j := range jobs {
		id := WorkloadID{cmp.Or(j.Owner, self), j.Workload}
		isOutlier := p.WorkloadVerdicts[id] == karasuv1.Verdict_VERDICT_DISAGREES && p.Verdicts[id.Organisation] == karasuv1.Verdict_VERDICT_AGREES
		if !isOutlier {
			continue
		}
		if p.Pooled.TotalOutliers++; len(p.Pooled.GetOutliers()) < maxOutliers {
			p.Pooled.Outliers = append(p.Pooled.Outliers, &karasuv1.OutlyingWorkload{OrganisationId: j.Owner, Organisation: j.Organisation, Workload: p.nameOf(j)})
		}
	}
}

// nameOf returns the name of one of the own jobs that are shown, and otherwise the pseudonym.
func (p *Program) nameOf(j search.PooledJob) string {
	for _, own := range p.Own {
		if j.Owner == "" && own.Summary.Pseudonym == j.Workload {
			return own.Job
		}
	}
	return j.Workload
}
