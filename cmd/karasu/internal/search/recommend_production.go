package search

import (
	"cmp"
	"fmt"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/newjob"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/rationale"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// searched returns what is known of the job's search, with its present script and its runs in production.
func (c RecommendCmd) searched(a *cmdutil.App, r *karasuv1.RecommendResponse) (wrapper.Searched, error) {
	searched, err := a.Searched(c.Job)
	if err != nil || !c.concernsSearch(searched, r) {
		return searched, err
	}
	tuning, err := tuningOf(a, c.Job)
	if err != nil && connect.CodeOf(err) != connect.CodeNotFound && searched.IsKnown() {
		line, _ := cmdutil.Describe(err) // a script still needs its size
		a.Note("warning: cannot check the job's runs under karasu run: %s", line)
	}
	if machines, err := a.Catalog(""); err == nil && searched.IsKnown() { // a script still needs its size
		if infrastructure, err := newjob.InfrastructureOf(a, c.Job, ""); err == nil {
			searched = searched.InCatalog(machines, infrastructure)
		}
	}
	searched = a.Spool().WithPresentScript(a.Ctx, searched, c.Job, a.Getenv).After(tuning)
	if isStudy := r.GetScaling() != nil; !isStudy && searched.HasOtherBill() {
		a.Note("warning: the script's memory has changed since its search, so another size may now be billed less; repeat karasu search run to find it")
	}
	return searched, nil
}

// concernsSearch reports whether production may get another size than an answer because of the job's search.
func (c RecommendCmd) concernsSearch(searched wrapper.Searched, r *karasuv1.RecommendResponse) bool {
	isOfSearch := r.GetSearchResult() || r.GetScaling() != nil || r.GetProduction().GetOverrides()
	return c.Job != "" && (searched.IsKnown() || isOfSearch && !r.GetInDoubt()) // for a job in doubt, the daemon has decided
}

// handed returns the recommended size, which may be nil, and what production gets of it.
func (c RecommendCmd) handed(a *cmdutil.App, searched wrapper.Searched, r *karasuv1.RecommendResponse) (*karasuv1.Configuration, wrapper.Handover) {
	answer := cmp.Or(r.GetPredictions()...).GetConfiguration()
	if !c.concernsSearch(searched, r) {
		return answer, wrapper.Handover{Size: answer}
	}
	if decided := r.GetProduction(); decided != nil && !searched.IsKnown() {
		return answer, searched.HandOver(answer, &karasuv1.SearchState{Production: decided}, nil)
	}
	res, err := cmdutil.Call(a, cmdutil.Daemon.GetSearch, &karasuv1.GetSearchRequest{Job: c.Job, Standing: true})
	if err != nil && connect.CodeOf(err) != connect.CodeNotFound && searched.IsKnown() {
		line, _ := cmdutil.Describe(err) // a script still needs its size
		a.Note("warning: cannot check whether the job's search has finished: %s", line)
	}
	if res.GetState() != nil {
		res.State.Production = r.GetProduction() // it is for this question
	}
	return answer, searched.HandOver(answer, res.GetState(), r.GetDoubts())
}

// checkSizeToKeep returns an error for a job in doubt that has no size in production, not even in its script.
func (c RecommendCmd) checkSizeToKeep(a *cmdutil.App, r *karasuv1.RecommendResponse) error {
	if !r.GetInDoubt() || len(r.GetPredictions()) > 0 {
		return nil
	}
	searched, err := c.searched(a, r)
	if err != nil {
		return err
	}
	if _, handed := c.handed(a, searched, r); handed.Size != nil {
		return nil
	}
	return fmt.Errorf("no size is printed, because %s and it has none in production; if they are right: %s", rationale.Doubtful.Clause(), report.ConfirmCommand(c.Job))
}

// handOver replaces the answer for a job that was searched by what production may get of it.
func (c RecommendCmd) handOver(a *cmdutil.App, searched wrapper.Searched, r *karasuv1.RecommendResponse) (isReplaced bool) {
	answer, handed := c.handed(a, searched, r)
	// karasu run keeps the result of an edited script on probation. Nobody watches a job that is submitted with a format.
	if own := searched.SizeAfterEdit(answer); own != nil && handed.Objection == "" {
		a.Note("the script has changed since its search, so this is the size in its script; to measure it again, repeat karasu search run")
		r.Predictions, r.Analysis = []*karasuv1.Prediction{{Configuration: own}}, nil
		return true
	}
	if searched.IsEdited() {
		a.Note("%s", wrapper.EditedWarning)
	}
	if handed.Objection != "" && handed.Size != nil {
		kept := "the size in its script"
		if handed.IsBaseline {
			kept = "its baseline"
		}
		hint := "; repeat karasu search run to see why"
		switch {
		case handed.WasLost(), handed.IsInDoubt(): // its note says what to do
			hint = ""
		case handed.HasDeparted():
			hint = wrapper.DepartedHint
		case handed.IsResized():
			hint = "; repeat that command to compare other sizes with it"
		}
		a.Note("warning: %s, so this is %s%s", report.Clean(handed.Objection), kept, hint)
	}
	for _, note := range handed.Notes {
		a.Note("%s", note)
	}
	if handed.Objection == "" && proto.Equal(handed.Size, answer) {
		return false
	}
	r.Predictions, r.Analysis = []*karasuv1.Prediction{{Configuration: handed.Size}}, nil
	return true
}

// noteOtherSize says why a job that was searched would not get the recommended size in production. The daemon cannot read
// the job's present script, so its decision is corrected for that.
func (c RecommendCmd) noteOtherSize(a *cmdutil.App, r *karasuv1.RecommendResponse) {
	searched, err := c.searched(a, r)
	if err != nil { // the answer does not depend on it
		return
	}
	answer, handed := c.handed(a, searched, r)
	isOther := answer != nil && !proto.Equal(handed.Size, answer)
	if searched.IsEdited() {
		a.Note("%s", wrapper.EditedWarning)
	}
	if isOther {
		users := "recommend --format and the next karasu run use"
		if searched.SizeAfterEdit(answer) != nil && handed.Objection == "" {
			users = "the next karasu run uses"
		}
		a.Note("%s %s instead of %s, because %s", users,
			report.Configuration(handed.Size), report.Configuration(answer), cmp.Or(report.Clean(handed.Objection), "that does not suit the job's request"))
	}
	if isOther || !searched.IsKnown() {
		for _, note := range handed.Notes {
			a.Note("%s", note)
		}
	}
	if r.GetScaling() != nil {
		r.Production = searched.Present(r.GetProduction())
	}
}

// adviseOnRequest answers for a Slurm job that has only run without a size, as a serial one does. For any other job, it
// returns the error of the recommendation.
func (c RecommendCmd) adviseOnRequest(a *cmdutil.App, refusal error) error {
	tuning, _ := tuningOf(a, c.Job) // most jobs are not tuned
	if tuning.GetRequest() == nil || tuning.GetBaseline() != nil {
		return refusal
	}
	advice := report.Clean(tuning.GetRequest().GetText())
	if expectsSize := c.JSON || c.Format != "text" || c.SVG != ""; expectsSize {
		a.Note("%s", advice)
		return cmdutil.Usagef("job %q has run only without a size, so none can be recommended; karasu tune status --json has the advice on its request", c.Job)
	}
	_, err := fmt.Fprintf(a.Screen(), "%s\nIts script states no size, so none is recommended.\n", advice)
	return err
}
