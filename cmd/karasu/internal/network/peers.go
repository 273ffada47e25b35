package network

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// PeersCmd is the command karasu peers.
type PeersCmd struct {
	List   peersListCmd   `cmd:"" default:"withargs" help:"List known peers (the default)."`
	Reset  peersResetCmd  `cmd:"" help:"Clear remembered peers, dial backoff and the greylist, and reconnect."`
	Ignore peersIgnoreCmd `cmd:"" help:"Keep an organisation or one of its workloads out of your answers."`
	DNS    peersDNSCmd    `cmd:"" name:"dns" help:"Print the DNS records that list this hub under a community's name."`
}

type peersListCmd struct{ cmdutil.JSONFlag }

// Help implements kong's interface for examples.
func (peersListCmd) Help() string {
	return `SCORE is the GossipSub peer score: 0 or more is normal, below -40 the peer gets no gossip, and
below -400 it is ignored. A peer is greylisted after 64 invalid records in ten minutes.

Examples:

  karasu peers
  karasu peers --json`
}

// Run lists peers.
func (c peersListCmd) Run(a *cmdutil.App) error {
	res, err := cmdutil.Call(a, cmdutil.Daemon.ListPeers, &karasuv1.ListPeersRequest{})
	if err != nil {
		return err
	}
	return c.Show(a, res, func(w *bytes.Buffer) {
		// The organisation is what a peer calls itself; the id is who it is.
		t := report.NewTable("ORGANISATION", "CONNECTED", ">ROUND TRIP", ">RECORDS", ">SCORE", "RELEASE", "LAST CONTACT", "PEER ID", "ADDRESS")
		for _, p := range res.GetPeers() {
			t.Add(report.Dash(p.GetOrganisation()), connectedWord(p), report.Seconds(p.GetLatencyMs()/1000), report.Number(p.GetRecords()),
				report.Optional(p.Score, func(s float64) string { return fmt.Sprintf("%.1f", s) }), report.Dash(report.Clean(p.GetRelease())), lastContact(p, a.Now()), p.GetPeerId(),
				report.Dash(strings.Join(p.GetAddresses()[:min(1, len(p.GetAddresses()))], "")))
		}
		t.HideUnknown("SCORE", "RELEASE", "LAST CONTACT").Print(w, "No peers are known yet. Add some with karasu invite, karasu join or network.bootstrap in config.toml.")
		for _, p := range res.GetPeers() {
			if p.GetLastError() != "" {
				kind := "Relay"
				if p.GetBootstrap() {
					kind = "Bootstrap peer"
				}
				fmt.Fprintf(w, "%s %s is not connected: %s\n", kind, report.Clean(p.GetPeerId()), report.Clean(p.GetLastError()))
			}
		}
		printConduct(w, res.GetPeers())
		printRefusals(w, res.GetPeers())
		if warning := res.GetCloneWarning(); warning != "" {
			fmt.Fprintf(w, "Warning: %s.\n", report.Clean(warning))
		}
	})
}

func lastContact(p *karasuv1.Peer, now time.Time) string {
	switch {
	case p.GetConnected():
		return "now"
	case p.GetLastContact() == 0:
		return report.Unknown
	}
	return cmdutil.Ago(p.GetLastContact(), now)
}

func connectedWord(p *karasuv1.Peer) string {
	switch {
	case p.GetHub() && p.GetRelayed():
		return "yes, hub, by relay"
	case p.GetHub():
		return "yes, hub"
	case p.GetConnected() && p.GetRelayed():
		return "yes, by relay"
	case p.GetConnected():
		return "yes"
	case p.GetViaOthers():
		return "no, only records"
	}
	return "no"
}

// printConduct says who is kept out and who contradicts itself.
func printConduct(w *bytes.Buffer, peers []*karasuv1.Peer) {
	said := make(map[string]bool)
	for _, p := range peers {
		if reason := p.GetScoreReason(); reason != "" {
			fmt.Fprintf(w, "Low score of %s: %s.\n", report.Clean(p.GetPeerId()), report.Clean(reason))
		}
		if n := p.GetTurnedAway(); n > 0 {
			fmt.Fprintf(w, "Rejected %s, %s: it is not on the allowlist or not in the circle (karasu members list).\n", report.Clean(p.GetPeerId()), report.Counted(n, "attempt"))
		}
		if n := p.GetEquivocations(); n > 0 && !said[p.GetOrganisationId()] {
			said[p.GetOrganisationId()] = true
			fmt.Fprintf(w, "Equivocation of %s, %s: it signed two different records with the same revision; both are ignored.\n", report.Clean(p.GetOrganisationId()), report.Counted(n, "key"))
		}
	}
}

// printRefusals says of whom something was refused, and who is greylisted.
func printRefusals(w *bytes.Buffer, peers []*karasuv1.Peer) {
	for _, p := range peers {
		if len(p.GetRefusals()) == 0 {
			continue
		}
		reasons := make([]string, len(p.GetRefusals()))
		for i, r := range p.GetRefusals() {
			reasons[i] = fmt.Sprintf("%d %s", r.GetCount(), strings.ReplaceAll(r.GetReason(), "_", " "))
		}
		state := "Rejected records from"
		if left := p.GetGreylistedSeconds(); left > 0 {
			state = fmt.Sprintf("Greylisted for %s more, ignoring", report.Seconds(max(left, 1)))
		}
		fmt.Fprintf(w, "%s %s: %s; latest: %s\n", state, report.Clean(p.GetPeerId()), report.Clean(strings.Join(reasons, ", ")), report.Clean(p.GetLastRefusal()))
	}
}

type peersResetCmd struct {
	JSON bool `name:"json" help:"Print JSON."`
}

// Help implements kong's interface for examples.
func (peersResetCmd) Help() string {
	return `Use this after addresses have changed. It also accepts the hubs that DNS now lists for a
community. Open connections are kept. Without a daemon, it only forgets peers and hubs.

Example:

  karasu peers reset`
}

// Run forgets what is known of how to reach peers.
func (c peersResetCmd) Run(a *cmdutil.App) error {
	res, err := cmdutil.Call(a, cmdutil.Daemon.ResetPeers, &karasuv1.ResetPeersRequest{})
	var gone *cmdutil.UnreachableError
	if errors.As(err, &gone) && a.API == "" {
		return c.removeFile(a)
	}
	if err != nil {
		return err
	}
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, map[string]any{"forgotten": res.GetForgotten(), "pardoned": res.GetPardoned(), "daemon": true})
	}
	return a.Print(func(w *bytes.Buffer) {
		fmt.Fprintf(w, "Forgot %s, took %s off the greylist; reconnecting to the configured peers.\n",
			report.Counted(res.GetForgotten(), "remembered peer"), report.Counted(res.GetPardoned(), "peer"))
	})
}

func (c peersResetCmd) removeFile(a *cmdutil.App) error {
	h, err := a.LocateHome()
	if err != nil {
		return err
	}
	if _, err := os.Stat(h.ConfigFile()); errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("no home found at %s; set --home or KARASU_HOME", h.ConfigDir)
	}
	if err := h.Hubs().Forget(); err != nil {
		return err
	}
	err = os.Remove(h.PeersFile())
	removed := err == nil
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("forget remembered peers: %w", err)
	}
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, map[string]any{"removed": removed, "file": h.PeersFile(), "daemon": false})
	}
	return a.Print(func(w *bytes.Buffer) {
		if removed {
			fmt.Fprintf(w, "Removed %s; no daemon is running.\n", h.PeersFile())
		} else {
			fmt.Fprintln(w, "No peers are remembered, and no daemon is running.")
		}
	})
}
