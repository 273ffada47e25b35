package admin

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
)

var errNoAddress = errors.New("this daemon has no address that others can join; invite a partner with karasu invite, or create an open hub with: karasu init --org NAME --hub")

// reach says from where an address can be dialled. A larger value is better.
type reach int

const (
	fromThisMachine reach = iota
	throughRelay
	fromLocalNetwork
	fromAnywhere
)

func reachOf(address string) reach {
	parsed, err := ma.NewMultiaddr(address)
	switch {
	case err != nil, manet.IsIPLoopback(parsed):
		return fromThisMachine
	case strings.Contains(address, "/p2p-circuit"):
		return throughRelay
	case manet.IsPublicAddr(parsed):
		return fromAnywhere
	}
	return fromLocalNetwork
}

// joinAddress returns the address that the most peers can dial. Among equals it takes the first in alphabetical
// order, which puts a name before IPv4, that before IPv6, and TCP before UDP, which more firewalls block.
func joinAddress(addresses []string) (string, error) {
	if len(addresses) == 0 {
		return "", errNoAddress
	}
	return slices.MinFunc(addresses, func(a, b string) int { return cmp.Or(cmp.Compare(reachOf(b), reachOf(a)), cmp.Compare(a, b)) }), nil
}

func printAddress(a *cmdutil.App, addresses []string) error {
	address, err := joinAddress(addresses)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(a.Stdout, report.Clean(address))
	return err
}
