package admin

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	sharecmd "github.com/karasu-project/karasu/cmd/karasu/internal/share"
	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/p2p"
	"github.com/karasu-project/karasu/node/report"
	nodeshare "github.com/karasu-project/karasu/node/share"
)

// InitCmd is the command karasu init.
type InitCmd struct {
	Org        string        `help:"Set the organisation name that peers see." placeholder:"NAME" required:""`
	Listen     []string      `help:"Listen on this multiaddr. Default: TCP and QUIC on port 4747." placeholder:"ADDR"`
	Bootstrap  []string      `help:"Connect to a community by its host name, or to a peer by a multiaddr ending in /p2p/<peer id>, as printed by karasu status." placeholder:"ADDR"`
	Hub        bool          `help:"Relay for peers behind NAT and accept more connections. Others must be able to reach this node."`
	Local      bool          `help:"Disable peer discovery (mDNS and DHT); connect only to --bootstrap peers."`
	Share      report.Policy `help:"Choose what to publish: off, summaries, models or both. Default: both." words:"off,summaries,models,both" placeholder:"POLICY"`
	Predictors bool          `name:"share-predictors" help:"Also publish runtime models, stage models and training throughput, which reveal absolute runtimes."`
	IfMissing  bool          `help:"Succeed without changes if the home already exists, as an init container needs."`
	JSON       bool          `name:"json" help:"Print JSON: the peer id and the paths."`
}

// Help implements kong's interface for examples.
func (InitCmd) Help() string {
	return `Creates a new identity and a commented config.toml. An existing home is left unchanged.
If only config.toml is missing, it is recreated and the identity is kept.

Examples:

  karasu init --org acme
  karasu init --org acme --home /var/lib/karasu
  karasu init --org acme --share off
  karasu init --org acme --local --listen /ip4/127.0.0.1/tcp/4748`
}

// Run creates a home.
func (c InitCmd) Run(a *cmdutil.App) error {
	if strings.TrimSpace(c.Org) == "" {
		return cmdutil.Usagef("--org must not be empty")
	}
	if slices.Contains(c.Bootstrap, "") || slices.Contains(c.Listen, "") {
		return cmdutil.Usagef("--bootstrap and --listen must not be empty; karasu status prints a node's addresses")
	}
	if mode := nodeshare.Mode(c.Share); c.Predictors && (mode == nodeshare.Off || mode == nodeshare.Summaries) {
		return cmdutil.Usagef("--share-predictors requires --share models or both")
	}
	h, err := a.LocateHome()
	if err != nil {
		return err
	}
	if err := h.CheckSocket(); err != nil {
		return err
	}
	known := h.HasIdentity()
	err = h.Init(c.Org, node.InitOptions{Listen: c.Listen, Bootstrap: c.Bootstrap, Hub: c.Hub, Local: c.Local, Share: nodeshare.Mode(c.Share), Predictors: c.Predictors})
	if errors.Is(err, p2p.ErrConfig) {
		return &cmdutil.UsageError{Err: err}
	}
	exists := c.IfMissing && known && errors.Is(err, node.ErrHomeExists)
	if err != nil && !exists {
		return err
	}
	if c.JSON {
		return c.printJSON(a, h)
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
		fmt.Fprintf(w, "Created the home of %s.\n  configuration  %s\n  identity       %s%s\n  data           %s\n",
			report.Clean(c.Org), h.ConfigFile(), h.IdentityFile(), kept, h.DataDir)
		switch {
		case c.Predictors:
			sharecmd.PrintPredictors(w, "")
			fmt.Fprint(w, "karasu share preview shows the records.\n\n")
		case nodeshare.Mode(c.Share) != nodeshare.Off:
			sharecmd.PrintPredictors(w, "init and join take --share-predictors. To preview them and get the settings for this home:\n"+
				"  karasu share preview --runtime-models --stage-models --throughput\n")
		}
		fmt.Fprintf(w, "Next: %s\n", a.DaemonCommand())
	})
}

func (c InitCmd) printJSON(a *cmdutil.App, h node.Home) error {
	key, err := h.Identity()
	if err != nil {
		return err
	}
	id, err := peer.IDFromPrivateKey(key)
	if err != nil {
		return fmt.Errorf("identity: %w", err)
	}
	return cmdutil.WriteJSON(a.Stdout, map[string]string{
		"organisation": c.Org, "peer_id": id.String(), "config": h.ConfigFile(),
		"identity": h.IdentityFile(), "data": h.DataDir, "socket": h.Socket(),
	})
}
