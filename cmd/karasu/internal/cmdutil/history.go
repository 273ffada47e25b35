package cmdutil

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/wrapper"
)

// A session may lack the variables that lead to the user's history, as one of cron does. A command must
// then say so, and not begin another history.

// runningOnly returns a connection that starts no daemon, and gives a reason if none runs.
func runningOnly(h config.Home, reason error, o client.Options) *client.Conn {
	return client.Dialing(h.Socket(), func(ctx context.Context) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "unix", h.Socket())
		if err != nil {
			return nil, &client.UnreachableError{Address: h.Socket(), Err: reason, StartFailed: true}
		}
		return conn, nil
	}, o)
}

// siteFile has the address of the site's daemon that the user has last used. It is in both of the home's
// folders, because a session may lack the variable that leads to either.
const siteFile = "site-address"

// rememberedSite returns the address in [siteFile], or "".
func rememberedSite(h config.Home) string { return cmp.Or(siteIn(h.ConfigDir), siteIn(h.DataDir)) }

func siteIn(dir string) string {
	address, _ := os.ReadFile(filepath.Join(dir, siteFile)) // most users have no site
	return OneLine(string(address))
}

// RememberSite notes the address of a site's daemon after it has served one of its users.
func (a *App) RememberSite() {
	h, err := a.LocateHome()
	if err != nil || !a.IsSiteUser() {
		return
	}
	for _, dir := range []string{h.ConfigDir, h.DataDir} {
		if siteIn(dir) != a.API { // a site's user needs no writable folder, so this may fail
			_ = os.MkdirAll(dir, 0o700)
			_ = os.WriteFile(filepath.Join(dir, siteFile), []byte(a.API+"\n"), 0o600)
		}
	}
}

// checkNotSiteUser returns an error for a user who has no home, and is known to use a daemon elsewhere.
func (a *App) checkNotSiteUser(h config.Home) error {
	if a.namesHome() || h.HasIdentity() {
		return nil
	}
	var sign string
	switch address := rememberedSite(h); {
	case address != "":
		sign = "you have used the daemon at " + address
	case wrapper.HasRemoteSpool(h.DataDir):
		sign = "you have used a daemon on another host"
	case a.TokenFile != "" || a.Getenv("KARASU_TOKEN") != "":
		sign = "you have a token for a daemon on another host"
	default:
		return nil
	}
	return fmt.Errorf("KARASU_API is not set, but %s; run karasu login, set that variable and KARASU_TOKEN_FILE, or create a home of your own with: karasu init --personal", sign)
}

func (a *App) lacksSiteVariables(h config.Home) bool { return a.checkNotSiteUser(h) != nil }

// NoteOtherHistory warns if the command has used a home, and the user's runs may belong elsewhere.
func (a *App) NoteOtherHistory() {
	h, err := a.LocateHome()
	if err != nil || !a.usesHome || !h.HasIdentity() {
		return
	}
	text, _ := os.ReadFile(h.HoldFile()) // there is none without a hold
	if warning := strings.TrimSpace(string(text)); warning != "" {
		a.Note("warning: %s", OneLine(warning))
	}
	if address := rememberedSite(h); address != "" && a.CreatesHome && !a.namesHome() {
		a.Note("KARASU_API is not set, so this command used your own home, and not the site's daemon at %s", address)
	}
}
