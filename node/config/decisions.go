package config

import (
	"fmt"
	"path/filepath"

	"github.com/karasu-project/karasu/node/internal/base/jsonfile"
)

// decisions are the settings that Karasu has chosen for a home by itself. They are stored outside config.toml,
// because a command of an earlier release rejects a key there that it does not know. config.toml overrides them.
type decisions struct {
	FollowHubs   *bool `json:"follow_hubs,omitempty"`
	ModelSpreads *bool `json:"model_spreads,omitempty"`
	GPUModels    *bool `json:"gpu_models,omitempty"`
}

func (h Home) decisionsFile() string { return filepath.Join(h.ConfigDir, "decisions.json") }

// decide changes some decisions, and keeps the others.
func (h Home) decide(change func(*decisions)) error {
	var d decisions
	if err := jsonfile.Read(h.decisionsFile(), &d); err != nil {
		return err
	}
	change(&d)
	return jsonfile.Write(h.decisionsFile(), d)
}

// FollowHubsByDefault makes the home apply its hubs' exclusions, unless config.toml sets network.follow_hubs.
func (h Home) FollowHubsByDefault() error {
	if err := h.decide(func(d *decisions) { d.FollowHubs = new(true) }); err != nil {
		return fmt.Errorf("saving that the home follows its hubs: %w", err)
	}
	return nil
}

// applyDecisions fills in the settings that config.toml leaves open.
func (h Home) applyDecisions(c *Config) error {
	var d decisions
	if err := jsonfile.Read(h.decisionsFile(), &d); err != nil {
		return err
	}
	if c.Network.FollowHubs == nil {
		c.Network.FollowHubs = d.FollowHubs
	}
	if c.Share.ModelSpreads == nil {
		c.Share.ModelSpreads = d.ModelSpreads
	}
	if c.Share.GPUModels == nil {
		c.Share.GPUModels = d.GPUModels
	}
	return nil
}
