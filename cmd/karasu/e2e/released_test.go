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
)

// release is a version of Karasu. scripts/compat/build puts its binary in $KARASU_RELEASED/VERSION.
type release struct {
	version string
	// isKept is true if a test has no such binary, and gets what the release did from [used].
	isKept bool
}

var versions = []string{
	"0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0",
	"0.9.0", "0.10.0", "0.11.0", "0.12.0", "0.13.0", "0.14.0", "0.15.0", "0.16.0",
}

// isLatest reports whether programs and peers of a release must still work.
func (r release) isLatest() bool { return r.version == versions[len(versions)-1] }

// isBefore reports whether a release is older than a version. As strings, 0.10.0 would be older than 0.4.0.
func (r release) isBefore(version string) bool {
	return clitest.CompareVersions(r.version, version) < 0
}

// releaseTest gets a home that the release's binary has initialised and runs on.
type releaseTest func(*testing.T, release, *organisation)

// sinceRelease runs a test for the releases from a version on. Without their binaries, it runs for those whose homes
// are kept, and the test must then call [used].
func sinceRelease(t *testing.T, version string, test releaseTest, kept ...string) {
	t.Helper()
	withReleases(t, versions[slices.Index(versions, version):], kept, test)
}

// withRelease is [sinceRelease] for what only one release did.
func withRelease(t *testing.T, version string, test releaseTest) {
	t.Helper()
	withReleases(t, []string{version}, nil, test)
}

// withKeptRelease is [withRelease] for a test whose homes are kept.
func withKeptRelease(t *testing.T, version string, test releaseTest) {
	t.Helper()
	withReleases(t, []string{version}, []string{version}, test)
}

// withLatestRelease is [sinceRelease] for programs and live peers, of which only the latest release's are supported.
func withLatestRelease(t *testing.T, test releaseTest) {
	t.Helper()
	withRelease(t, versions[len(versions)-1], test)
}

// chooseReleases returns those for which a test runs now. make compat builds only the latest, and make compat-all every one.
func chooseReleases(t *testing.T, all, kept []string) (chosen []release) {
	hasBinaries := os.Getenv("KARASU_RELEASED") != ""
	if *keepsHomes {
		all = kept
	}
	for _, version := range all {
		_, err := os.Stat(programOf(version))
		switch isRequired := os.Getenv("KARASU_ALL_RELEASES") != ""; {
		case hasBinaries && (err == nil || isRequired):
			chosen = append(chosen, release{version: version})
		case !hasBinaries && slices.Contains(kept, version) && hasTestClock():
			chosen = append(chosen, release{version: version, isKept: true})
		}
	}
	if len(chosen) == 0 {
		t.Skip("needs a release's binary: run make compat, or make compat-all for an earlier release")
	}
	return chosen
}

func programOf(version string) string {
	return filepath.Join(os.Getenv("KARASU_RELEASED"), version, "karasu")
}

func withReleases(t *testing.T, all, kept []string, test releaseTest) {
	t.Helper()
	chosen := chooseReleases(t, all, kept)
	t.Parallel()
	for _, r := range chosen {
		t.Run(r.version, func(t *testing.T) {
			if _, err := os.Stat(archiveOf(t)); err == nil && *keepsHomes {
				t.Skip("its homes are kept already")
			}
			t.Parallel()
			o := newHome(t, "released")
			if !r.isKept {
				o.program = programOf(r.version)
			}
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

// backupFile lies beside the home, so that [used] keeps it too.
func (o *organisation) backupFile() string {
	return filepath.Join(filepath.Dir(o.home), "backup.tar.gz")
}

func (o *organisation) backUp() {
	o.t.Helper()
	o.must("backup", o.backupFile())
}

// restored returns a new home with the result of [organisation.backUp], for the working tree's binary.
func (o *organisation) restored() *organisation {
	o.t.Helper()
	home := newHome(o.t, "restored")
	home.inside = o.inside
	home.must("restore", o.backupFile())
	return home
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
	peer.program, peer.inside = o.program, o.inside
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
			if key == "exempt_sizes" { // up to 0.16.0; the changelog names its successors
				continue
			}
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

func TestReleasedHomeAndBackup(t *testing.T) {
	sinceRelease(t, "0.1.0", testHomeAndBackup, versions...)
}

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
		"import spark " + writeFile(o.t, o.t.TempDir(), "log", gunzip(o.t, simulatedLogs+"/application_1793494800_0001.gz")), // unnamed or unapproved, so never published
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
	released := o.program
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
	type reported struct {
		Status  status
		Answers object
	}
	was := used(r, func() reported {
		o.start()
		o.useFirstFeatures()
		was := reported{o.status(), object{}}
		for query := range queries {
			words := query
			if r.isBefore("0.16.0") { // all of these know the former name
				words = strings.Replace(query, "jobs", "workloads", 1)
			}
			was.Answers[query] = byMachineType(o.answer(words))
		}
		o.backUp()
		return was
	}, o)
	before, want := was.Status, was.Answers
	if retracted, ok := want["share retract"].(object); ok {
		delete(retracted, "unconfirmed_retractions") // 0.5.0 also counted those of records that were never sent
	}

	newHome(t, "verified").must("restore", o.backupFile(), "--verify")
	restored := o.restored()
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
// For a kept release, today's binary stands in.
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
