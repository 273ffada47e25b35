package meter

import (
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// However processes fork, end and are waited for between samples, the ledger has all that it has seen, and no more than was used.
func TestTheLedgerCountsNoTimeTwice(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const outside = 1
		live, seen := map[int]*sighting{2: {pid: 2, parent: outside}}, map[int]float64{}
		var l ledger
		used, next := 0.0, 3
		for steps := 0; steps < 60 && len(live) > 0; steps++ {
			p := live[rapid.SampledFrom(slices.Sorted(maps.Keys(live))).Draw(t, "process")]
			switch event := rapid.SampledFrom([]string{"computes", "computes", "forks", "forks", "is waited for", "is ignored", "sample", "sample"}).Draw(t, "event"); event {
			case "computes":
				p.ownSeconds, used = p.ownSeconds+1, used+1
			case "forks":
				live[next] = &sighting{pid: next, parent: p.pid}
				next++
			case "sample":
				var sample []sighting
				for _, s := range live {
					sample, seen[s.pid] = append(sample, *s), s.ownSeconds
				}
				l.add(sample)
			default:
				if parent := live[p.parent]; parent != nil && event == "is waited for" {
					parent.waitedSeconds += p.ownSeconds + p.waitedSeconds
				}
				delete(live, p.pid)
				for _, child := range live {
					if child.parent == p.pid {
						child.parent = outside
					}
				}
			}
		}
		least := 0.0
		for _, seconds := range seen {
			least += seconds
		}
		if got := l.seconds(); got < least || got > used {
			t.Fatalf("the ledger has %g seconds, want %g to %g", got, least, used)
		}
	})
}
