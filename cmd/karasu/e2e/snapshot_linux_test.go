package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// firm is a member that has published two jobs to a hub and to another member.
type firm struct {
	loopbackHome
	hub, other loopbackHome
}

func newFirm(t *testing.T, hubProgram string) firm {
	hub := startHomeOf(t, hubProgram, "hub", "--hub")
	f := firm{loopbackHome{person: person{organisation: newLocalHome(t, "firm", hub.bootstrap())}}, hub, startHome(t, "other", "--bootstrap", hub.address)}
	f.start()
	f.studies("wrf", f.hub, f.other)
	f.studies("amber", f.hub, f.other)
	return f
}

// snapshot returns a stopped copy of the firm's disk.
func (f firm) snapshot() firm {
	f.stop()
	copied := firm{loopbackHome{person: person{organisation: newHome(f.t, "copy")}}, f.hub, f.other}
	if out, err := exec.Command("cp", "-a", f.home, copied.home).CombinedOutput(); err != nil {
		f.t.Fatal(err, string(out))
	}
	f.start()
	return copied
}

func (f firm) retracts(job string) {
	f.line("share retract --job " + job)
	f.hub.awaits(job, false)
	f.other.awaits(job, false)
}

// retractsAgain checks that the firm learns of a forgotten retraction, and that no peer gets the job back.
func (f firm) retractsAgain(job string) {
	f.t.Helper()
	f.eventually("status names the job", func() bool { return strings.Contains(f.line("status"), job+" again") || f.hub.uses(job) })
	f.studies("lammps", f.hub, f.other) // this arrives after anything that was published before
	if f.uses(job) || f.hub.uses(job) || f.other.uses(job) {
		f.t.Fatalf("%s is published again", job)
	}
	if out, _, _ := f.run("doctor"); !strings.Contains(out, "retracted again: "+job) || !f.hub.uses("amber") {
		f.t.Errorf("doctor must name only %s:\n%s", job, out)
	}
}

func testOfflineSnapshot(f firm) {
	earlier := f.snapshot()
	f.retracts("wrf")
	f.stop()
	earlier.configure("firm", "")
	_ = os.Remove(filepath.Join(earlier.home, "peers.json"))
	f.hub.stop()
	earlier.start()
	for nodes := 5; nodes < 8; nodes++ {
		earlier.importTable(fmt.Sprintf("infrastructure,framework,algorithm,job,machine_type,nodes,runtime_s\naws-ec2,mpi,wrf,wrf,c5.xlarge,%d,%d\n", nodes, 20+3000/nodes))
		earlier.types("share publish", "", 0, "2 records")
	}
	earlier.stop()
	f.hub.start()
	earlier.configure("firm", f.hub.bootstrap())
	earlier.start()
	earlier.retractsAgain("wrf")
}

func TestOnlyTheUserUndoesARetraction(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]func(firm){
		"snapshot": func(f firm) {
			earlier := f.snapshot()
			f.retracts("wrf")
			f.stop()
			earlier.start()
			earlier.retractsAgain("wrf")
			earlier.line("share retract --job wrf --undo")
			f.other.awaits("wrf", true)
			if status := earlier.line("status"); strings.Contains(status, "wrf") {
				f.t.Error(status)
			}
		},
		"offline": testOfflineSnapshot,
		"clone": func(f firm) {
			clone := f.snapshot()
			f.retracts("wrf")
			clone.start()
			clone.retractsAgain("wrf")
		},
		"imported again": func(f firm) {
			earlier := f.snapshot()
			f.studies("namd", f.hub, f.other)
			f.retracts("namd")
			f.stop()
			earlier.start()
			earlier.eventually("the retraction returns", func() bool { return strings.Contains(earlier.line("records list"), "namd") })
			earlier.studies("namd")
			earlier.retractsAgain("namd")
		},
		"replay": func(f firm) {
			file := filepath.Join(f.t.TempDir(), "old.karasu")
			f.retracts("wrf")
			f.must("records", "export", file)
			f.line("share retract --job wrf --undo")
			f.hub.stop()
			f.other.stop()
			for _, state := range []string{"with its commons", "without its commons"} {
				f.must("records", "import", file)
				f.line("share publish")
				if !f.uses("wrf") {
					f.t.Errorf("%s, the home has obeyed a retraction that was undone", state)
				}
				f.stop()
				if err := os.Rename(filepath.Join(f.home, "commons"), filepath.Join(f.home, state)); err != nil {
					f.t.Fatal(err)
				}
				f.start()
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(newFirm(t, binary))
		})
	}
}

func TestReleasedHubKeepsARetractionAgainstASnapshot(t *testing.T) {
	withLatestRelease(t, func(t *testing.T, _ release, released *organisation) {
		testOfflineSnapshot(newFirm(t, released.program))
	})
}

func TestARenamedOrganisationHasItsNewNameEverywhere(t *testing.T) {
	t.Parallel()
	f := newFirm(t, binary)
	f.retracts("wrf")
	f.stop()
	f.configure("initech", f.hub.bootstrap())
	f.start()
	for _, query := range []string{"peers", "topics --all --json", "topics show aws-ec2/mpi/amber", "recommend --infrastructure aws-ec2 --framework mpi --algorithm amber"} {
		f.other.eventually(query+" has the new name", func() bool {
			out := strings.ReplaceAll(f.other.line(query), "confirm", "")
			return strings.Contains(out, "initech") && !strings.Contains(out, "firm")
		})
	}
}
