package admin

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/ondemand"
	sharecmd "github.com/karasu-project/karasu/cmd/karasu/internal/share"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/node/report"
	nodeshare "github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// InitCmd is the command karasu init.
type InitCmd struct {
	Org        string        `help:"Set the organisation name that peers see. Required, except with --personal." placeholder:"NAME"`
	Personal   bool          `help:"Create a home for one person: it opens no port, and commands start its daemon when they need it."`
	Listen     []string      `help:"Listen on this multiaddr, where others can join this home. Default: no port, or for a hub TCP and QUIC on port 4747." placeholder:"ADDR"`
	Bootstrap  []string      `help:"Connect to a community by its host name, or to a peer by a multiaddr ending in /p2p/<peer id>, as printed by karasu status." placeholder:"ADDR"`
	Hub        bool          `help:"Found an open community: anyone who can reach this node may join, read and publish. It also relays for peers behind NAT."`
	Local      bool          `help:"Disable peer discovery (mDNS and DHT); connect only to --bootstrap peers."`
	Share      report.Policy `help:"Choose what to publish: off, summaries, models or both. Default: both." words:"off,summaries,models,both" placeholder:"POLICY"`
	AllMethods bool          `name:"share-all-methods" help:"Also publish the records for predict, checkpoint and elastic, which reveal runtimes in seconds, sizes and numeric arguments."`
	IfMissing  bool          `help:"Succeed without changes if the home already exists, as an init container needs."`
	JSON       bool          `name:"json" help:"Print JSON: the peer id, the paths and the methods that are shared."`
}

// Help implements kong's interface for examples.
func (InitCmd) Help() string {
	return `Creates a new identity and a commented config.toml. An existing home is left unchanged,
unless another command created it automatically and it is still empty. If only config.toml is
missing, it is recreated and the identity is kept.

Examples:

  karasu init --personal --home ~/project/karasu
  karasu init --org acme
  karasu init --org acme --home /var/lib/karasu
  karasu init --org acme --share-all-methods
  karasu init --org acme --share off
  karasu init --org acme --local --listen /ip4/127.0.0.1/tcp/4748`
}

// Run creates a home.
func (c InitCmd) Run(a *cmdutil.App) error {
	if strings.TrimSpace(c.Org) == "" && !c.Personal {
		return cmdutil.Usagef("--org must not be empty; name your organisation, or add --personal for a home that publishes nothing")
	}
	if c.Org != "" && c.Personal {
		return cmdutil.Usagef("a personal home gets its organisation's name from karasu join, karasu invite or karasu records export; omit --org")
	}
	if slices.Contains(c.Bootstrap, "") || slices.Contains(c.Listen, "") {
		return cmdutil.Usagef("--bootstrap and --listen must not be empty; karasu status prints a node's addresses")
	}
	if mode := nodeshare.Mode(c.Share); c.AllMethods && (mode == nodeshare.Off || mode == nodeshare.Summaries) {
		return cmdutil.Usagef("--share-all-methods requires --share models or both")
	}
	h, err := a.LocateHome()
	if err != nil {
		return err
	}
	if c.Personal {
		h = ondemand.Home{Home: h}.Served()
	}
	if err := h.CheckSocket(); err != nil {
		return err
	}
	known := h.HasIdentity()
	err = c.create(a, h)
	if errors.Is(err, p2p.ErrConfig) {
		return &cmdutil.UsageError{Err: err}
	}
	exists := c.IfMissing && known && errors.Is(err, config.ErrHomeExists)
	if err != nil && !exists {
		return err
	}
	var methods []*karasuv1.SharedMethod
	if !exists && !c.Personal { // an existing configuration is not read, so that an init container cannot fail on it
		if methods, err = sharedMethods(h); err != nil {
			return err
		}
	}
	if c.JSON {
		return c.printJSON(a, h, methods)
	}
	return a.Print(func(w *bytes.Buffer) {
		if exists {
			fmt.Fprintf(w, "The home in %s already exists; nothing was changed.\n", h.ConfigDir)
			return
		}
		kept := ""
		if known {
			kept = " (kept)"
		}
		fmt.Fprintf(w, "Created %s.\n  configuration  %s\n  identity       %s%s\n  data           %s\n",
			homeOf(c.Org), h.ConfigFile(), h.IdentityFile(), kept, h.DataDir)
		if c.Personal {
			fmt.Fprintln(w, "\nIt opens no port and publishes nothing. Commands start its daemon when they need it.")
			if a.Home != "" {
				fmt.Fprintf(w, "Next: export KARASU_HOME=%s\n", terminal.ShellWord(h.ConfigDir))
			}
			return
		}
		fmt.Fprintln(w)
		c.printAccess(w)
		sharecmd.PrintRevealed(w, methods)
		if c.joins() && !known {
			fmt.Fprintln(w, report.LastingNotice)
		}
		fmt.Fprintf(w, "Next: %s\n", a.DaemonCommand())
	})
}

// printAccess says who can exchange records with the new home.
func (c InitCmd) printAccess(w *bytes.Buffer) {
	switch {
	case c.Hub || len(c.Listen) > 0:
		fmt.Fprintln(w, "This home is open: anyone who can reach it may join, read and publish.")
		if len(c.Bootstrap) == 0 {
			fmt.Fprintln(w, "To admit only your partners, found a circle: karasu invite PARTNER --circle NAME")
		}
	case len(c.Bootstrap) == 0:
		fmt.Fprintln(w, "It opens no port, and has no peers until you run karasu invite or karasu join.")
	}
}

// joins reports that the new home is part of a network from the start.
func (c InitCmd) joins() bool { return c.Hub || len(c.Bootstrap) > 0 }

// create replaces a personal home that a command made unasked, as long as that has nothing to publish.
func (c InitCmd) create(a *cmdutil.App, h config.Home) error {
	options := config.InitOptions{
		Listen: c.Listen, Bootstrap: c.Bootstrap, Hub: c.Hub, Local: c.Local, Share: nodeshare.Mode(c.Share), AllMethods: c.AllMethods,
		Personal: c.Personal, Lasting: c.joins() && !h.HasIdentity(),
	}
	personal := ondemand.Home{Home: h}
	refusal := h.Init(c.Org, options)
	if !errors.Is(refusal, config.ErrHomeExists) || !personal.IsAutomatic() {
		return refusal
	}
	local := *a
	local.API = ""
	status, err := cmdutil.Call(&local, cmdutil.Daemon.Status, &karasuv1.StatusRequest{})
	if err != nil {
		return errors.Join(refusal, err)
	}
	if status.GetRuns() > 0 || status.GetSearches() > 0 {
		return fmt.Errorf("%w: %s is a personal home with runs or searches; publish them with karasu join, or choose another home with KARASU_HOME",
			config.ErrHomeExists, h.ConfigDir)
	}
	if err := personal.Unconfigure(a.Ctx); err != nil {
		return err
	}
	return h.Init(c.Org, options)
}

func homeOf(organisation string) string {
	if organisation == "" {
		return "a personal home"
	}
	return "the home of " + report.Clean(organisation)
}

func sharedMethods(h config.Home) ([]*karasuv1.SharedMethod, error) {
	settings, err := config.Load(h)
	if err != nil {
		return nil, err
	}
	policy, err := settings.Policy()
	return policy.Methods(), err
}

func (c InitCmd) printJSON(a *cmdutil.App, h config.Home, methods []*karasuv1.SharedMethod) error {
	key, err := h.Identity()
	if err != nil {
		return err
	}
	id, err := peer.IDFromPrivateKey(key)
	if err != nil {
		return fmt.Errorf("identity: %w", err)
	}
	return cmdutil.WriteJSON(a.Stdout, map[string]any{
		"organisation": c.Org, "peer_id": id.String(), "config": h.ConfigFile(),
		"identity": h.IdentityFile(), "data": h.DataDir, "socket": h.Socket(), "methods": methods,
	})
}
