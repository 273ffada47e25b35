package web

import (
	"cmp"
	"context"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// shownRuns is the number of runs in a job's table; its charts show the whole history.
const shownRuns = 10

// jobView is one job.
type jobView struct {
	*karasuv1.JobAnalysis
	Query query
	// File is set in a report, which has no forms.
	File bool
	// Deadline is that of the form or else of tuning, in seconds; 0 is none.
	Deadline float64
	// WhatIf is the form of the question, and Posted that of an action. Both are nil in a report.
	WhatIf, Posted *form
	// Recommended is nil if karasu recommend names no size.
	Recommended *recommendation
	// Solo is the analysis without peers; nil if they were not used.
	Solo *karasuv1.JobAnalysis
	// Tuning is nil unless the job is tuned.
	Tuning *karasuv1.TuningStatus
	Stages stagesView
	// HasSearch is true if the job has a search, whose page it then links to.
	HasSearch           bool
	hasUnfinishedSearch bool
	// isOnSlurm is true if the job is known to be submitted to Slurm.
	isOnSlurm bool
	// Versions is empty unless the job has several, or several workloads.
	Versions []versionRow
	// Warnings describe the job's doubts.
	Warnings []string
}

// describeDoubts does not mention publishing in a personal home that has joined nothing.
func (r request) describeDoubts(doubts []*karasuv1.Doubt) []string {
	if r.status.GetOrganisation() == "" {
		return report.DescribeOwnDoubts(doubts)
	}
	return report.DescribeDoubts(doubts)
}

func (s *site) job(ctx context.Context, r request) (*page, error) {
	// Peers see a question, so only the user may ask one, and not a page that updates itself.
	ctx = context.WithValue(ctx, storedOnlyKey{}, true)
	tuning, err := call(ctx, s.tune.GetTuning, &karasuv1.GetTuningRequest{Job: r.Get("name")})
	if err != nil && connect.CodeOf(err) != connect.CodeNotFound {
		return nil, err
	}
	v := &jobView{Query: r.query, Tuning: tuning.GetTuning(), WhatIf: &form{values: r.Values}, Posted: r.posted}
	question, analysis, err := s.analyzeWhatIf(ctx, r.Get("name"), v.WhatIf)
	if err != nil {
		return nil, err
	}
	v.JobAnalysis, v.Deadline = analysis, cmp.Or(question.GetDeadlineSeconds(), analysis.GetGoal().GetTargetSeconds())
	if v.Recommended, err = s.recommend(ctx, question, analysis); err != nil {
		return nil, err
	}
	if v.GetScalingBasis() == report.BasisPeers {
		question.Solo = true
		res, err := call(ctx, s.analyze.AnalyzeJob, question)
		if err != nil {
			return nil, err
		}
		v.Solo = res.GetJob()
	}
	if r.status.GetSearches() > 0 {
		res, err := call(ctx, s.main.GetSearch, &karasuv1.GetSearchRequest{Job: v.GetJob()})
		v.HasSearch, v.hasUnfinishedSearch = err == nil, err == nil && res.GetState().GetStopReason() == ""
	}
	v.isOnSlurm = s.isOnSlurm(ctx, v.JobAnalysis)
	v.Versions = s.versions(ctx, v.GetJob())
	v.Stages = s.stages(ctx, r, v.JobAnalysis)
	v.Warnings = r.describeDoubts(v.GetDoubts())
	return &page{Title: v.GetJob(), template: "job", view: v}, nil
}

// InProduction says which size production gets, or is "".
func (v *jobView) InProduction() string {
	return describeProduction(v.GetProduction(), v.hasUnfinishedSearch)
}

// HasStopped reports whether the job no longer runs.
func (v *jobView) HasStopped() bool { return report.JobStatus(v.JobAnalysis) == report.StatusStopped }

// runRow is a run with what tuning knows about it.
type runRow struct {
	*karasuv1.AnalyzedRun
	Trial, Missed bool
}

// WhyIgnored is "" if the run counts.
func (r runRow) WhyIgnored() string { return report.WhyIgnored(r.GetIgnored()) }

// runs returns the history, oldest first.
func (v *jobView) runs() []runRow {
	// A run that is not stored has no ID, and is identified by its start.
	tuned := map[string]*karasuv1.TunedRun{}
	for _, t := range v.Tuning.GetHistory() {
		tuned[cmp.Or(t.GetStoredRunId(), instant(int64(t.GetStartUnixMillis())).UTC().Format(time.RFC3339))] = t
	}
	rows := make([]runRow, len(v.GetHistory()))
	for i, r := range v.GetHistory() {
		t := tuned[cmp.Or(r.GetId(), r.GetStart())]
		rows[i] = runRow{r, t.GetState() == "trial", t.GetMissedDeadline()}
	}
	return rows
}

// LatestRuns returns the rows of the run table.
func (v *jobView) LatestRuns() []runRow { return newest(v.runs(), shownRuns) }

// Peers returns the organisations that the prediction uses, by descending weight.
func (v *jobView) Peers() (names []string) {
	weights := v.GetPeerWeights()
	for name := range weights {
		names = append(names, name)
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(cmp.Compare(weights[b], weights[a]), cmp.Compare(a, b)) })
	return names
}
