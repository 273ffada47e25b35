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

// The daemon logs these texts in this order during its first start on the home of a release.
const (
	backupBegins    = "backing up the home"
	migrationBegins = "migrating the home"
	migrationEnds   = "migration complete"
	daemonIsReady   = "msg=ready"
)

// firstStart has the durations of the phases of an upgrade that nothing interrupts.
type firstStart struct {
	// startup lasts from the end of the migration until the daemon answers.
	backup, migration, startup time.Duration
}

func TestReleasedHomeSurvivesKillsOfItsMigration(t *testing.T) {
	sinceRelease(t, "0.1.0", testKilledMigration)
}

// testKilledMigration compares a home whose upgrade is killed again and again with a copy whose upgrade is not.
func testKilledMigration(t *testing.T, r release, o *organisation) {
	o.useWhatNeedsMigrating(r)
	runs, published := o.answer("runs list"), o.settledPreview().bySlot()
	o.stop()

	twin := o.upgradedCopy()
	phases := twin.timeFirstStart()
	want := twin.migratedState(r)
	twin.stop()

	random := rand.New(rand.NewPCG(*killSeed, uint64(indexOfRelease(r.version))))
	killed := o.killDuringUpgrade(phases, random)
	killed.start()
	computationTimes := cmpopts.IgnoreMapEntries(func(key string, _ any) bool { return key == computationTime })
	if diff := cmp.Diff(want, killed.migratedState(r), computationTimes); diff != "" {
		t.Errorf("the kills have changed the home (-uninterrupted +killed):\n%s", diff)
	}
	for slot := range killed.settledPreview().bySlot() {
		if _, wasPublished := published[slot]; !wasPublished {
			t.Errorf("the upgrade has published %s", slot)
		}
	}
	killed.stop()
	killed.must("fsck")
	covers(t, "rolled back", runs, killed.rollBack(o.program).answer("runs list"), true)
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
		o.useBillsShortagesAndDumps()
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

// timeFirstStart starts the daemon.
func (o *organisation) timeFirstStart() firstStart {
	o.launch()
	backup := o.awaitLine(backupBegins)
	begin, end := o.awaitLine(migrationBegins), o.awaitLine(migrationEnds)
	return firstStart{backup: begin.Sub(backup), migration: end.Sub(begin), startup: o.awaitLine(daemonIsReady).Sub(end)}
}

// awaitLine returns as soon as the daemon has logged any of some texts. A phase may last only milliseconds,
// so this asks more often than [organisation.eventually].
func (o *organisation) awaitLine(texts ...string) time.Time {
	o.t.Helper()
	for deadline := time.Now().Add(waitLimit); !slices.ContainsFunc(texts, o.hasLogged); time.Sleep(500 * time.Microsecond) {
		if time.Now().After(deadline) {
			o.t.Fatalf("the daemon has logged none of %q:\n%s", texts, o.log)
		}
	}
	return time.Now()
}

func (o *organisation) hasLogged(text string) bool { return strings.Contains(o.log.String(), text) }

// killDuringUpgrade returns a copy of a home whose daemon was killed during its backup, several times during its
// migration, and once after that. Timing cannot be repeated, so it tries again with shorter delays if the log shows
// that a kill came too late.
func (o *organisation) killDuringUpgrade(phases firstStart, random *rand.Rand) *organisation {
	const attempts, minKills, maxKills = 8, 3, 8
	within := func(d time.Duration) { time.Sleep(time.Duration(random.Float64() * float64(d))) }
	for attempt := range attempts {
		home := o.upgradedCopy()
		home.launch()
		home.awaitLine(backupBegins)
		within(phases.backup >> attempt)
		home.kill()

		kills := 0
		for ; kills < maxKills && !home.hasLogged(migrationEnds); kills++ {
			home.launch()
			home.awaitLine(migrationBegins, daemonIsReady)
			within(phases.migration / 2 >> attempt)
			home.kill()
			if home.hasLogged(migrationEnds) || !home.hasLogged(migrationBegins) {
				break
			}
			o.t.Log("killed after", resumedStep.FindString(home.log.String()))
		}
		if kills < minKills {
			continue
		}
		home.launch()
		home.awaitLine(migrationEnds, daemonIsReady)
		within(phases.startup)
		home.kill()
		return home
	}
	o.t.Fatalf("none of %d attempts had %d kills within a migration of %s", attempts, minKills, phases.migration)
	return nil
}

var resumedStep = regexp.MustCompile(`step=\d+ steps=\d+`)

// migratedState returns what a home has stored and what it has ever published, once that has settled.
func (o *organisation) migratedState(r release) object {
	o.line("share publish")
	state := object{"preview": o.settledPreview()}
	queries := []string{"runs list", "jobs list", "search list", "search status --job searched", "elastic status cnn", "elastic status a", "share retract", "records list", "tune status"}
	if !r.isBefore("0.2.0") {
		queries = append(queries, "tune status --job etl")
	}
	for _, query := range queries {
		state[query] = o.answer(query)
	}
	return state
}
