package e2e

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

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
			// The changelog names the successor of these keys of a doubt.
			if slices.Contains([]string{"exempt_sizes", "tried_sizes", "scales_up_to_fast_size"}, key) || key == "work" && w["finding"] != nil {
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
		if strings.HasSuffix(path, ".notes") { // up to 0.17.0, a dump gave no advice on its job's request
			g = slices.DeleteFunc(slices.Clone(g), func(note any) bool {
				return strings.Contains(fmt.Sprint(note), ", the job used at most ") && !slices.Contains(w, note)
			})
		}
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
	const advice = "recommend --job kept --target 20m --machine-types m5.xlarge" + sortLabels
	released := o.program
	// Stored data keeps its values; computed answers keep their keys.
	queries := map[string]bool{
		"runs list": true, "jobs list": true, "search list": true,
		"status": false, "topics": false, "share preview": false, "doctor": false,
		"search status --job searched": false, "elastic status cnn": false,
		"catalog list --infrastructure aws-ec2": false, advice: false,
		"predict --job kept --machine-type m5.xlarge --nodes 10": false,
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
		if !r.isBefore(firstWithKeptSizes) {
			covers(t, name+": the advised size", firstSizeIn(want[advice]), firstSizeIn(home.answer(advice)), true)
		}
		if s := home.status(); s.PeerID != before.PeerID || s.Runs != before.Runs || s.OwnRecords != before.OwnRecords {
			t.Errorf("%s: status %+v, was %+v", name, s, before)
		}
		home.stop()
		home.must("fsck")
	}

	covers(t, "rolled back", want["runs list"], o.rollBack(r, released).answer("runs list"), true)
}

// firstSizeIn returns the size that the JSON of recommend names first.
func firstSizeIn(advice any) any {
	return advice.(object)["predictions"].([]any)[0].(object)["configuration"].(object)
}

// automaticBackup returns the one that the first start has made of a release's home. A home that needs no migration
// gets one only if it has logs.
func (o *organisation) automaticBackup(r release) string {
	o.t.Helper()
	pattern := "before-upgrade-*.tar.gz"
	if r.needsMigration() {
		pattern = "before-migration.tar.gz"
	}
	files, err := filepath.Glob(filepath.Join(o.home, pattern))
	if err != nil || len(files) != 1 {
		o.t.Fatalf("the backups named %s are %q, want one (%v); is lastMigrated up to date?", pattern, files, err)
	}
	return files[0]
}

// rollBack restores the automatic backup of an upgraded home into another folder, and starts a release's program on
// that. For a kept release, today's binary stands in.
func (o *organisation) rollBack(r release, released string) *organisation {
	o.t.Helper()
	old := newHome(o.t, "rolled-back")
	old.program = released
	old.must("restore", o.automaticBackup(r))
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
