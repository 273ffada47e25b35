package doctor

import (
	"testing"

	"github.com/karasu-project/karasu/node/network/exchange"
)

func TestFillingCommonsIsReported(t *testing.T) {
	const gib = 1 << 30
	low := exchange.Gauge{Used: 79, Limit: 100}
	for want, fill := range map[string]exchange.Fill{
		"": {Bytes: low, Authors: low},
		"holds 4.0 GiB of at most 5.0 GiB (80%); at the limit, it refuses the new jobs of peers": {
			Bytes: exchange.Gauge{Used: 4 * gib, Limit: 5 * gib}, Authors: low,
		},
		"holds records of 2,000 of at most 2,000 organisations (100%); it has begun to refuse new organisations": {
			Bytes: low, Authors: exchange.Gauge{Used: 2000, Limit: 2000, Refused: 1},
		},
	} {
		var c checks
		c.fill(fill)
		got := ""
		for _, check := range c {
			got += check.GetFinding()
		}
		if got != want {
			t.Errorf("found %q, want %q", got, want)
		}
	}
}
