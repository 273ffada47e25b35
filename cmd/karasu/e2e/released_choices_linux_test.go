package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// byAlias asks for the program of the published jobs under another name.
const byAlias = "topics show spark/terasort"

func TestReleasedChoicesAndReceipts(t *testing.T) {
	sinceRelease(t, "0.5.0", testChoicesAndReceipts, andLater("0.5.0", "0.15.0")...)
}

func testChoicesAndReceipts(t *testing.T, r release, o *organisation) {
	o.inside = newNamespace(t).enter()
	want := used(r, o.useChoicesAndReceipts, o)
	want["peers ignore"].(object)["follows_hubs"] = true // a home that states nothing follows its hubs' exclusions
	o.upgradeAndRestore(func(name string, home *organisation) { covers(t, name, want, home.communityState(), true) })
}

// useChoicesAndReceipts gives a home an ignore list, an alias, a confirmed and a pending retraction,
// and a median that has had two draws of noise.
func (o *organisation) useChoicesAndReceipts() object {
	t := o.t
	const settings = "[labels]\naliases = { \"spark/sort\" = \"spark/terasort\" }\n[share]\npolicy = \"summaries\"\nepsilon = 10.0\n"
	peer := o.newPeer("peer")
	peer.start()
	peer.importSweep("wrong", "m5.xlarge", 9000)
	o.configure("released", peer.bootstrap()+settings)
	o.start()
	for _, job := range []string{"kept", "confirmed", "pending"} {
		o.importSweep(job, "m5.xlarge", 4000)
	}
	o.eventually("the records are exchanged", func() bool { return o.status().ReceivedRecords == 2 && peer.status().ReceivedRecords == 3 })
	o.must("peers", "ignore", "peer")
	o.must("share", "retract", "--job", "confirmed")
	peer.stop()
	o.must("share", "retract", "--job", "pending")
	o.must("runs", "delete", "--job", "kept", "--yes")
	o.importSweep("kept", "m5.xlarge", 400)
	o.must("share", "publish")

	want := o.communityState()
	if pending := want["share retract"].(object)["unconfirmed_retractions"]; pending != 1.0 {
		t.Fatalf("the release has %v pending retractions, want 1", pending)
	}
	if want[byAlias] != true {
		t.Fatal("the release does not apply the alias")
	}
	if spent := o.settledPreview().Budget.Spent; spent != 20 {
		t.Fatalf("the release has spent %g, want two draws of 10", spent)
	}
	o.backUp()
	return want
}

// communityState returns the answers that depend on what a node ignores, merges, has retracted and has spent.
func (o *organisation) communityState() object {
	o.t.Helper()
	var bodies []any
	for _, r := range o.settledPreview().Records {
		bodies = append(bodies, fmt.Sprintf("%x", r.Record.Body))
	}
	program := o.must(strings.Fields(byAlias)...)
	return object{
		"peers ignore":  o.answer("peers ignore"),
		"share retract": o.answer("share retract"),
		"noise budget":  o.answer("share preview").(object)["noise_budget"],
		"published":     bodies,
		byAlias:         strings.Contains(program, "spark/sort"),
	}
}
