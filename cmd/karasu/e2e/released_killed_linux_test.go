package e2e

import (
	"flag"
	"math/rand/v2"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

var killSeed = flag.Uint64("kill-seed", 0, "seed of the points at which a migration is killed")

// phaseBegins matches the lines that divide a first start into its phases: the backup, each migration, and the rest of
// the start. The last line ends them.
var phaseBegins = regexp.MustCompile(`backing up the home|beginning a migration.* step=\d+|migration complete|msg=ready`)

// phase is a part of the first start on the home of a release, as a start without interruptions shows it.
type phase struct {
	line     string
	duration time.Duration
}

func TestReleasedHomeSurvivesKillsOfItsMigration(t *testing.T) {
	withMigratedReleases(t, "0.1.0", testKilledMigration, andLater("0.1.0", "0.7.0", "0.15.0")...)
}

// testKilledMigration compares a home whose upgrade is killed again and again with a copy whose upgrade is not.
func testKilledMigration(t *testing.T, r release, o *organisation) {
	type reported struct {
		Runs      any
		Published map[string]publishedRecord
	}
	released := o.program
	was := used(r, func() reported {
		o.useWhatNeedsMigrating(r)
		return reported{o.answer("runs list"), o.settledPreview().bySlot()}
	}, o)

	twin := o.upgradedCopy()
	phases := twin.timeFirstStart()
	want := twin.migratedState(r)
	twin.stop()

	random := rand.New(rand.NewPCG(*killSeed, uint64(slices.Index(versions, r.version))))
	killed := o.killDuringUpgrade(phases, random)
	killed.start()
	computationTimes := cmpopts.IgnoreMapEntries(func(key string, _ any) bool { return key == computationTime })
	if diff := cmp.Diff(want, killed.migratedState(r), computationTimes); diff != "" {
		t.Errorf("the kills have changed the home (-uninterrupted +killed):\n%s", diff)
	}
	for slot := range killed.settledPreview().bySlot() {
		if _, wasPublished := was.Published[slot]; !wasPublished {
			t.Errorf("the upgrade has published %s", slot)
		}
	}
	killed.stop()
	killed.must("fsck")
	if r.isKept && r.version == "0.15.0" { // today's binary restores the backup, and migrates that too
		expectCPUsAsAllocations(t, was.Runs)
	}
	covers(t, "rolled back", was.Runs, killed.rollBack(r, released).answer("runs list"), true)
}

// useWhatNeedsMigrating starts a release's daemon, and gives each migration that applies to the release some data.
func (o *organisation) useWhatNeedsMigrating(r release) {
	o.start()
	o.useFirstFeatures()
	o.reportTraining()
	if r.isBefore("0.2.0") {
		return
	}
	for range 3 {
		o.line("run --job etl --baseline 8xm5.xlarge --no-detached --daemon-timeout 1m" + sortLabels + " -- true {nodes}")
	}
	if !r.isBefore("0.7.0") { // since then, some of these jobs are held
		table := writeFile(o.t, o.t.TempDir(), "runs.csv", historiesWithArguments(30))
		o.line("import csv " + table + " --infrastructure aws-ec2 --framework mpi --algorithm solver --machine-type m5.xlarge")
		o.line(strings.Replace(cloudStudy, "--job md", "--job study", 1) + "--max-runs 2 --no-detached -- sh " + writeFile(o.t, o.t.TempDir(), "md.sh", "echo $((60 + 2400 / $1)) >$KARASU_RUNTIME_FILE") + " {nodes}")
	}
	if !r.isBefore("0.15.0") {
		o.stop()
		o.useBillsShortagesAndDumps(o.installBilledJob())
	}
	o.line("share publish")
}

// upgradedCopy returns a copy of a stopped home, on which the working tree's binary has not run yet.
func (o *organisation) upgradedCopy() *organisation {
	o.t.Helper()
	home := newHome(o.t, "copy")
	if out, err := exec.CommandContext(o.t.Context(), "cp", "-a", o.home, home.home).CombinedOutput(); err != nil {
		o.t.Fatalf("%v: %s", err, out)
	}
	return home
}

// timeFirstStart starts the daemon, and returns the phases of that start.
func (o *organisation) timeFirstStart() (phases []phase) {
	o.launch("--log-level", "DEBUG")
	lines, begin := o.awaitPhases(func(lines []string) bool { return len(lines) > 0 }), time.Now()
	for i := 0; lines[i] != "msg=ready"; i++ {
		lines = o.awaitPhases(func(lines []string) bool { return len(lines) > i+1 })
		phases = append(phases, phase{line: lines[i], duration: time.Since(begin)})
		begin = time.Now()
	}
	return phases
}

// awaitPhases returns the lines of the phases that have begun, as soon as they satisfy a condition. A phase may last
// only milliseconds, so this asks more often than [organisation.eventually].
func (o *organisation) awaitPhases(ok func(lines []string) bool) []string {
	o.t.Helper()
	for deadline := time.Now().Add(waitLimit); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		if lines := phaseBegins.FindAllString(o.log.String(), -1); ok(lines) {
			return lines
		}
	}
	o.t.Fatalf("the start has not reached the expected phase:\n%s", o.log)
	return nil
}

// killIn starts the daemon, and kills it some time after it has begun one of the phases. It returns the index of the
// phase in which the daemon died, which is len(phases) if it was ready.
func (o *organisation) killIn(phases []phase, index int, delay time.Duration) (reached int) {
	indexOfLast := func(lines []string) int {
		if len(lines) == 0 {
			return -1
		}
		if i := slices.IndexFunc(phases, func(p phase) bool { return p.line == lines[len(lines)-1] }); i >= 0 {
			return i
		}
		return len(phases)
	}
	o.launch("--log-level", "DEBUG")
	o.awaitPhases(func(lines []string) bool { return indexOfLast(lines) >= index })
	time.Sleep(delay)
	o.kill()
	return indexOfLast(phaseBegins.FindAllString(o.log.String(), -1))
}

// killDuringUpgrade returns a copy of a home whose daemon was killed at a random point in half of the phases. A kill
// may come later than it was meant to. If the log shows too few within the migrations, another copy gets the next draws.
func (o *organisation) killDuringUpgrade(phases []phase, random *rand.Rand) *organisation {
	const attempts = 8
	lastMigration := len(phases) - 2
	minKills := min(3, lastMigration/4) // the latest release's home needs few migrations
	for range attempts {
		home, kills := o.upgradedCopy(), 0
		for _, index := range slices.Sorted(slices.Values(random.Perm(len(phases))[:len(phases)/2])) {
			reached := home.killIn(phases, index, time.Duration(random.Float64()*float64(phases[index].duration)))
			o.t.Logf("the kill in phase %d of %d came in phase %d", index, len(phases), reached)
			if reached > lastMigration {
				break
			}
			if isAfterBackup := reached > 0; isAfterBackup {
				kills++
			}
		}
		if kills >= minKills {
			return home
		}
	}
	o.t.Fatalf("none of %d attempts had %d kills within the migrations %v", attempts, minKills, phases)
	return nil
}

// migratedState returns what a home has stored and has published, once that has settled.
func (o *organisation) migratedState(r release) object {
	o.line("share publish")
	// A start deletes the retractions of records that were never sent, and a killed home may have had one more.
	o.stop()
	o.start()
	state := object{"preview": o.settledPreview()}
	queries := []string{
		"runs list", "jobs list", "search list", "search status --job searched", "elastic status cnn", "elastic status a", "share retract", "tune status",
		"records list --topic aws-ec2/*/*", "records list --topic uni/*/*", // not the announcement, which each start may revise
	}
	if !r.isBefore("0.2.0") {
		queries = append(queries, "tune status --job etl")
	}
	for _, query := range queries {
		state[query] = o.answer(query)
	}
	return state
}
