package cmdutil

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/karasu-project/karasu/cmd/karasu/internal/ondemand"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/config"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// serviceConfig is the configuration of the packaged service.
const serviceConfig = "/var/lib/karasu/config.toml"

// namesHome reports whether the user has chosen a home.
func (a *App) namesHome() bool { return a.Home != "" || a.Getenv("KARASU_HOME") != "" }

// checkHasHome returns an error for a user who has not chosen a home, and has none.
func (a *App) checkHasHome(h config.Home) error {
	if _, err := os.Stat(h.ConfigFile()); a.namesHome() || !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return fmt.Errorf("there is no home in %s; name yours with --home, or create one with: karasu init --personal", h.ConfigDir)
}

// MakeConfigDir lets a user who has no home yet store a setting for the personal one that a later command creates.
func (a *App) MakeConfigDir() error {
	h, err := a.LocateHome()
	if err != nil || a.namesHome() {
		return err
	}
	return os.MkdirAll(h.ConfigDir, 0o700)
}

// createHome creates a personal home, if the command may and the user has no other.
func (a *App) createHome() error {
	if !a.CreatesHome || a.namesHome() {
		return nil
	}
	if _, err := os.Stat(serviceConfig); err == nil {
		return nil // whoever can see it operates the service, and has forgotten --home
	}
	h, err := a.LocateHome()
	if err != nil {
		return err
	}
	if a.lacksSiteVariables(h) {
		return nil // the first request reports it
	}
	created, err := ondemand.Home{Home: h}.CreateIfAbsent(a.Ctx)
	if err != nil {
		return fmt.Errorf("cannot create a personal home: %w; to use another folder, set KARASU_HOME and run: karasu init --personal", err)
	}
	if created {
		a.Note("created a personal home in %s, with its data in %s; it opens no port and publishes nothing", h.ConfigDir, h.DataDir)
	}
	return nil
}

func (a *App) onDemandConn(h ondemand.Home, o client.Options) *client.Conn {
	dial := func(ctx context.Context) (net.Conn, error) {
		progress := a.newStartProgress(h)
		defer progress.end()
		return h.Dial(ctx, a.Note, func() { progress.update() })
	}
	return client.Dialing(h.Served().Socket(), dial, o)
}

// LocalConfig returns the home's configuration, if the command uses that home's daemon.
func (a *App) LocalConfig() (settings config.Config, isLocal bool) {
	h, err := a.LocateHome()
	if err != nil || a.API != "" {
		return settings, false
	}
	settings, err = config.Load(h)
	return settings, err == nil
}

// onDemandConfig returns the home's configuration, if commands start its daemon and this one uses it.
func (a *App) onDemandConfig() (settings config.Config, onDemand bool) {
	settings, isLocal := a.LocalConfig()
	return settings, isLocal && settings.Daemon.OnDemand
}

// StartsDaemon reports whether the command starts its daemon if none runs.
func (a *App) StartsDaemon() bool {
	_, onDemand := a.onDemandConfig()
	return onDemand
}

// Unnamed reports whether the command uses a personal home that has no organisation, and so publishes nothing.
func (a *App) Unnamed() bool {
	settings, onDemand := a.onDemandConfig()
	return onDemand && settings.Unnamed()
}

// PublishesNothing reports whether the command uses a local home that is unnamed, or whose policy is off. Only the
// commands about sharing, and the end of a search, mention publishing in such a home.
func (a *App) PublishesNothing() bool {
	settings, isLocal := a.LocalConfig()
	return isLocal && (settings.Unnamed() || settings.Share.PublishesNothing())
}

// AskOrganisation returns the name under which an unnamed home is to publish: the value of --org, or else
// the user's answer.
func (a *App) AskOrganisation(flag string, mayAsk bool) (string, error) {
	name := flag
	if name == "" && mayAsk {
		name = a.askText("Your organisation's name, which others will see:")
	}
	if strings.TrimSpace(name) == "" {
		return "", Usagef("this personal home has no organisation's name yet; add --org NAME")
	}
	if err := config.Default(name).Validate(); err != nil {
		return "", &UsageError{err}
	}
	return name, nil
}

// ApplyConfig makes the daemon use the organisation and the peers in config.toml. It reports whether the
// file's other settings apply too.
func (a *App) ApplyConfig(conn *client.Conn) (whole bool, err error) {
	if a.StartsDaemon() {
		// Any request replaces a daemon that was started on demand with another configuration.
		if _, err := Call(a, Daemon.Status, &karasuv1.StatusRequest{}); err != nil {
			return false, err
		}
		if h, err := a.LocateHome(); err != nil || (ondemand.Home{Home: h}).RunsOnDemand() {
			return err == nil, err
		}
	}
	return false, client.ApplyCircle(a.Ctx, conn)
}

// NoteRecordsAge says that the peers' records are still arriving, or how old they are in a home that receives
// them only while it is used.
func (a *App) NoteRecordsAge() {
	settings, onDemand := a.onDemandConfig()
	statesAge := onDemand && !settings.Isolated()
	if !statesAge && !settings.HasJoined() {
		return
	}
	status, err := Call(a, Daemon.Status, &karasuv1.StatusRequest{})
	switch {
	case err != nil: // the answer itself has been given
	case len(status.GetArrivingPrograms()) > 0 && status.GetPeers() > 0:
		a.Note("%s", stillArriving(status))
	case status.GetFirstExchangeUnfinished() && status.GetPeers() > 0:
		a.Note("the first exchange with your peers is unfinished, so this answer may lack their records")
	case statesAge:
		a.Note("%s", recordsAge(status, a.Now()))
	}
}

// NoteArriving says that a program's records are still arriving, for a command that does not state their age.
func (a *App) NoteArriving() {
	if settings, _ := a.LocalConfig(); !settings.HasJoined() {
		return
	}
	status, _ := Call(a, Daemon.Status, &karasuv1.StatusRequest{}) // the answer itself has been given
	switch {
	case len(status.GetArrivingPrograms()) == 0:
	case status.GetPeers() > 0:
		a.Note("%s", stillArriving(status))
	case status.GetKeepsUsedPrograms():
		a.Note("no hub is reachable, so this answer lacks the programs that this home has not fetched yet; see karasu peers")
	}
}

// NoteKeepsUsed says that a list of what the home stores is not all that the community has.
func (a *App) NoteKeepsUsed() {
	if settings, _ := a.LocalConfig(); !settings.Network.KeepsUsedOnly() {
		return
	}
	if status, _ := Call(a, Daemon.Status, &karasuv1.StatusRequest{}); status.GetKeepsUsedPrograms() {
		a.Note("this home stores only the programs that it publishes or asks about; to list all, run: karasu topics --all")
	}
}

func stillArriving(status *karasuv1.StatusResponse) string {
	const named = 3
	programs := status.GetArrivingPrograms()
	list := strings.Join(programs[:min(len(programs), named)], ", ")
	if more := len(programs) - named; more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	return fmt.Sprintf("your peers' records of %s were still arriving, so an answer may lack some; ask again in a minute", list)
}

func recordsAge(status *karasuv1.StatusResponse, now time.Time) string {
	if status.GetLastExchange() == 0 {
		return "no exchange with a peer is known yet; see karasu peers"
	}
	age := "the peers' records were last updated " + Ago(status.GetLastExchange(), now)
	if status.GetPeers() == 0 {
		return age + ", and no peer is connected; see karasu peers"
	}
	return age
}

// Ago describes a past time, given in Unix seconds.
func Ago(unix int64, now time.Time) string {
	then := time.Unix(unix, 0)
	if now.Sub(then) < time.Minute {
		return "less than a minute ago"
	}
	return humanize.RelTime(then, now, "ago", "")
}
