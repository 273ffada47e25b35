package config

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/node/network/p2p"
)

// decisions are the settings that Karasu has chosen for a home by itself. They are stored outside config.toml,
// which belongs to the user and overrides them.
type decisions struct {
	ModelSpreads *bool `json:"model_spreads,omitempty"`
	GPUModels    *bool `json:"gpu_models,omitempty"`
	// KeepUsedIn has the entries of network.bootstrap of a large community. The decision ends when the home leaves it.
	KeepUsedIn []string `json:"keep_used_in,omitempty"`
	// PlainHTTPOn is the value of api.tcp whose clients expect plain HTTP.
	PlainHTTPOn string `json:"plain_http_on,omitempty"`
}

func (h Home) decisionsFile() string { return filepath.Join(h.ConfigDir, "decisions.json") }

// decide changes some decisions, and keeps the others.
func (h Home) decide(change func(*decisions)) error {
	return statefile.EditJSON(h.decisionsFile(), change)
}

// KeepUsedByDefault makes the home store only the programs that it uses while it is a member of a community, unless
// config.toml sets network.keep. The community is given by its entries in network.bootstrap.
func (h Home) KeepUsedByDefault(community []string) error {
	if err := h.decide(func(d *decisions) { d.KeepUsedIn = community }); err != nil {
		return fmt.Errorf("saving which programs the home keeps: %w", err)
	}
	return nil
}

// EndKeepUsedOutside ends that default unless the home is still a member of its community, which it is if one of its
// entries is in bootstrap. Joining that community again then decides anew.
func (h Home) EndKeepUsedOutside(bootstrap []string) error {
	var d decisions
	if err := statefile.ReadJSON(h.decisionsFile(), &d); err != nil || len(d.KeepUsedIn) == 0 || d.keepsUsedIn(bootstrap) {
		return err
	}
	return h.KeepUsedByDefault(nil)
}

func (d decisions) keepsUsedIn(bootstrap []string) bool {
	return slices.ContainsFunc(d.KeepUsedIn, func(entry string) bool { return slices.Contains(bootstrap, entry) })
}

// applyDecisions fills in the settings that config.toml leaves open.
func (h Home) applyDecisions(c *Config) error {
	var d decisions
	if err := statefile.ReadJSON(h.decisionsFile(), &d); err != nil {
		return err
	}
	if c.Network.Keep == "" && c.Network.Role != p2p.Hub && d.keepsUsedIn(c.Network.Bootstrap) {
		c.Network.Keep, c.Network.KeepIsDefault = KeepUsed, true
	}
	c.API.KeepsPlainHTTP = d.PlainHTTPOn != "" && d.PlainHTTPOn == c.API.TCP && c.API.PlainHTTP == nil
	if c.Share.ModelSpreads == nil {
		c.Share.ModelSpreads = d.ModelSpreads
	}
	if c.Share.GPUModels == nil {
		c.Share.GPUModels = d.GPUModels
	}
	return nil
}
