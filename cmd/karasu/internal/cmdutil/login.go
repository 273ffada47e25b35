package cmdutil

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/term"

	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/node/config"
)

// The files of a login, in a folder of the home's configuration. The Python client reads them too.
const loginFolder, loginURL, loginToken, loginCA = "login", "url", "token", "ca.pem"

// Login is what a command needs to use a daemon on another host.
type Login struct {
	URL, Token string
	// CA has the PEM certificates to trust; empty is those of the system.
	CA []byte
}

func loginFile(h config.Home, name string) string {
	return filepath.Join(h.ConfigDir, loginFolder, name)
}

// SaveLogin replaces the login of a home, which need not exist.
func SaveLogin(h config.Home, l Login) error {
	if err := os.MkdirAll(h.ConfigDir, 0o700); err != nil {
		return err
	}
	// Without the lock, two logins at once could leave one daemon's address with the other's token.
	return statefile.Locked(loginFile(h, ""), func() error { return writeLogin(h, l) })
}

func writeLogin(h config.Home, l Login) error {
	// The address goes first and comes last, so that a crash never leaves it with another daemon's token.
	if err := errors.Join(removeLogin(h), os.MkdirAll(loginFile(h, ""), 0o700)); err != nil {
		return err
	}
	if len(l.CA) > 0 {
		if err := statefile.Write(loginFile(h, loginCA), l.CA); err != nil {
			return err
		}
	}
	if err := statefile.Write(loginFile(h, loginToken), []byte(l.Token+"\n")); err != nil {
		return err
	}
	return statefile.Write(loginFile(h, loginURL), []byte(l.URL+"\n"))
}

func removeLogin(h config.Home) error {
	return errors.Join(os.RemoveAll(loginFile(h, loginURL)), os.RemoveAll(loginFile(h, "")))
}

// ForgetLogin removes the login of a home, and the note that its user has a site.
func ForgetLogin(h config.Home) error {
	return errors.Join(removeLogin(h), os.RemoveAll(filepath.Join(h.ConfigDir, siteFile)), os.RemoveAll(filepath.Join(h.DataDir, siteFile)))
}

// LoggedInAt returns the URL of a home's login, or "".
func LoggedInAt(h config.Home) string {
	url, _ := os.ReadFile(loginFile(h, loginURL)) // most homes have no login
	return strings.TrimSpace(string(url))
}

// UseLogin takes from the home's login what the flags and variables leave open. Its token is never sent to another daemon.
func (a *App) UseLogin() {
	h, err := a.LocateHome()
	if err != nil {
		return
	}
	url := LoggedInAt(h)
	if url == "" || a.API != "" && strings.TrimRight(a.API, "/") != url {
		return
	}
	a.API = url
	if a.TokenFile == "" && a.Getenv("KARASU_TOKEN") == "" {
		a.TokenFile = loginFile(h, loginToken)
	}
	if _, err := os.Stat(loginFile(h, loginCA)); err == nil && a.CAFile == "" {
		a.CAFile = loginFile(h, loginCA)
	}
}

// AskToken returns the content of --token-file, or else a line of standard input, which a terminal does not show.
func (a *App) AskToken() (string, error) {
	if a.TokenFile != "" {
		token, err := a.token()
		return strings.TrimSpace(token), err
	}
	in, isFile := a.Stdin.(*os.File)
	if !isFile || !IsTerminal(in) {
		return strings.TrimSpace(readLine(io.LimitReader(a.Stdin, 4<<10))), nil
	}
	// In raw mode, Ctrl-C ends the line and not the process, so the terminal is always restored.
	before, err := term.MakeRaw(int(in.Fd()))
	if err != nil {
		return "", err
	}
	defer func() { _ = term.Restore(int(in.Fd()), before) }() // nothing else could repair it
	token, err := term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{in, a.Stderr}, "").ReadPassword("Token: ")
	if err != nil {
		return "", fmt.Errorf("no token was entered: %w", err)
	}
	return strings.TrimSpace(token), nil
}
