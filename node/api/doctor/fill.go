package doctor

import (
	"fmt"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/node/network/exchange"
)

// fill warns of each limit on the commons that is nearly reached.
func (c *checks) fill(f exchange.Fill) {
	warn := func(g exchange.Gauge, setting, holds, refused string) {
		if !g.IsHigh() {
			return
		}
		effect := "at the limit, it refuses " + refused
		if g.Refused > 0 {
			effect = "it has begun to refuse " + refused
		}
		c.warn("commons", "raise "+setting+" in config.toml, and restart the daemon", "%s (%d%%); %s", holds, 100*g.Used/g.Limit, effect)
	}
	warn(f.Bytes, "network.max_commons",
		fmt.Sprintf("holds %s of at most %s", humanize.IBytes(uint64(f.Bytes.Used)), humanize.IBytes(uint64(f.Bytes.Limit))), "the new jobs of peers")
	warn(f.Authors, "network.max_organisations",
		fmt.Sprintf("holds records of %s of at most %s organisations", humanize.Comma(f.Authors.Used), humanize.Comma(f.Authors.Limit)), "new organisations")
}

// unconfirmed warns of the home's records that its hubs do not store.
func (c *checks) unconfirmed(records int) {
	if records > 0 {
		c.warn("receipts", "ask the hub's operator to run karasu doctor: the hub may be full, or may have excluded them; the daemon keeps offering them",
			"no hub has confirmed %s of yours, which other members may therefore lack", english.Plural(records, "record", ""))
	}
}
