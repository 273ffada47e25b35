package search

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/trials"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// listsSearchedTypes reports whether the command resumes a search that has exactly the machine types that it lists.
func (c searchRunCmd) listsSearchedTypes(a *cmdutil.App, listed []string) (bool, error) {
	if c.Restart || len(listed) == 0 {
		return false, nil
	}
	existing, err := c.existingSearch(a)
	searched, _ := dimensions(existing.GetSettings())
	return slices.Equal(searched, listed), err
}

// noteRanking says what a search that compares models of GPU minimises.
func noteRanking(a *cmdutil.App, launcher *wrapper.Launcher, runner *trials.Runner) {
	switch rates := runner.BillingRates(a.Ctx); {
	case len(launcher.ComparedTypes()) < 2 || !runner.SeeksLowestCost():
	case trials.Priced(runner.State()):
		a.Note("sizes are ranked by the catalog's prices; a type of GPU without its own has that of its partition")
	case len(rates) == 0:
		a.Note("warning: the site does not show how it bills, so all models of GPU are taken to cost the same; a catalog file can give their prices")
	case !runner.AppliesBillingRates():
		a.Note("warning: the daemon is too old to rank sizes by Slurm's bill; restart it with this release of karasu")
	default:
		a.Note("sizes are ranked by Slurm's bill")
	}
}

// ranksByBill reports whether a search compares models of GPU by Slurm's bill. Only some wording depends on it,
// so it is false if the daemon does not say.
func ranksByBill(a *cmdutil.App, s *karasuv1.SearchState) bool {
	director, err := cmdutil.Service(a, karasuv1connect.NewTrialServiceClient)
	if err != nil || trials.Priced(s) {
		return false
	}
	res, err := director.GetLogbook(a.Ctx, connect.NewRequest(&karasuv1.GetLogbookRequest{Job: s.GetSettings().GetWorkload().GetJob()}))
	return err == nil && len(res.Msg.GetLogbook().GetTerms().GetScript().GetBillingRates()) > 0
}

// bill is what Slurm bills for a run on one size.
type bill struct {
	Configuration  string  `json:"configuration"`
	RuntimeSeconds float64 `json:"runtime_seconds"`
	// Rate is the billing of sacct, and Hours that times the runtime.
	Rate  float64 `json:"billing"`
	Hours float64 `json:"billing_hours"`
}

// billsOf returns those of the completed sizes, the lowest first. It is nil unless the search is ranked by them.
func billsOf(r trials.Result) (bills []bill) {
	for _, step := range r.State.GetSteps() {
		size := step.GetRun().GetConfiguration()
		name := report.Configuration(size)
		rate, isBilled := r.BillingRates[name]
		isListed := slices.ContainsFunc(bills, func(b bill) bool { return b.Configuration == name })
		if seconds := medianSeconds(r, size); isBilled && !isListed && seconds > 0 && step.GetRun().GetOutcome() == karasuv1.Outcome_OUTCOME_OK {
			bills = append(bills, bill{name, seconds, rate, rate * seconds / 3600})
		}
	}
	slices.SortStableFunc(bills, func(a, b bill) int { return cmp.Compare(a.Hours, b.Hours) })
	return bills
}

// asRanked returns a conclusion that has a baseline, with its costs in billing hours if the search is ranked by them.
// The search's own cost is converted at the average rate of its runs.
func (out *conclusion) asRanked(r trials.Result) conclusion {
	ranked := *out
	if len(out.Bills) == 0 {
		return ranked
	}
	hours := func(size string, seconds float64) float64 { return r.BillingRates[size] * seconds / 3600 }
	var billed, coreHours float64
	for _, step := range r.State.GetSteps() {
		size := report.Configuration(step.GetRun().GetConfiguration())
		if _, isBilled := r.BillingRates[size]; isBilled {
			billed, coreHours = billed+hours(size, step.GetRun().GetRuntimeSeconds()), coreHours+step.GetCoreHours()
		}
	}
	if coreHours > 0 {
		ranked.SearchCost *= billed / coreHours
	}
	bestSeconds, _ := medianOn(r, r.Best.GetRun().GetConfiguration(), adjustedSeconds)
	ranked.BestCost, ranked.Baseline = hours(out.Best, bestSeconds), new(*out.Baseline)
	ranked.Baseline.Cost = hours(out.Baseline.Configuration, out.Baseline.seconds)
	return ranked
}

func billingHours(hours float64) string { return report.CoreHours(hours) + " billing hours" }

func printBills(w *bytes.Buffer, bills []bill) {
	if len(bills) == 0 {
		return
	}
	t := report.NewTable("SIZE", ">RUNTIME", ">BILLING", ">BILLING HOURS")
	for _, b := range bills {
		t.Add(b.Configuration, report.Seconds(b.RuntimeSeconds), fmt.Sprintf("%.4g", b.Rate), report.CoreHours(b.Hours))
	}
	fmt.Fprintln(w, "\nSlurm's bill for one run:")
	t.Print(w, "")
}
