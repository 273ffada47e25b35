package config

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/store/commons"
)

// Keep says which programs' records a home stores.
type Keep string

// The values of network.keep. An empty one means KeepAll.
const (
	// KeepAll stores every topic that network.subscribe matches.
	KeepAll Keep = "all"
	// KeepUsed stores the programs that the home publishes or asks about.
	KeepUsed Keep = "used"
)

// LargeCommunity is the number of records above which a member does better with [KeepUsed]. That many take about 12 MB
// to fetch, which is a minute on a slow link.
const LargeCommunity = 20_000

// KeepsUsedOnly reports whether network.keep is [KeepUsed].
func (c NetworkConfig) KeepsUsedOnly() bool { return c.Keep == KeepUsed }

// KeepsEverythingByDefault reports that a member stores all topics, and that its owner has not said whether it should.
func (c NetworkConfig) KeepsEverythingByDefault() bool {
	subscribesToAll := len(c.Subscribe) == 0 || slices.Contains(c.Subscribe, exchange.EveryTopic)
	return c.Role != p2p.Hub && c.Keep == "" && subscribesToAll
}

// Subscriptions returns the patterns of the topics that the home stores whether or not it uses them. [KeepUsed]
// replaces the pattern of all topics, and leaves any other.
func (c NetworkConfig) Subscriptions() []string {
	if !c.KeepsUsedOnly() {
		return c.Subscribe
	}
	patterns := slices.DeleteFunc(slices.Clone(c.Subscribe), func(p string) bool { return p == exchange.EveryTopic })
	if len(patterns) == 0 { // an empty list would mean all topics
		return []string{exchange.Pattern(commons.ControlTopic()).String()}
	}
	return patterns
}

func (c NetworkConfig) validateKeep() error {
	switch {
	case c.Keep != "" && c.Keep != KeepAll && c.Keep != KeepUsed:
		return fmt.Errorf("network.keep is %.40q, must be %q or %q", string(c.Keep), KeepAll, KeepUsed)
	case c.KeepsUsedOnly() && c.Role == p2p.Hub:
		return fmt.Errorf("network.keep is %q, but a hub stores records for its members; remove it, or limit the hub with network.subscribe", KeepUsed)
	}
	return nil
}
