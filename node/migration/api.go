package migration

import (
	"context"
	"os"

	"github.com/karasu-project/karasu/node/config"
)

// keepPlainHTTP keeps the API of releases up to 0.15.0 without TLS. Its clients would otherwise take the daemon
// for unreachable, and some would not start their jobs.
func (m *Migrator) keepPlainHTTP(ctx context.Context) error {
	home := m.options.Home
	settings, err := config.Load(home)
	if err != nil {
		return err
	}
	if !settings.API.UsesOwnCertificate() || settings.API.PlainHTTP != nil || !hasServedTCP(home) {
		return nil
	}
	// The decision covers a config.toml that is read-only, or that a configuration manager writes again.
	if err := home.KeepPlainHTTP(settings.API.TCP); err != nil {
		return err
	}
	edit, err := home.PrepareEdit(config.Setting{Table: "api", Key: "plain_http", Value: true})
	if err == nil {
		err = edit.Write()
	}
	if err != nil {
		m.options.Logger.WarnContext(ctx, "the API keeps serving plain HTTP, but config.toml does not say so; set api.plain_http", "error", err)
	}
	return nil
}

// hasServedTCP tells an API that has clients from one that was enabled for this start. Every release has made
// the admin token when it first listened.
func hasServedTCP(home config.Home) bool {
	_, err := os.Stat(home.TokenFile())
	_, restoredErr := os.Stat(home.TokenFile() + config.DisabledSuffix)
	return err == nil || restoredErr == nil
}
