package advisor

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A verdict says whether a job scales like the others of its program. Only the pooled model gives one, and
// only this file reads it. The other models give a job a weight, which depends on the question.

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

// describeAgreement states the verdicts on a pool's jobs in a sentence with its leading space, or returns "".
// It counts organisations, because each has one vote.
func describeAgreement(jobs []search.PooledJob) string {
	byOrganisation := verdictsOf(jobs, "")
	if len(byOrganisation) == 1 {
		return describeSpread(jobs)
	}
	agreeing := countOf(byOrganisation, karasuv1.Verdict_VERDICT_AGREES)
	outliers := countOf(workloadVerdictsOf(jobs, byOrganisation, ""), karasuv1.Verdict_VERDICT_DISAGREES)
	switch {
	case agreeing == 0:
		return " They disagree with each other, so the answer is uncertain; see --explain."
	case agreeing < len(byOrganisation):
		return fmt.Sprintf(" %d of %d organisations agree, and the others count for little.", agreeing, len(byOrganisation))
	case outliers > 0:
		return " They agree with each other, except for " + english.Plural(outliers, "job, which counts", "jobs, which count") + " for little; see karasu topics show."
	}
	return " They agree with each other."
}

// describeSpread warns if the jobs of a single organisation differ. They get no verdict, since nobody else confirms them.
func describeSpread(jobs []search.PooledJob) string {
	if len(jobs) < 2 || !slices.ContainsFunc(jobs, func(j search.PooledJob) bool { return !agrees(j) }) {
		return ""
	}
	return " They do not all scale alike, and no other organisation confirms any of them."
}

func countOf[K comparable](verdicts map[K]karasuv1.Verdict, wanted karasuv1.Verdict) (n int) {
	for _, v := range verdicts {
		if v == wanted {
			n++
		}
	}
	return n
}

// AddVerdicts gives each peer's workload with a noticeable weight its verdict from [Advisor.DescribeProgram].
// That pool includes the job that was asked about, so it may have to be fitted first.
func (a *Advisor) AddVerdicts(ctx context.Context, weights []*karasuv1.Weight) error {
	described := map[labels.Program]*Program{}
	for _, w := range weights {
		if w.GetOrganisationId() == "" || w.GetShare() < smallWeight {
			continue
		}
		topic, err := model.ParseTopic(w.GetTopic())
		if err != nil {
			return err
		}
		program := a.programOf(model.Workload{Framework: topic.Framework, Algorithm: topic.Algorithm})
		if described[program] == nil {
			if described[program], err = a.DescribeProgram(ctx, topic.Framework, topic.Algorithm); err != nil {
				return err
			}
		}
		w.Verdict = described[program].WorkloadVerdicts[WorkloadID{w.GetOrganisationId(), w.GetWorkload()}]
	}
	return nil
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
		if j.Owner == "" {
			p.Pooled.OwnWorkloads++
		}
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
