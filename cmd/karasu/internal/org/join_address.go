package org

import (
	"fmt"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/community"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/report"
)

// hasNewAddress reports that the command only gives further addresses of peers that the home has joined.
func (c JoinCmd) hasNewAddress(settings config.Config) bool {
	changesSharing := c.Reader || c.AllMethods || c.Retract
	return !changesSharing && settings.AreNewAddresses(c.Token)
}

// replaceAddresses stores the new addresses of the home's hubs. It asks nothing, because the same keys receive the same records.
func (c JoinCmd) replaceAddresses(a *cmdutil.App, home config.Home, settings config.Config) error {
	psk, err := home.PSK(settings.Circle.PSKFile)
	if err != nil {
		return err
	}
	if err := community.CheckAddresses(a.Ctx, c.Token, psk); err != nil {
		return fmt.Errorf("%w; the home keeps its present addresses", err)
	}
	text, applied := "The new address works. Nothing was changed.", false
	if !c.DryRun {
		if err := c.previewed.CheckCurrent(); err != nil {
			return err
		}
		if err := home.ReplaceAddresses(settings, c.Token); err != nil {
			return err
		}
		if applied, err = c.apply(a); err != nil {
			return fmt.Errorf("the new address is saved, but the daemon needs a restart: %w", err)
		}
		text = "Updated the address. This home now connects to " + report.Listed(c.Token) + "."
	}
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, map[string]any{"addresses": c.Token, "joined": !c.DryRun, "applied": applied})
	}
	_, err = fmt.Fprintln(a.Screen(), report.Clean(text))
	return err
}
