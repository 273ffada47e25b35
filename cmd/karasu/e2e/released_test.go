package e2e

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/cmd/karasu/internal/clitest"
	"github.com/karasu-project/karasu/model/modeltest"
)

// release is a version that scripts/compat/check has built in $KARASU_RELEASED/VERSION.
type release struct{ version string }

var releases = []release{
	{"0.1.0"}, {"0.2.0"}, {"0.3.0"}, {"0.4.0"}, {"0.5.0"}, {"0.6.0"}, {"0.7.0"}, {"0.8.0"},
	{"0.9.0"}, {"0.10.0"}, {"0.11.0"}, {"0.12.0"}, {"0.13.0"}, {"0.14.0"}, {"0.15.0"},
}

// isLatest reports whether programs and peers of a release must still work.
func (r release) isLatest() bool { return r == releases[len(releases)-1] }

// isBefore reports whether a release is older than a version. As strings, 0.10.0 would be older than 0.4.0.
func (r release) isBefore(version string) bool {
	return clitest.CompareVersions(r.version, version) < 0
}

// sinceRelease runs a test for the releases from a version on that [clitest.ChooseReleases] keeps. Each gets
// a home that the release's binary has initialised and runs on.
func sinceRelease(t *testing.T, version string, test func(*testing.T, release, *organisation)) {
	t.Helper()
	withReleases(t, clitest.ChooseReleases(builtAmong(releases[indexOfRelease(version):])), test)
}

// builtAmong returns those releases that scripts/compat/build has built. Under make compat-all, a missing one is kept,
// so that its tests fail.
func builtAmong(wanted []release) []release {
	if clitest.TakesAllReleases() {
		return wanted
	}
	return slices.DeleteFunc(slices.Clone(wanted), func(r release) bool {
		_, err := os.Stat(filepath.Join(os.Getenv("KARASU_RELEASED"), r.version))
		return err != nil
	})
}

// withRelease is [sinceRelease] for what only one release did.
func withRelease(t *testing.T, version string, test func(*testing.T, release, *organisation)) {
	t.Helper()
	withReleases(t, releases[indexOfRelease(version):][:1], test)
}

// withLatestRelease is [sinceRelease] for programs and live peers, of which only the latest release's are supported.
func withLatestRelease(t *testing.T, test func(*testing.T, release, *organisation)) {
	t.Helper()
	withReleases(t, releases[len(releases)-1:], test)
}

func indexOfRelease(version string) int {
	return slices.IndexFunc(releases, func(r release) bool { return r.version == version })
}

func withReleases(t *testing.T, chosen []release, test func(*testing.T, release, *organisation)) {
	t.Helper()
	dir := os.Getenv("KARASU_RELEASED")
	if dir == "" {
		t.Skip("needs the released binaries: run make compat")
	}
	if chosen = builtAmong(chosen); len(chosen) == 0 {
		t.Skip("needs an earlier release than CI builds: run make compat-all")
	}
	t.Parallel()
	for _, r := range chosen {
		t.Run(r.version, func(t *testing.T) {
			t.Parallel()
			o := newHome(t, "released")
			o.program = filepath.Join(dir, r.version, "karasu")
			o.must("init", "--org", "released", "--local", "--listen", "/ip4/127.0.0.1/tcp/0")
			test(t, r, o)
		})
	}
}

// upgrade replaces a running daemon by that of the working tree.
func (o *organisation) upgrade() {
	o.stop()
	o.program = binary
	o.start()
}

// upgradeTogether is [organisation.upgrade] for peers that must not meet while they run different releases.
func upgradeTogether(homes ...*organisation) {
	for _, o := range homes {
		o.stop()
	}
	for _, o := range homes {
		o.program = binary
		o.start()
	}
}

// newPeer returns a further home that runs on the same binary.
func (o *organisation) newPeer(name string) *organisation {
	o.t.Helper()
	peer := newHome(o.t, name)
	peer.program = o.program
	peer.must("init", "--org", name, "--local", "--listen", "/ip4/127.0.0.1/tcp/0")
	peer.configure(name, "")
	return peer
}

// importSweep imports runs of a job on five sizes of a machine type.
func (o *organisation) importSweep(job, machineType string, work float64) {
	o.t.Helper()
	table := "infrastructure,framework,algorithm,job,input_bytes,machine_type,nodes,runtime_s\n"
	for _, nodes := range []int{2, 4, 6, 8, 12} {
		table += fmt.Sprintf("aws-ec2,spark,sort,%s,%.0f,%s,%d,%.3f\n", job, work*1e7, machineType, nodes, 60+work/float64(nodes))
	}
	o.importTable(table)
}

func (o *organisation) importTable(table string) {
	o.t.Helper()
	if _, errs, code := o.runInput(table, "import", "csv", "-"); code != 0 {
		o.t.Fatalf("import: %s", errs)
	}
}

// answer returns the JSON of a query.
func (o *organisation) answer(query string) (v any) {
	o.t.Helper()
	o.query(&v, strings.Fields(query)...)
	return v
}

// computationTime is the key of a value that no two answers share.
const computationTime = "milliseconds"

// covers reports where got lacks a key of want, has another JSON type or, with values,
// another value. New keys are allowed.
func covers(t *testing.T, path string, want, got any, values bool) {
	t.Helper()
	if want != nil && fmt.Sprintf("%T", want) != fmt.Sprintf("%T", got) {
		t.Errorf("%s is %v, was %v", path, got, want)
		return
	}
	switch w := want.(type) {
	case map[string]any:
		for key, v := range w {
			wasLeftEmpty := key == "stop_reason" && v == "" && strings.Contains(path, "search list") // up to 0.15.0
			now := got.(map[string]any)[key]
			// Up to 0.15.0, that list did not end with the run's own version.
			addsOwnVersion := key == "later_versions" && strings.HasPrefix(fmt.Sprint(now), strings.TrimSuffix(fmt.Sprint(v), "]}")+",")
			covers(t, path+"."+key, v, now, values && key != computationTime && !wasLeftEmpty && !addsOwnVersion)
		}
	case []any:
		g := got.([]any)
		if values && len(g) != len(w) {
			t.Errorf("%s has %d elements, had %d", path, len(g), len(w))
		}
		for i := range min(len(w), len(g)) {
			covers(t, fmt.Sprintf("%s[%d]", path, i), w[i], g[i], values)
		}
	default:
		if values && want != got {
			t.Errorf("%s is %v, was %v", path, got, want)
		}
	}
}

func TestReleasedHomeAndBackup(t *testing.T) { withReleases(t, releases, testHomeAndBackup) }

// sortLabels are those of [organisation.importSweep].
const sortLabels = " --infrastructure aws-ec2 --framework spark --algorithm sort"

// useFirstFeatures gives an empty home what every release can store: a published, a deleted and a retracted job,
// a log, a search and a training job.
func (o *organisation) useFirstFeatures() {
	for i, job := range []string{"kept", "deleted", "retracted"} {
		o.importSweep(job, "m5.xlarge", 4000+500*float64(i))
	}
	o.eventually("three jobs are published", func() bool { return o.status().OwnRecords == 6 })
	for _, command := range []string{
		"import spark " + modeltest.Data(o.t, "spark-events/databricks-shell.zstd"), // unnamed or unapproved, so never published
		"runs delete --job deleted --yes",
		"share retract --job retracted",
		"search start --job searched --target 20m --machine-types m5.xlarge" + sortLabels,
		"search report --job searched --config 4xm5.xlarge --runtime 700",
		"elastic plan --job cnn --start --infrastructure aws-ec2 --framework tensorflow --algorithm cnn --mode async",
		"elastic plan --job cnn --max-workers 2",
	} {
		o.must(strings.Fields(command)...)
	}
	o.eventually("two jobs are retracted", func() bool { return o.status().OwnRecords == 2 })
}

func testHomeAndBackup(t *testing.T, r release, o *organisation) {
	o.start()
	o.useFirstFeatures()

	// Stored data keeps its values; computed answers keep their keys.
	queries := map[string]bool{
		"runs list": true, "jobs list": true, "search list": true,
		"status": false, "topics": false, "share preview": false, "doctor": false,
		"search status --job searched": false, "elastic status cnn": false,
		"catalog list --infrastructure aws-ec2":                                    false,
		"recommend --job kept --target 20m --machine-types m5.xlarge" + sortLabels: false,
		"predict --job kept --machine-type m5.xlarge --nodes 10":                   false,
	}
	if r.version != "0.1.0" {
		maps.Copy(queries, map[string]bool{"share retract": true, "analyze": false, "analyze --job kept": false})
	}
	before, want := o.status(), map[string]any{}
	for query := range queries {
		want[query] = byMachineType(o.answer(strings.Replace(query, "jobs", "workloads", 1))) // every release knows that name
	}
	if retracted, ok := want["share retract"].(object); ok {
		delete(retracted, "unconfirmed_retractions") // 0.5.0 also counted those of records that were never sent
	}
	file := filepath.Join(t.TempDir(), "backup.tgz")
	o.must("backup", file)
	o.stop()

	released := o.program
	o.program = binary
	restored := newHome(t, "restored")
	restored.must("restore", file, "--verify")
	restored.must("restore", file)
	for name, home := range map[string]*organisation{"upgraded": o, "restored": restored} {
		home.start()
		for query, values := range queries {
			covers(t, name+": "+query, want[query], byMachineType(home.answer(query)), values)
		}
		if s := home.status(); s.PeerID != before.PeerID || s.Runs != before.Runs || s.OwnRecords != before.OwnRecords {
			t.Errorf("%s: status %+v, was %+v", name, s, before)
		}
		home.stop()
		home.must("fsck")
	}

	covers(t, "rolled back", want["runs list"], o.rollBack(released).answer("runs list"), true)
}

// rollBack restores the automatic backup of an upgraded home into another folder, and starts a release on that.
func (o *organisation) rollBack(released string) *organisation {
	o.t.Helper()
	old := newHome(o.t, "rolled-back")
	old.program = released
	old.must("restore", filepath.Join(o.home, "before-migration.tar.gz"))
	old.start()
	return old
}

// byMachineType keys a catalog's list by name, since new types shift the others. It leaves any other answer as it is.
func byMachineType(answer any) any {
	list, _ := answer.([]any)
	keyed := object{}
	for _, item := range list {
		machine, _ := item.(object)
		if name, isNamed := machine["machine_type"].(string); isNamed {
			keyed[name] = machine
		}
	}
	if len(keyed) == 0 {
		return answer
	}
	return keyed
}

func TestReleasedRecordFiles(t *testing.T) { sinceRelease(t, "0.4.0", testRecordFiles) }

// testRecordFiles exchanges records and then a retraction in both directions, without a connection.
func testRecordFiles(t *testing.T, _ release, old *organisation) {
	current := newOrganisation(t, "current", "")
	for _, o := range []*organisation{old, current} {
		o.start()
		o.importSweep("kept", "m5.xlarge", 4000)
		o.importSweep("retracted", "r5.xlarge", 3000)
	}
	transfer := func(from, to *organisation, want int) {
		t.Helper()
		file := filepath.Join(t.TempDir(), "knowledge.karasu")
		from.must("share", "publish")
		from.must("records", "export", file)
		to.must("records", "import", file)
		if got := to.status().ReceivedRecords; got != want {
			t.Errorf("%s has %d records of %s, want %d", to.home, got, from.home, want)
		}
	}
	for from, to := range map[*organisation]*organisation{old: current, current: old} {
		transfer(from, to, 4)
		from.must("share", "retract", "--job", "retracted")
		transfer(from, to, 2)
	}
}
