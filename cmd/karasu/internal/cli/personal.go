package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/karasu-project/karasu/cmd/karasu/internal/admin"
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
)

// runCommand runs a command, and adds what it does for a personal home.
func runCommand(a *cmdutil.App, command *kong.Context) error {
	isOneOf := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(command.Command()+" ", name+" ") })
	}
	dryRun := slices.ContainsFunc(command.Flags(), func(f *kong.Flag) bool { return f.Name == "dry-run" && f.Target.Bool() })
	if !isOneOf("login", "logout", "daemon") {
		a.UseLogin()
	}
	a.CreatesHome = isOneOf("search run", "search start", "recommend", "import") && !dryRun
	a.AwaitsStart = !isOneOf("run") // a job must start on time, with or without a daemon
	if isForUpgrades := isOneOf("status", "doctor", "backup"); !isForUpgrades {
		a.Level = admin.NewLevelCheck()
	}
	usesPeers := isOneOf("recommend", "predict", "search run", "search start", "search next", "search status", "topics")
	err := command.Run(a)
	a.NoteOtherHistory()
	if err != nil {
		if usesPeers && !errors.As(err, new(*cmdutil.UnreachableError)) && !errors.As(err, new(*cmdutil.UsageError)) {
			a.NoteArriving() // the command may have failed for lack of those records
		}
		return err
	}
	if !isOneOf("logout") {
		a.RememberSite()
	}
	if usesPeers {
		a.NoteRecordsAge()
	}
	if isOneOf("analyze", "checkpoint", "elastic plan") {
		a.NoteArriving()
	}
	if isOneOf("records list") {
		a.NoteKeepsUsed()
	}
	return nil
}
