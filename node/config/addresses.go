package config

import (
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
)

// AreNewAddresses reports that each of some arguments is a full address of a peer that the configuration names, and
// that it lacks at least one of them.
func (c Config) AreNewAddresses(arguments []string) bool {
	entries, isNew := slices.Concat(c.Network.Bootstrap, c.Network.Relays), false
	for _, argument := range arguments {
		info, err := peer.AddrInfoFromString(argument)
		if err != nil || !slices.Contains(c.Networks(), info.ID.String()) {
			return false
		}
		isNew = isNew || !slices.Contains(entries, argument)
	}
	return isNew
}

// ReplaceAddresses writes some full addresses to config.toml, in place of all others of the same peers.
func (h Home) ReplaceAddresses(c Config, addresses []string) error {
	var settings []Setting
	for key, entries := range map[string][]string{"bootstrap": c.Network.Bootstrap, "relays": c.Network.Relays} {
		if len(entries) > 0 {
			settings = append(settings, Setting{"network", key, withAddresses(entries, addresses)})
		}
	}
	edit, err := h.PrepareEdit(settings...)
	if err != nil {
		return err
	}
	if c.Network.KeepIsDefault { // that decision knows its community by these entries
		err := h.decide(func(d *decisions) { d.KeepUsedIn = slices.Concat(d.KeepUsedIn, withAddresses(d.KeepUsedIn, addresses)) })
		if err != nil {
			return err
		}
	}
	return edit.Write()
}

// withAddresses replaces the entries of each peer that has some among the addresses.
func withAddresses(entries, addresses []string) []string {
	hasPeerOf := func(list []string, entry string) bool {
		return slices.ContainsFunc(list, func(other string) bool { return identifierOf(other) == identifierOf(entry) })
	}
	kept := slices.DeleteFunc(slices.Clone(entries), func(entry string) bool { return hasPeerOf(addresses, entry) })
	return append(kept, slices.DeleteFunc(slices.Clone(addresses), func(address string) bool { return !hasPeerOf(entries, address) })...)
}
