package config

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/karasu-project/karasu/node/network/p2p"
)

// DefaultIdleExit spans the pauses between a person's commands. A start costs little, so it can be short.
const DefaultIdleExit = 2 * time.Minute

// UnnamedNotice tells the user what [Config.Unnamed] means.
const UnnamedNotice = "this personal home publishes nothing until you run karasu join, karasu invite or karasu records export"

// DaemonConfig says who starts the daemon.
type DaemonConfig struct {
	// OnDemand makes commands start the daemon if none runs. It marks a personal home.
	OnDemand bool `toml:"on_demand"`
	// IdleExit is the time without a request after which such a daemon exits. It is at least a second.
	IdleExit Duration `toml:"idle_exit"`
}

// OrganisationSetting names a home's organisation.
func OrganisationSetting(name string) Setting { return Setting{Key: "organisation", Value: name} }

// Unnamed reports that a personal home has no organisation yet. Its daemon signs no record.
func (c Config) Unnamed() bool { return c.Daemon.OnDemand && c.Organisation == "" }

// IsPersonalHub reports that a personal home is a hub of its circle. Members dial it whenever they are used, and an
// invitation works only while it listens, so its daemon does not exit when idle.
func (c Config) IsPersonalHub() bool {
	return c.Daemon.OnDemand && c.Circle.Name != "" && c.Network.Role == p2p.Hub
}

// OwnName is how answers credit the home's own runs.
func (c Config) OwnName() string { return cmp.Or(c.Organisation, "this home") }

// Isolated reports that the daemon neither accepts peers nor looks for any.
func (c Config) Isolated() bool {
	n := c.Network
	return len(n.Listen)+len(n.Bootstrap)+len(n.Relays) == 0 && !n.MDNS && !n.DHT
}

// validateOwner checks the settings in which a personal home may differ from an organisation's.
func (c Config) validateOwner() error {
	if idle := time.Duration(c.Daemon.IdleExit); c.Daemon.OnDemand && idle < time.Second {
		return fmt.Errorf("daemon.idle_exit is %s, must be at least 1s", idle)
	}
	if !c.Unnamed() {
		return validateOrganisation(c.Organisation)
	}
	if !c.Isolated() || c.Circle.Name != "" {
		return errors.New(`a home needs organisation = "NAME" before it meets peers; karasu join and karasu invite ask for it, and show what would be published`)
	}
	return nil
}
