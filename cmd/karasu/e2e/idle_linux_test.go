package e2e

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

var idleMembers = flag.Int("idle-members", 0, "measure the idle traffic of a community with so many members")

// traffic returns the bytes that have passed the link of a host, which are numbered from 1.
func (n *internet) traffic(host int) float64 {
	table, err := os.ReadFile("/proc/" + n.router.pid + "/net/dev")
	if err != nil {
		n.router.t.Fatal(err)
	}
	_, row, _ := strings.Cut(string(table), fmt.Sprintf(" v%d:", host))
	const receivedColumn, sentColumn = 0, 8
	received, _ := strconv.ParseFloat(strings.Fields(row)[receivedColumn], 64)
	sent, _ := strconv.ParseFloat(strings.Fields(row)[sentColumn], 64)
	return received + sent
}

// TestMeasureIdleTraffic is the benchmark of idle members in docs/benchmarks/footprint.md.
func TestMeasureIdleTraffic(t *testing.T) {
	if *idleMembers == 0 {
		t.Skip("needs -idle-members")
	}
	const hubs, settling, window = 2, time.Minute, 10 * time.Minute
	n := buildInternet(t)
	n.router.sh("ip route add blackhole default") // the internet does not answer for private addresses
	_, first := n.hub("hub-a")
	_, second := n.hub("hub-b", "--bootstrap", first)
	programs := &community{t: t}
	var last *organisation
	for i := range *idleMembers {
		last = n.hostBehindNAT().started(fmt.Sprint("member", i), "--bootstrap", first, "--bootstrap", second)
		programs.publish(last, 1)
	}
	last.awaitStudies(*idleMembers - 1)
	time.Sleep(settling)
	daily := make([]float64, n.subnets)
	for i := range daily {
		daily[i] = n.traffic(i + 1)
	}
	time.Sleep(window)
	for i, before := range daily {
		daily[i] = (n.traffic(i+1) - before) * float64(24*time.Hour/window) / 1e6
	}
	members := slices.Sorted(slices.Values(daily[hubs:]))
	t.Logf("MB a day: median member %.0f, busiest member %.0f, both hubs %.0f", members[len(members)/2], slices.Max(members), daily[0]+daily[1])
}
