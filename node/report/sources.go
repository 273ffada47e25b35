package report

import (
	"bytes"
	"fmt"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// shownContributors bounds the table of contributors. The JSON has all.
const shownContributors = 10

// PrintSources lists the organisations in a pooled model that agree least with it. It prints nothing for
// a single organisation, which has none to disagree with.
func PrintSources(w *bytes.Buffer, s *karasuv1.Sources) {
	all := s.GetContributors()
	if len(all) < 2 {
		return
	}
	t := NewTable(">AGREEMENT", "ORGANISATION", "ID", ">JOBS")
	for _, c := range all[:min(len(all), shownContributors)] {
		t.Add(Percent(c.GetAgreement()), Dash(c.GetOrganisation()), Dash(c.GetOrganisationId()), fmt.Sprint(c.GetJobs()))
	}
	fmt.Fprintln(w)
	t.Print(w, "")
	fmt.Fprint(w, "Agreement is the probability that an organisation's jobs scale like the others.")
	if rest := len(all) - shownContributors; rest > 0 {
		fmt.Fprintf(w, " The other %d agree at least as well; --json lists all.", rest)
	}
	fmt.Fprintln(w)
}
