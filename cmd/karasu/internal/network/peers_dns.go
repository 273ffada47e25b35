package network

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/api/invite"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// recordTTL lets members notice a new hub within minutes, in seconds.
	recordTTL = 300
	// maxTXTString is the length of one string in a TXT record (RFC 1035, 3.3); resolvers join several.
	maxTXTString = 255
)

type peersDNSCmd struct {
	Name    string   `arg:"" help:"The community's host name, such as karasu.example.org."`
	Address []string `help:"Set where others reach this hub: HOST:PORT, wss://HOST or a multiaddr; can be repeated. Default: its announced addresses." placeholder:"ADDR"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (peersDNSCmd) Help() string {
	return `Run this on each hub, and add all the records to the name's DNS zone. Others can then use
karasu join NAME. The command changes nothing.

Examples:

  karasu peers dns karasu.example.org
  karasu peers dns karasu.example.org --address hub1.example.org:4747 --address wss://hub1.example.org`
}

// dnsRecords is the JSON form of the TXT records.
type dnsRecords struct {
	Name   string   `json:"name"`
	Values []string `json:"values"`
	// Addresses are for members that cannot use DNS.
	Addresses []string `json:"addresses"`
}

// Run prints the records in the form of a zone file.
func (c peersDNSCmd) Run(a *cmdutil.App) error {
	name, ok := p2p.ParseName(c.Name)
	if !ok {
		return cmdutil.Usagef("%.100q is not a host name such as karasu.example.org", c.Name)
	}
	addresses, err := c.addresses(a)
	if err != nil {
		return err
	}
	records := dnsRecords{Name: "_dnsaddr." + name + ".", Addresses: addresses}
	for _, address := range addresses {
		records.Values = append(records.Values, "dnsaddr="+address)
	}
	c.warn(a, addresses)
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, records)
	}
	zoneFile := report.Screen{Out: a.Stdout} // its lines must not be wrapped
	return zoneFile.Print(func(w *bytes.Buffer) {
		fmt.Fprintln(w, "; Add these records to the DNS zone, beside those of the other hubs.")
		for _, value := range records.Values {
			fmt.Fprintf(w, "%s %d IN TXT %s\n", records.Name, recordTTL, quoteTXT(value))
		}
		fmt.Fprintf(w, "; Members then run: karasu join %s\n", name)
		printFullAddress(w, addresses)
	})
}

// addresses returns the hub's addresses, each with its peer ID.
func (c peersDNSCmd) addresses(a *cmdutil.App) ([]string, error) {
	var addrs []ma.Multiaddr
	for _, text := range c.Address {
		addr, err := invite.ParseAddress(text)
		if err != nil {
			return nil, cmdutil.Usagef("--address: %w", err)
		}
		addrs = append(addrs, addr)
	}
	status, err := cmdutil.Call(a, cmdutil.Daemon.Status, &karasuv1.StatusRequest{})
	if err != nil {
		return nil, err
	}
	if len(addrs) == 0 {
		for _, text := range status.GetAddresses() {
			if info, err := peer.AddrInfoFromString(text); err == nil {
				addrs = append(addrs, info.Addrs...)
			}
		}
		addrs = invite.Advertised(addrs)
	}
	if len(addrs) == 0 {
		return nil, errors.New("this daemon cannot be dialled directly, so it cannot be a hub; set network.listen, or pass --address")
	}
	var out []string
	for _, addr := range addrs {
		out = append(out, fmt.Sprintf("%s/p2p/%s", addr, status.GetPeerId()))
	}
	return out, nil
}

// warn notes what would keep members from using the records.
func (c peersDNSCmd) warn(a *cmdutil.App, addresses []string) {
	if !invite.AnyPublic(addresses) {
		a.Note("these addresses are not reachable from the internet; pass --address if members are outside this network")
	}
	home, err := a.LocateHome()
	if err != nil || a.API != "" {
		return // the daemon's configuration is elsewhere
	}
	settings, err := config.Load(home)
	if err != nil {
		a.Note("%v", err)
		return
	}
	if settings.Network.Role != p2p.Hub {
		a.Note(`this daemon does not relay for members behind NAT; set role = "hub" under [network] in config.toml`)
	}
	if len(c.Address) == 0 && invite.AnyRandomPort(settings.Network.Listen) {
		a.Note("network.listen has port 0, so the address changes on restart")
	}
	if settings.Circle.Name != "" {
		a.Note("this daemon is in a circle, so joining by name only tells strangers to ask for an invitation")
	}
}

// quoteTXT writes a value as the strings of a zone file.
func quoteTXT(value string) string {
	var parts []string
	for ; len(value) > maxTXTString; value = value[maxTXTString:] {
		parts = append(parts, `"`+value[:maxTXTString]+`"`)
	}
	return strings.Join(append(parts, `"`+value+`"`), " ")
}

// printFullAddress prefers a WebSocket address, since only those pass an HTTP proxy.
func printFullAddress(w *bytes.Buffer, addresses []string) {
	for _, address := range addresses {
		if strings.Contains(address, "/ws/") || strings.Contains(address, "/wss/") {
			fmt.Fprintf(w, "; Behind a proxy that hides DNS: karasu join %s\n", address)
			return
		}
	}
	fmt.Fprintf(w, "; Without DNS: karasu join %s\n", addresses[0])
	fmt.Fprintln(w, "; Members behind an HTTP proxy need a WebSocket address; see docs/guides/networking.md.")
}
