package org

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	sharecmd "github.com/karasu-project/karasu/cmd/karasu/internal/share"
	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// What a user reads before joining or founding a network. It states the readers, the lifetime, the kinds of data and
// the opt-ins, with a line for each job. The records themselves are left to --dry-run and karasu share preview.

// readersOfCircle names who gets the records in a circle.
const readersOfCircle = "Current and future members see these records, and your organisation's name and addresses."

// printPreview keeps standard output free for --json.
func (c JoinCmd) printPreview(a *cmdutil.App, preview func(w *bytes.Buffer)) error {
	out := a.Stdout
	if c.JSON {
		out = a.Stderr
	}
	return cmdutil.ScreenOf(out).Print(preview)
}

// printPublication shows what a home would publish, now and later. own is nil for a home that is yet to be created.
func (c JoinCmd) printPublication(a *cmdutil.App, w *bytes.Buffer, own *karasuv1.PreviewShareResponse, home config.Home, organisation string) {
	policy, methods := own.GetPolicy(), own.GetMethods()
	switch {
	case own == nil:
		fmt.Fprintf(w, "A new home for %s will be created in %s. It has no runs to publish yet.\n", report.Clean(organisation), home.ConfigDir)
		initial := c.trial().Apply(config.PolicyOfNewHome())
		policy, methods = initial.Message(), initial.Methods()
	case c.DryRun:
		for _, r := range own.GetRecords() {
			r.Replaces = "" // the new peers have no earlier revision, and joining sends this one at once
		}
		sharecmd.PrintRecords(a, w, own)
		fmt.Fprintln(w)
	default:
		report.PrintPublishedJobs(w, own)
		report.PrintWithheldJobs(w, own)
	}
	if mode := share.Mode(policy.GetMode()); mode != share.Off {
		fmt.Fprintf(w, "Later runs are published as %s. Raw runs and job names stay private.\n", strings.Replace(string(mode), "both", "summaries and models", 1))
	}
	if sharecmd.PrintRevealed(w, methods) {
		if optIns := report.OptIns(policy); optIns != "" {
			fmt.Fprintln(w, optIns)
		}
	}
	switch {
	case own == nil:
	case c.DryRun:
		fmt.Fprintln(w, sharecmd.PreviewAdvice)
	case c.AllMethods:
		fmt.Fprintln(w, "To see every record, with its present expiry: karasu share preview --all-methods")
	default:
		fmt.Fprintln(w, "To see every record, with its present expiry: karasu share preview")
	}
}

// printLifetime says how long the home's records will last, and which command retracts them. own is nil for a home
// that is yet to be created.
func (c JoinCmd) printLifetime(w *bytes.Buffer, own *karasuv1.PreviewShareResponse, home config.Home, retract string) {
	grant, _ := home.Grant() // the preview has already reported a damaged one
	switch {
	case grant != nil:
		fmt.Fprintln(w, "This host's records expire with its delegation at the latest.")
	case c.lasting || own.GetPolicy().GetLasting():
		fmt.Fprintln(w, report.LastingNotice, "For less, first set valid_for under [share].")
	default:
		settings, _ := config.Load(home) // the preview has loaded it already
		fmt.Fprintf(w, "Published records expire unless your daemon renews them within %s.\n",
			report.Counted(int(cmp.Or(settings.Share.ValidFor, config.Duration(share.DefaultValidFor))/config.Duration(24*time.Hour)), "day"))
	}
	fmt.Fprintf(w, "To retract your records, run %s. That needs this home's key, and cannot erase copies that others have made.\n", retract)
}

// trial returns the kinds of record that the flags add to the policy.
func (c JoinCmd) trial() share.Trial {
	return share.Trial{AllMethods: c.AllMethods, Lasting: c.lasting}
}

// ownPreview returns what a home would publish, with or without a running daemon; nil for a new home.
func (c JoinCmd) ownPreview(a *cmdutil.App, conn *client.Conn, home config.Home, newHome bool) (*karasuv1.PreviewShareResponse, error) {
	if newHome {
		return nil, nil
	}
	t := c.trial()
	req := &karasuv1.PreviewShareRequest{RuntimeModels: t.Runtimes, StageModels: t.Stages, Throughput: t.Throughput, AllMethods: t.AllMethods, Lasting: t.Lasting}
	res, err := client.Service(conn, karasuv1connect.NewKarasuServiceClient).PreviewShare(a.Ctx, connect.NewRequest(req))
	switch {
	case errors.As(err, new(*client.UnreachableError)):
		return node.PreviewHome(a.Ctx, home, t)
	case err != nil:
		return nil, err
	case res.Msg.GetOutdated():
		return nil, errors.New("[share] in config.toml has changed since the daemon started; restart the daemon before joining")
	}
	return res.Msg, nil
}
