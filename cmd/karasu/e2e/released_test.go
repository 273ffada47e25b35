package e2e

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/karasu-project/karasu/cmd/karasu/internal/clitest"
	"github.com/karasu-project/karasu/model/modeltest"
)

// release is a version that scripts/compat/check has built in $KARASU_RELEASED/VERSION.
type release struct {
	version  string
	commands int
}

var releases = []release{
	{"0.1.0", 79}, {"0.2.0", 103}, {"0.3.0", 107}, {"0.4.0", 113}, {"0.5.0", 116},
	{"0.6.0", 119}, {"0.7.0", 120}, {"0.8.0", 120}, {"0.9.0", 121}, {"0.10.0", 123},
	{"0.11.0", 126}, {"0.12.0", 126}, {"0.13.0", 126}, {"0.14.0", 125},
}

// isBefore reports whether a release is older than a version. As strings, 0.10.0 would be older than 0.4.0.
func (r release) isBefore(version string) bool {
	return clitest.CompareVersions(r.version, version) < 0
}

// sinceRelease runs a test for the releases from a version on that [clitest.ChooseReleases] keeps. Each gets
// a home that the release's binary has initialised and runs on.
func sinceRelease(t *testing.T, version string, test func(*testing.T, release, *organisation)) {
	t.Helper()
	withReleases(t, releasesSince(version), test)
}

func releasesSince(version string) []release {
	return clitest.ChooseReleases(builtAmong(releases[indexOfRelease(version):]))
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

// commands lists the commands below a command, as its help shows them.
func (o *organisation) commands(parent ...string) (all []string) {
	help := o.must(append(parent, "--help")...)
	if abridged := len(parent) == 0 && strings.Contains(help, "help --all"); abridged {
		help = o.must("help", "--all")
	}
	_, list, expanded := strings.Cut(help, "\nCommands:")
	if !expanded && len(parent) > 0 {
		return parent
	}
	for _, m := range regexp.MustCompile(`(?m)^  ([a-z][a-z-]*(?: [a-z-]+)*)`).FindAllStringSubmatch(cmp.Or(list, help), -1) {
		if expanded {
			all = append(all, m[1])
		} else {
			all = append(all, o.commands(m[1])...)
		}
	}
	return all
}

func TestReleasedCommandsAndFlags(t *testing.T) { sinceRelease(t, "0.1.0", testCommandsAndFlags) }

func testCommandsAndFlags(t *testing.T, r release, old *organisation) {
	current, commands := newHome(t, "current"), old.commands()
	if len(commands) != r.commands {
		t.Fatalf("found %d released commands, want %d", len(commands), r.commands)
	}
	global := []string{"-h", "--help", "--home=", "--api=", "--token-file=", "--ca-file="}
	for _, f := range global {
		if !current.accepts("status", f) {
			t.Errorf("global flag %s is gone", f)
		}
	}
	renamed := strings.NewReplacer("workloads", "jobs")
	for _, c := range commands {
		args := append(strings.Fields(c), "--help")
		help := current.currentHelp(c)
		if !strings.HasPrefix(help, "Usage: karasu "+renamed.Replace(c)) {
			t.Errorf("command %q is gone", c)
		}
		known := slices.Concat(global, listedFlags(help))
		for _, f := range listedFlags(old.must(args...)) {
			if !slices.Contains(known, f) && !current.accepts(c, f) {
				t.Errorf("%s: flag %s is gone", c, f)
			}
		}
	}
}

// currentHelps maps a command to its help in the working tree, with which every release is compared.
var currentHelps sync.Map

func (o *organisation) currentHelp(command string) string {
	if help, known := currentHelps.Load(command); known {
		return help.(string)
	}
	help := o.must(append(strings.Fields(command), "--help")...)
	currentHelps.Store(command, help)
	return help
}

// listedFlags returns the flags that a help page lists. Those with a value end in "=".
func listedFlags(help string) (flags []string) {
	section := regexp.MustCompile(`(?m)^(?:Flags|Common flags|Other flags):\n(?:(?: .*)?\n)*`)
	flag := regexp.MustCompile(`(?m)^  (?:(-\w), |    )?(--[\w\[\]-]+=?)`)
	lists := strings.Join(section.FindAllString(help, -1), "")
	for _, m := range flag.FindAllStringSubmatch(lists, -1) {
		flags = append(flags, strings.Fields(m[1]+" "+m[2])...)
	}
	return flags
}

// accepts reports whether a command parses a flag of listedFlags, even as a
// hidden alias. With --help, the command does not run.
func (o *organisation) accepts(command, flag string) bool {
	name, takesValue := strings.CutSuffix(flag, "=")
	_, errs, code := o.run(append(strings.Fields(command), "--help", name)...)
	if takesValue {
		// The only error must be the missing value.
		return code == 2 && !strings.Contains(errs, "unknown flag")
	}
	return code == 0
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
			covers(t, path+"."+key, v, got.(map[string]any)[key], values)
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

func testHomeAndBackup(t *testing.T, r release, o *organisation) {
	o.start()
	for i, job := range []string{"kept", "deleted", "retracted"} {
		o.importSweep(job, "m5.xlarge", 4000+500*float64(i))
	}
	o.eventually("three jobs are published", func() bool { return o.status().OwnRecords == 6 })
	const topic = " --infrastructure aws-ec2 --framework spark --algorithm sort"
	for _, command := range []string{
		"import spark " + modeltest.Data(t, "spark-events/databricks-shell.zstd"), // unnamed or unapproved, so never published
		"runs delete --job deleted --yes",
		"share retract --job retracted",
		"search start --job searched --target 20m --machine-types m5.xlarge" + topic,
		"search report --job searched --config 4xm5.xlarge --runtime 700",
		"elastic plan --job cnn --start --infrastructure aws-ec2 --framework tensorflow --algorithm cnn --mode async",
		"elastic plan --job cnn --max-workers 2",
	} {
		o.must(strings.Fields(command)...)
	}
	o.eventually("two jobs are retracted", func() bool { return o.status().OwnRecords == 2 })

	// Stored data keeps its values; computed answers keep their keys.
	queries := map[string]bool{
		"runs list": true, "workloads list": true, "search list": true,
		"status": false, "topics": false, "share preview": false, "doctor": false,
		"search status --job searched": false, "elastic status cnn": false,
		"catalog list --infrastructure aws-ec2":                               false,
		"recommend --job kept --target 20m --machine-types m5.xlarge" + topic: false,
		"predict --job kept --machine-type m5.xlarge --nodes 10":              false,
	}
	if r.version != "0.1.0" {
		maps.Copy(queries, map[string]bool{"share retract": true, "analyze": false, "analyze --job kept": false})
	}
	before, want := o.status(), map[string]any{}
	for query := range queries {
		want[query] = byMachineType(o.answer(query))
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

	// The release can take over again: from the automatic backup if the home was migrated.
	automatic := filepath.Join(o.home, "before-migration.tar.gz")
	o.program = released
	if _, err := os.Stat(automatic); err == nil {
		o = newHome(t, "downgraded")
		o.program = released
		o.must("restore", automatic)
	}
	o.start()
	covers(t, "downgraded", want["runs list"], o.answer("runs list"), true)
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

func TestReleasedDaemonExchangesRecords(t *testing.T) { sinceRelease(t, "0.1.0", testExchange) }

func testExchange(t *testing.T, _ release, old *organisation) {
	const policy = "[share]\nabsolute_runtimes = true\nruntime_models = true\n"
	old.configure("released", policy)
	old.start()
	old.importSweep("before", "m5.xlarge", 4000) // arrives by reconciliation
	current := newOrganisation(t, "current", old.bootstrap()+policy)
	current.start()
	exchanged := func(what string, ok func(own int) bool) {
		t.Helper()
		current.eventually(what, func() bool {
			a, b := old.status(), current.status()
			return ok(a.OwnRecords) && ok(b.OwnRecords) && a.ReceivedRecords == b.OwnRecords && b.ReceivedRecords == a.OwnRecords
		})
	}
	current.importSweep("before", "exec-4c-16g", 3000)
	exchanged("the first records are exchanged", func(own int) bool { return own >= 2 })
	both := []*organisation{old, current}
	for _, o := range both {
		for i := range 5 {
			o.importSweep(fmt.Sprint("job", i), "r5.xlarge", 2000+700*float64(i))
		}
	}
	// A summary and a support model for each of six jobs, and one runtime model.
	exchanged("later records are exchanged", func(own int) bool { return own == 13 })
	for _, o := range both {
		o.must("share", "retract", "--job", "job0")
	}
	exchanged("retractions are exchanged", func(own int) bool { return own <= 11 })
	table := batch("burst", 3) // a large batch is sent by reconciliation instead of gossip
	for i := range 19 {
		_, rows, _ := strings.Cut(batch(fmt.Sprint("burst", i), 3), "\n")
		table += rows
	}
	for _, o := range both {
		if _, errs, code := o.runInput(table, "import", "csv", "-"); code != 0 {
			t.Fatalf("import: %s", errs)
		}
	}
	exchanged("a large batch is exchanged", func(own int) bool { return own >= 50 })
	for _, o := range both {
		o.penalisesNobody()
	}
}

// penalisesNobody checks that an organisation has one peer, and nothing against it.
func (o *organisation) penalisesNobody() {
	o.t.Helper()
	var list struct {
		Peers []struct {
			Connected  bool
			Score      float64
			Refusals   []any
			Greylisted float64 `json:"greylisted_seconds"`
		}
	}
	o.query(&list, "peers")
	if p := list.Peers; len(p) != 1 || !p[0].Connected || p[0].Score < 0 || p[0].Greylisted > 0 || len(p[0].Refusals) > 0 {
		o.t.Errorf("%s penalises its peer: %+v", o.home, p)
	}
}

func TestReleasedDaemonRelaysNewRecords(t *testing.T) { sinceRelease(t, "0.1.0", testRelay) }

// testRelay sends a Bellamy network and training speeds through a release. Those before 0.4.0 know neither.
func testRelay(t *testing.T, _ release, old *organisation) {
	old.configure("released", "")
	old.start()
	author := newOrganisation(t, "author", old.bootstrap()+"[share]\nbellamy_weights = true\ntraining_speeds = true\n")
	author.start()
	author.reportViT()
	for i := range 3 {
		author.importSweep(fmt.Sprint("job", i), "r5.xlarge", 2000+700*float64(i))
	}
	author.must("share", "publish")
	old.eventually("the release holds the new records", func() bool {
		held := old.must("records", "list", "--json")
		return strings.Contains(held, `"runtime/bellamy/2"`) && strings.Contains(held, `"training-speeds"`)
	})
	old.penalisesNobody()
	author.penalisesNobody()
	old.must("records", "list")
	question := []string{"predict", "--framework", "spark", "--algorithm", "sort", "--input", "20GB", "--machine-type", "r5.xlarge", "--nodes", "4"}
	if out, errs, _ := old.run(question...); !strings.Contains(errs, "no runtimes can be predicted") {
		t.Errorf("the release uses the network: %s%s", out, errs)
	}
	author.stop()

	reader := newOrganisation(t, "reader", old.bootstrap())
	reader.start()
	reader.eventually("the records are relayed", func() bool { return reader.hasRecord("runtime/bellamy/2") && reader.hasRecord("training-speeds") })
	reader.plansViT(1536, 4, "1 other organisation")
	reader.must(append(question, "--method", "bellamy")...)
	old.stop()
	old.must("fsck")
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
