package admin

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// StatusCmd is the command karasu status.
type StatusCmd struct {
	Wait    time.Duration `help:"Wait up to this long for the daemon to start, such as 1m." placeholder:"TIME"`
	Address bool          `help:"Print only an address that others can give to karasu join."`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (StatusCmd) Help() string {
	return `Of several addresses, --address prefers a public one, then one of the local network.

Example:

  karasu daemon &
  HUB=$(karasu status --wait 1m --address)`
}

// awaitStatus asks until the daemon answers, or the time of --wait is over.
func (c StatusCmd) awaitStatus(a *cmdutil.App) (*karasuv1.StatusResponse, error) {
	const pollInterval = 100 * time.Millisecond
	deadline := a.Now().Add(c.Wait)
	a.AwaitsStart = c.Wait == 0
	for {
		s, err := cmdutil.Call(a, cmdutil.Daemon.Status, &karasuv1.StatusRequest{})
		mayYetStart := errors.As(err, new(*cmdutil.UnreachableError)) && !a.StartsDaemon()
		if !mayYetStart || !a.Now().Before(deadline) {
			return s, err
		}
		select {
		case <-a.Ctx.Done():
			return nil, a.Ctx.Err()
		case <-time.After(pollInterval):
		}
	}
}

// Run prints what the daemon is and holds.
func (c StatusCmd) Run(a *cmdutil.App) error {
	if c.Wait < 0 {
		return cmdutil.Usagef("--wait must not be negative")
	}
	if c.Address && c.JSON {
		return cmdutil.Usagef("--address prints plain text; --json alone lists all addresses")
	}
	s, err := c.awaitStatus(a)
	if err != nil {
		return err
	}
	if tooOld := NewLevelCheck().Judge(s); tooOld != nil {
		a.Note("warning: %s", cmdutil.OneLine(tooOld.Error()))
	}
	if c.Address {
		return printAddress(a, s.GetAddresses())
	}
	return c.Show(a, s, func(w *bytes.Buffer) {
		fmt.Fprintf(w, "organisation  %s\n", cmp.Or(report.Clean(s.GetOrganisation()), "none; this personal home publishes nothing"))
		if a.IsSiteUser() {
			fmt.Fprintf(w, "user          %s\n", report.Clean(s.GetToken()))
		}
		fmt.Fprintf(w, "peer id       %s\n", report.Clean(s.GetPeerId()))
		for i, addr := range s.GetAddresses() {
			name := "addresses"
			if i > 0 {
				name = ""
			}
			fmt.Fprintf(w, "%-12s  %s\n", name, report.Clean(addr))
		}
		if s.GetDefaultPortTaken() {
			fmt.Fprintf(w, "%-12s  the port is taken, so peers cannot connect, but private work goes on; free it, or set network.listen\n", "port")
		}
		fmt.Fprintf(w, "runs          %s of %s\n", report.Number(s.GetRuns()), report.Counted(s.GetWorkloads(), "workload"))
		if n := s.GetExecutions(); n > 0 {
			fmt.Fprintf(w, "applications  %s", report.Number(n))
			if u := s.GetUnmatchedExecutions(); u > 0 {
				fmt.Fprintf(w, ", %s not assigned to a job; see karasu jobs --unmatched", report.Number(u))
			}
			fmt.Fprintln(w)
		}
		for _, f := range s.GetWatched() {
			state := fmt.Sprintf("%s imported", report.Number(f.GetImported()))
			if n := f.GetUpdated(); n > 0 {
				state += fmt.Sprintf(", %s updated", report.Number(n))
			}
			if n := f.GetUnchanged(); n > 0 {
				state += fmt.Sprintf(", %s unchanged", report.Number(n))
			}
			if n := f.GetUnreadable(); n > 0 {
				state += fmt.Sprintf(", %s unreadable", report.Number(n))
			}
			if f.GetProblem() != "" {
				state = cmdutil.OneLine(f.GetProblem())
			}
			fmt.Fprintf(w, "watching      %s (%s): %s\n", report.Clean(f.GetPath()), report.Clean(f.GetKind()), state)
		}
		fmt.Fprintf(w, "searches      %s\n", report.Number(s.GetSearches()))
		fmt.Fprintf(w, "records       %s own, %s received\n", report.Number(s.GetOwnRecords()), report.Number(s.GetReceivedRecords()))
		if n := s.GetUnconfirmedRecords(); n > 0 {
			fmt.Fprintf(w, "%-12s  no hub has confirmed %s of your own; see karasu doctor\n", "", report.Number(n))
		}
		if n := s.GetUnconfirmedRetractions(); n > 0 {
			fmt.Fprintf(w, "retractions   %s pending, confirmed by no peer; see karasu share retract\n", report.Number(n))
		}
		if again := append(s.GetRetractedAgainJobs(), s.GetRetractedAgainTopics()...); len(again) > 0 {
			fmt.Fprintf(w, "retracted     %s again, because a peer returned a forgotten retraction; see karasu doctor\n", report.Clean(report.Listed(again)))
		}
		if s.GetSharingHeld() {
			fmt.Fprintln(w, "sharing       paused after a restore or a lost history; see karasu share resume")
		}
		if s.GetAcceleratorsUndecided() {
			fmt.Fprintf(w, "question      %s\n%-12s  %s\n", report.AcceleratorsQuestion, "", report.AcceleratorsAnswer)
		}
		for _, network := range describeNetworks(a, s.GetNetworks()) {
			fmt.Fprintf(w, "joined        %s\n", report.Clean(network))
		}
		fmt.Fprintf(w, "peers         %s connected\n", report.Number(s.GetPeers()))
		if n := s.GetUnreachableBootstrapPeers(); n > 0 {
			fmt.Fprintf(w, "%-12s  %s of %s bootstrap peers unreachable; see karasu peers\n", "", report.Number(n), report.Number(s.GetBootstrapPeers()))
		}
		if target := s.GetUnjoinedNetwork(); target != "" {
			fmt.Fprintf(w, "network       %s\n%-12s  %s\n", report.UnjoinedNotice, "", report.JoinAdvice(target))
		}
		if indirect := s.GetIndirectNetworks(); len(indirect) > 0 {
			fmt.Fprintf(w, "forwarded     to %s, by a peer that you have joined\n", report.Clean(report.Listed(indirect)))
		}
		if remaining := s.GetUnfinishedDeparture(); remaining != "" {
			fmt.Fprintf(w, "leaving       %s\n", report.Clean(remaining))
		}
		if s.GetFirstExchangeUnfinished() {
			fmt.Fprintln(w, "exchanged     the first exchange is unfinished")
		}
		if last := s.GetLastExchange(); last > 0 {
			fmt.Fprintf(w, "exchanged     %s\n", cmdutil.Ago(last, a.Now()))
		}
		if idle := s.GetIdleExitSeconds(); idle > 0 {
			fmt.Fprintf(w, "daemon        started on demand; exits after %s without a request", report.Seconds(idle))
			if awaitsDelivery := s.GetUnconfirmedRetractions() > 0 && len(s.GetNetworks()) > 0 && !s.GetSharingHeld(); awaitsDelivery {
				w.WriteString(", or after a day while a retraction is pending")
			}
			w.WriteString("\n")
		}
		fmt.Fprintf(w, "up            %s\n", report.Seconds(s.GetUptimeSeconds()))
		fmt.Fprintf(w, "version       %s\n", report.Clean(s.GetVersion()))
	})
}

// describeNetworks names what a home has joined. A community without a name is known by the peer that was joined.
func describeNetworks(a *cmdutil.App, networks []string) (described []string) {
	if len(networks) == 0 {
		return nil
	}
	known, _ := cmdutil.Call(a, cmdutil.Daemon.ListPeers, &karasuv1.ListPeersRequest{}) // without it, the ids stand alone
	names := map[string]string{}
	for _, p := range known.GetPeers() {
		names[p.GetPeerId()] = p.GetOrganisation()
	}
	for _, network := range networks {
		if circle, isCircle := strings.CutPrefix(network, "circle:"); isCircle {
			return []string{"circle " + circle} // the others are its hubs
		}
		if name := names[network]; name != "" {
			network = fmt.Sprintf("the community of %s (%s)", name, network)
		}
		described = append(described, network)
	}
	return described
}
