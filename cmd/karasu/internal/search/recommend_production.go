package search

import (
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/newjob"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/rationale"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// searched returns what is known of the job's search, with its present script. Only a format needs that to succeed.
func (c RecommendCmd) searched(a *cmdutil.App) (wrapper.Searched, error) {
	searched, err := a.Searched(c.Job)
	if err != nil && c.Format != "text" {
		return searched, err
	}
	if !searched.IsKnown() {
		return searched, nil
	}
	if machines, err := a.Catalog(""); err == nil { // a script still needs its size
		if infrastructure, err := newjob.InfrastructureOf(a, c.Job, ""); err == nil {
			searched = searched.InCatalog(machines, infrastructure)
		}
	}
	return a.Spool().WithPresentScript(a.Ctx, searched, c.Job, a.Getenv), nil
}

// noteScript warns of the edits of a job's script that may have outdated its search.
func noteScript(a *cmdutil.App, searched wrapper.Searched, r *karasuv1.RecommendResponse) {
	if isStudy := r.GetScaling() != nil; !isStudy && searched.HasOtherBill() {
		a.Note("warning: the script's memory has changed since its search, so another size may now be billed less; repeat karasu search run to find it")
	}
	if r.GetAnswer().GetReason() == karasuv1.AnswerReason_ANSWER_REASON_EDITED_SCRIPT {
		a.Note("the script has changed since its search, so this is the size in its script; to measure it again, repeat karasu search run")
	} else if searched.IsEdited() {
		a.Note("%s", wrapper.EditedWarning)
	}
}

// noteAnswer says what a job's script and its runs in production mean for the size that a format prints.
func noteAnswer(a *cmdutil.App, searched wrapper.Searched, r *karasuv1.RecommendResponse) {
	noteScript(a, searched, r)
	handed := searched.Explain(r.GetAnswer())
	if handed.Objection != "" && handed.Size != nil {
		kept := "its baseline"
		if origin := rationale.Origin(r.GetProduction().GetOrigin()); origin.IsInterim() {
			kept = string(origin)
		} else if !handed.IsBaseline {
			kept = "the size in its script"
		}
		a.Note("warning: %s, so this is %s%s", report.Clean(handed.Objection), kept, hintAfter(handed))
	}
	for _, note := range handed.Notes {
		a.Note("%s", note)
	}
}

// noteBesideText is [noteAnswer] without what the text says itself, or what concerns only a format's options.
func noteBesideText(a *cmdutil.App, searched wrapper.Searched, r *karasuv1.RecommendResponse) {
	noteScript(a, searched, r)
	if report.IsAsRanked(r.GetAnswer()) && searched.IsKnown() {
		return
	}
	handed := searched.Explain(r.GetAnswer())
	if hint := hintAfter(handed); hint != "" {
		a.Note("%s", strings.TrimPrefix(hint, "; "))
	}
	for _, note := range handed.Notes {
		a.Note("%s", note)
	}
}

// hintAfter returns what to do about an objection, with a leading semicolon, or "".
func hintAfter(handed wrapper.Handover) string {
	switch {
	case handed.Objection == "", handed.WasLost(), handed.IsInDoubt(): // its note says what to do
		return ""
	case handed.HasDeparted():
		return wrapper.DepartedHint
	case handed.IsResized():
		return "; repeat karasu search run to compare other sizes with it"
	}
	return "; repeat karasu search run to see why"
}

// adviseOnRequest answers for a Slurm job that has only run without a size, as a serial one does. For any other job, it
// returns the error of the recommendation.
func (c RecommendCmd) adviseOnRequest(a *cmdutil.App, refusal error) error {
	tuning, _ := tuningOf(a, c.Job) // most jobs are not tuned
	if tuning.GetRequest() == nil || tuning.GetBaseline() != nil {
		return refusal
	}
	advice := report.Clean(tuning.GetRequest().GetText())
	if expectsSize := c.JSON || c.Format != "text" || c.SVG != "" || c.CSV != ""; expectsSize {
		a.Note("%s", advice)
		return cmdutil.Usagef("job %q has run only without a size, so none can be recommended; karasu tune status --json has the advice on its request", c.Job)
	}
	_, err := fmt.Fprintf(a.Screen(), "%s\nIts script states no size, so none is recommended.\n", advice)
	return err
}
