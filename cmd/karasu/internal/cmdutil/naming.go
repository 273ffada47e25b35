package cmdutil

import (
	"errors"

	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/store/ingest/naming"
)

// NamingRules returns the home's rules, if there is a home, followed by automatic naming.
func (a *App) NamingRules() (*naming.Rules, error) {
	var settings config.Config
	if home, err := a.LocateHome(); err == nil {
		if settings, err = config.Load(home); err != nil && !errors.Is(err, config.ErrNoHome) {
			return nil, err
		}
	}
	rules, err := settings.Rules()
	if err != nil {
		return nil, err
	}
	return rules.WithAutomatic(), nil
}
