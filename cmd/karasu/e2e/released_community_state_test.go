package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// byAlias asks for the program of the published jobs under another name.
const byAlias = "topics show spark/terasort"

func TestReleasedChoicesAndReceipts(t *testing.T) { sinceRelease(t, "0.5.0", testChoicesAndReceipts) }

// testChoicesAndReceipts opens a home with an ignore list, an alias, a confirmed and a pending retraction,
// and a median that has had two draws of noise.
func testChoicesAndReceipts(t *testing.T, _ release, o *organisation) {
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
	want["peers ignore"].(object)["follows_hubs"] = true // a home that states nothing follows its hubs' exclusions
	o.upgradeAndRestore(func(name string, home *organisation) { covers(t, name, want, home.communityState(), true) })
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

func TestReleasedUnfinishedTrial(t *testing.T) { sinceRelease(t, "0.5.0", testUnfinishedTrial) }

// testUnfinishedTrial upgrades while a trial is still running under the release's supervisor.
func testUnfinishedTrial(t *testing.T, _ release, o *organisation) {
	const flags = "--job unfinished --max-runs 1"
	dir := t.TempDir()
	o.start()
	killed := o.searchScript(flags, gated, dir)
	killed.await("started\n", 1)
	_ = killed.Process.Kill()
	_ = killed.Wait()
	o.stop()

	o.program = binary
	o.start()
	resumed := o.searchScript(flags, gated, dir)
	resumed.await("which is still running", 1)
	if err := os.Mkdir(filepath.Join(dir, "go"), 0o700); err != nil {
		t.Fatal(err)
	}
	resumed.end(0)
	if runs, claims := o.searched("unfinished"); len(runs) != 1 || !strings.HasSuffix(runs[0], "_OK") || claims > 0 {
		t.Errorf("the search has the runs %v and %d claims, want one completed run", runs, claims)
	}
}
