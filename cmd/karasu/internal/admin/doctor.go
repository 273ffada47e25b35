package admin

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/api/doctor"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// DoctorCmd is the command karasu doctor.
type DoctorCmd struct{ cmdutil.JSONFlag }

// Help implements kong's interface for examples.
func (DoctorCmd) Help() string {
	return `Checks the home, its databases and the network: reachability, circle, relays, proxy, peers,
topics and clocks. A running daemon also checks its watches, tokens and certificates. Without
a daemon, it briefly connects to the configured peers itself.

Exits with code 1 if a check fails; warnings do not count.

Examples:

  karasu doctor
  karasu doctor --json`
}

// Run looks at everything.
func (c DoctorCmd) Run(a *cmdutil.App) error {
	var checks []*karasuv1.Check
	if a.API == "" {
		h, err := a.LocateHome()
		if err != nil {
			return err
		}
		checks = doctor.CheckHome(a.Ctx, h)
	}
	found, err := c.network(a, checks)
	if err != nil {
		return err
	}
	checks = append(checks, found...)
	if err := a.Ctx.Err(); err != nil {
		return err
	}
	if err := c.Show(a, &karasuv1.DiagnoseResponse{Checks: checks}, func(w *bytes.Buffer) { printChecks(w, checks) }); err != nil {
		return err
	}
	failed := 0
	for _, k := range checks {
		if k.GetState() == karasuv1.CheckState_CHECK_STATE_FAILED {
			failed++
		}
	}
	if failed > 0 {
		return fmt.Errorf("%s failed", report.Counted(failed, "check"))
	}
	return nil
}

// network asks the daemon, or tries for itself where none runs in a sound home.
func (c DoctorCmd) network(a *cmdutil.App, before []*karasuv1.Check) ([]*karasuv1.Check, error) {
	res, err := cmdutil.Call(a, cmdutil.Daemon.Diagnose, &karasuv1.DiagnoseRequest{})
	var gone *cmdutil.UnreachableError
	switch {
	case err == nil:
		running, err := checkLevel(a)
		return slices.Concat([]*karasuv1.Check{running}, res.GetChecks(), checkSpool(a)), err
	case connect.CodeOf(err) == connect.CodePermissionDenied: // a site's user cannot check the daemon, but has a spool
		for _, k := range checkSpool(a) {
			a.Note("warning: %s; %s", report.Clean(k.GetFinding()), k.GetAdvice())
		}
		return nil, err
	case !errors.As(err, &gone) || a.API != "":
		return nil, err
	}
	if gone.StartFailed {
		return []*karasuv1.Check{{Name: "daemon", State: karasuv1.CheckState_CHECK_STATE_FAILED, Finding: fmt.Sprintf("did not start: %v", gone.Err)}}, nil
	}
	stopped := &karasuv1.Check{
		Name: "daemon", State: karasuv1.CheckState_CHECK_STATE_WARNING, Finding: fmt.Sprintf("is not reachable at %s (%v)", gone.Address, gone.Err),
		Advice: "start it with: " + gone.Start,
	}
	for _, k := range before {
		switch {
		case k.GetState() == karasuv1.CheckState_CHECK_STATE_FAILED && (k.GetName() == "configuration" || k.GetName() == "identity"):
			return []*karasuv1.Check{stopped}, nil // nothing to try it with
		case k.GetName() == "lease":
			stopped.Advice = ""
			return []*karasuv1.Check{stopped}, nil // a probe would appear to peers as a copy of the other host
		case k.GetFinding() == doctor.HeldByDaemon:
			stopped.State = karasuv1.CheckState_CHECK_STATE_FAILED
			stopped.Advice = "a process has locked the databases but does not respond; it may be starting or stopping; see its log"
			return []*karasuv1.Check{stopped}, nil
		}
	}
	h, err := a.LocateHome()
	if err != nil {
		return nil, err
	}
	return append([]*karasuv1.Check{stopped}, doctor.ProbeNetwork(a.Ctx, h)...), nil
}

// checkLevel describes a daemon that is running.
func checkLevel(a *cmdutil.App) (*karasuv1.Check, error) {
	status, err := cmdutil.Call(a, cmdutil.Daemon.Status, &karasuv1.StatusRequest{})
	if err != nil {
		return nil, err
	}
	check := &karasuv1.Check{Name: "daemon", State: karasuv1.CheckState_CHECK_STATE_OK, Finding: "running"}
	if tooOld := NewLevelCheck().Judge(status); tooOld != nil {
		check.State, check.Finding, check.Advice = karasuv1.CheckState_CHECK_STATE_WARNING, "running, but other commands refuse it", tooOld.Error()
	}
	return check, nil
}

// checkSpool warns of the searches whose state is only in this machine's spool.
func checkSpool(a *cmdutil.App) []*karasuv1.Check {
	spool := a.Spool()
	if !spool.HasSetups() {
		return nil
	}
	warning := &karasuv1.Check{Name: "spool", State: karasuv1.CheckState_CHECK_STATE_WARNING}
	director, directorErr := cmdutil.Service(a, karasuv1connect.NewTrialServiceClient)
	list, err := cmdutil.Call(a, cmdutil.Daemon.ListSearches, &karasuv1.ListSearchesRequest{})
	if err := cmp.Or(err, directorErr); err != nil {
		warning.Finding = "cannot be compared with the daemon's searches: " + err.Error()
		return []*karasuv1.Check{warning}
	}
	var unmoved []string
	for _, search := range list.GetSearches() {
		if job := search.GetSettings().GetWorkload().GetJob(); spool.IsUnmoved(a.Ctx, director, job) {
			unmoved = append(unmoved, job)
		}
	}
	if len(unmoved) == 0 {
		return nil
	}
	warning.Finding = "only this machine's spool has the setup of these searches, so a backup lacks it: " + report.Listed(unmoved)
	warning.Advice = "move each to the daemon with: karasu recommend --job NAME --format env"
	return []*karasuv1.Check{warning}
}

func printChecks(w *bytes.Buffer, checks []*karasuv1.Check) {
	words := map[karasuv1.CheckState]string{
		karasuv1.CheckState_CHECK_STATE_OK: "ok", karasuv1.CheckState_CHECK_STATE_WARNING: "warning",
		karasuv1.CheckState_CHECK_STATE_FAILED: "FAILED", karasuv1.CheckState_CHECK_STATE_SKIPPED: "-",
	}
	for _, k := range checks {
		fmt.Fprintf(w, "%-7s  %-13s  %s\n", words[k.GetState()], report.Clean(k.GetName()), report.Clean(k.GetFinding()))
		if k.GetAdvice() != "" {
			fmt.Fprintf(w, "%24s> %s\n", "", report.Clean(k.GetAdvice()))
		}
	}
}
