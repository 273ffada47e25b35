package web

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model/units"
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
	// Problem says why the what-if form was not applied.
	Problem string
	// Solo is the analysis without peers; nil if they were not used.
	Solo *karasuv1.JobAnalysis
	// Tuning is nil unless the job is tuned.
	Tuning *karasuv1.TuningStatus
	Stages stagesView
	// HasSearch is true if the job has a search, whose page it then links to.
	HasSearch bool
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
	tuning, err := call(ctx, s.tune.GetTuning, &karasuv1.GetTuningRequest{Job: r.Get("name")})
	if err != nil && connect.CodeOf(err) != connect.CodeNotFound {
		return nil, err
	}
	v := &jobView{Query: r.query, Tuning: tuning.GetTuning()}
	usual := &karasuv1.AnalyzeJobRequest{Job: r.Get("name")}
	var res *karasuv1.AnalyzeJobResponse
	question, err := whatIf(r.query, usual)
	if err == nil {
		res, err = call(ctx, s.analyze.AnalyzeJob, question)
	}
	if connect.CodeOf(err) == connect.CodeInvalidArgument {
		v.Problem, question = message(err), usual
		res, err = call(ctx, s.analyze.AnalyzeJob, question)
	}
	if err != nil {
		return nil, err
	}
	v.JobAnalysis, v.Deadline = res.GetJob(), cmp.Or(question.GetDeadlineSeconds(), res.GetJob().GetGoal().GetTargetSeconds())
	if v.GetScalingBasis() == report.BasisPeers {
		question.Solo = true
		if res, err = call(ctx, s.analyze.AnalyzeJob, question); err != nil {
			return nil, err
		}
		v.Solo = res.GetJob()
	}
	if r.status.GetSearches() > 0 {
		_, err := call(ctx, s.main.GetSearch, &karasuv1.GetSearchRequest{Job: v.GetJob()})
		v.HasSearch = err == nil
	}
	v.isOnSlurm = s.isOnSlurm(ctx, v.JobAnalysis)
	v.Versions = s.versions(ctx, v.GetJob())
	v.Stages = s.stages(ctx, r, v.JobAnalysis)
	v.Warnings = r.describeDoubts(v.GetDoubts())
	return &page{Title: v.GetJob(), template: "job", view: v}, nil
}

// whatIf applies the form to the usual request.
func whatIf(q query, usual *karasuv1.AnalyzeJobRequest) (*karasuv1.AnalyzeJobRequest, error) {
	out := proto.CloneOf(usual)
	if text := strings.TrimSpace(q.Get("input")); text != "" {
		n, err := units.ParseBytes(text)
		if err != nil || n == 0 || lacksUnit(text) {
			return nil, invalid("the input must be a size with a unit, such as 200 GB, not %.40q", text)
		}
		out.InputBytes = float64(n)
	}
	if text := strings.TrimSpace(q.Get("deadline")); text != "" {
		seconds, err := units.ParseSeconds(text)
		if err != nil || seconds <= 0 || lacksUnit(text) {
			return nil, invalid("the deadline must be a duration with a unit, such as 30m or 1h15m, not %.40q", text)
		}
		out.DeadlineSeconds = seconds
	}
	return out, nil
}

// lacksUnit reports a bare number, which in a form rarely means bytes or seconds.
func lacksUnit(text string) bool { return strings.Trim(text, "0123456789., ") == "" }

func (s *site) updateTuning(ctx context.Context, form url.Values) (string, error) {
	update, back := &karasuv1.UpdateTuningRequest{Job: form.Get("name")}, jobLink(form.Get("name"))
	switch action := form.Get("do"); action {
	case "pause", "resume":
		update.Paused = new(action == "pause")
	case "unpin":
		update.Unpin = true
	case "pin":
		n, err := strconv.ParseUint(form.Get("nodes"), 10, 31)
		if err != nil || n == 0 {
			return back, invalid("the size to pin must be a whole number from 1, not %.20q", form.Get("nodes"))
		}
		update.Pin = &karasuv1.Configuration{ScaleOut: uint32(n), MachineType: strings.TrimSpace(form.Get("type"))}
	default:
		return back, invalid("unknown action %.20q", action)
	}
	_, err := call(ctx, s.tune.UpdateTuning, update)
	return back, err
}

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
