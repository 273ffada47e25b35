package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/config"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// pad adds records of a kind that nodes carry without reading, in more topics than an announcement can list.
func (h loopbackHome) pad(records int) {
	const unknownKind, perAuthor, topicsPerAuthor = 99, 2000, 60
	h.stop()
	db, err := commons.OpenDB(filepath.Join(h.home, "commons"), commons.Options{})
	for first := 0; first < records && err == nil; first += perAuthor {
		key, _, _ := crypto.GenerateEd25519Key(nil)
		batch := make([]*commons.Record, min(perAuthor, records-first))
		for i := 0; i < len(batch) && err == nil; i++ {
			topic := model.Topic{Infrastructure: "azure", Framework: "mpi", Algorithm: fmt.Sprintf("padding%dx%d", first, i%topicsPerAuthor)}
			batch[i], err = commons.Seal(key, &karasuv1.Record{
				Topic: topic.String(), Kind: unknownKind, Key: fmt.Sprint(i), Revision: 1, Organisation: "padding",
				Created: time.Now().Unix(), NotAfter: time.Now().Add(time.Hour).Unix(),
			})
		}
		if err == nil {
			_, err = db.PutAll(h.t.Context(), batch, false)
		}
	}
	if err != nil || db.Close() != nil {
		h.t.Fatal(err)
	}
	h.start()
}

func (h loopbackHome) restart() {
	h.stop()
	h.start()
}

func askAbout(infrastructure, program string) string {
	return "recommend --infrastructure " + infrastructure + " --framework mpi --algorithm " + program
}

// testUsedPrograms follows a member that keeps only the programs that it uses. It has joined the hub of the author.
func testUsedPrograms(member, author, hub loopbackHome) {
	member.eventually("the peers' answer", func() bool { return strings.Contains(member.line(askAbout("gcp", "wrf")), "author") })
	if member.uses("amber") {
		member.t.Error("the member has fetched a program that it does not use")
	}
	member.types("topics", "", 0, "mpi/wrf", "topics --all")
	member.studies("lammps", hub)

	member.restart()
	if !member.uses("wrf") {
		member.t.Error("a restart has dropped the program that was asked about")
	}
	author.line("share retract --job wrf")
	member.awaits("wrf", false)
	author.studies("lammps", hub)
	member.eventually("others' records of its own program arrive", func() bool { return member.status().ReceivedRecords == 2 })
	member.types("topics show amber", "", 0, "author")
}

func newAuthorAndHub(t *testing.T, hubProgram string) (author, hub loopbackHome) {
	hub = startHomeOf(t, hubProgram, "hub", "--hub")
	author = startHome(t, "author", "--bootstrap", hub.address)
	author.studies("wrf", hub)
	author.studies("amber", hub)
	return author, hub
}

func TestJoiningALargeCommunity(t *testing.T) {
	t.Parallel()
	author, hub := newAuthorAndHub(t, binary)
	early := startHome(t, "early")
	if out := early.line("join --yes " + hub.address); strings.Contains(out, "ask about") {
		t.Errorf("a small community limits what its members keep:\n%s", out)
	}
	early.awaits("amber", true)
	author.stop()
	author.organisation.editConfig(`\[network\]\n`, "[network]\nkeep = \"used\"\n") // which spares the test its download
	early.stop()
	hub.pad(config.LargeCommunity)
	author.start()

	member := startHome(t, "member")
	member.joins(hub, "20,004 records", "Any member can then see which programs you ask about or analyze, including earlier ones")
	member.eventually("it has restarted", func() bool {
		out, _, _ := member.run("status", "--json")
		return strings.Contains(out, `"keeps_used_programs": true`)
	})
	testUsedPrograms(member, author, hub)
	if topics := strings.Count(member.line("topics --all"), "padding"); topics != 600 {
		t.Errorf("the member lists %d of the 600 other topics", topics)
	}
	if text, _ := os.ReadFile(filepath.Join(member.home, "config.toml")); strings.Contains(string(text), "\nkeep") {
		t.Error("join has written a key that the commands of earlier releases reject")
	}

	backup := filepath.Join(t.TempDir(), "backup.tar.gz")
	member.line("backup " + backup)
	member.stop()
	restored := loopbackHome{person: person{organisation: newHome(t, "restored")}}
	restored.line("restore " + backup)
	restored.start()
	if !restored.uses("amber") {
		t.Error("a restore has dropped a program that was asked about")
	}
	restored.stop()

	file := filepath.Join(t.TempDir(), "author.karasu")
	author.line("records export " + file)
	collector := startHome(t, "collector")
	collector.joins(hub, "ask about")
	collector.eventually("it has joined", func() bool { out, _, _ := collector.run("status"); return strings.Contains(out, "1 connected") })
	collector.line("leave --yes")
	collector.eventually("the file is imported", func() bool { _, _, code := collector.run("records", "import", file); return code == 0 })
	for _, state := range []string{"running", "stopped"} {
		if out := collector.line("join --dry-run " + hub.address); strings.Contains(out, "ask about") {
			t.Errorf("join would delete the records that a %s daemon has from a file:\n%s", state, out)
		}
		if state == "running" {
			collector.stop()
		}
	}
	collector.line("join --yes " + hub.address)
	if settings, err := config.Load(config.Home{ConfigDir: collector.home, DataDir: collector.home}); err != nil || settings.Network.KeepsUsedOnly() {
		t.Errorf("the choice of an earlier join applies again (%v)", err)
	}

	early.start()
	early.eventually("doctor suggests the setting", func() bool { out, _, _ := early.run("doctor"); return strings.Contains(out, `keep = "used"`) })
	early.stop()
	early.organisation.editConfig(`\[network\]\n`, "[network]\nkeep = \"used\"\n")
	early.start()
	if got := early.status().ReceivedRecords; got != 0 {
		t.Errorf("a member that has followed the advice still has %d records", got)
	}
}

func TestReleasedHubServesAMemberOfFewPrograms(t *testing.T) {
	withLatestRelease(t, func(t *testing.T, _ release, old *organisation) {
		author, hub := newAuthorAndHub(t, old.program)
		member := loopbackHome{person: person{organisation: newLocalHome(t, "member", hub.bootstrap()+"\nkeep = \"used\"\n")}}
		member.start()
		testUsedPrograms(member, author, hub)
	})
}

func TestAProgramThatCannotBeFetchedIsNoLackOfEvidence(t *testing.T) {
	t.Parallel()
	_, hub := newAuthorAndHub(t, binary)
	member := loopbackHome{person: person{organisation: newLocalHome(t, "member", hub.bootstrap()+"\nkeep = \"used\"\n")}}
	member.start()
	member.eventually("the first exchange ends", func() bool { return !strings.Contains(member.line("status"), "unfinished") })
	hub.stop()
	member.types(askAbout("aws-ec2", "wrf"), "", 0, "have not arrived yet", "no hub is reachable")
	member.types("catalog show m4.2xlarge --infrastructure aws-emr", "", 0, "among the programs that this home stores")
}

func TestASnapshotGetsItsRetractionWhateverItSubscribesTo(t *testing.T) {
	t.Parallel()
	f := newFirm(t, binary)
	earlier := f.snapshot()
	f.retracts("wrf")
	f.stop()
	earlier.configure("firm", f.hub.bootstrap()+"\nsubscribe = [\"aws-emr/*/*\"]\n")
	earlier.start()
	earlier.retractsAgain("wrf")
}

func TestACommandWaitsForAStartingDaemon(t *testing.T) {
	t.Parallel()
	o := newLocalHome(t, "slow", "")
	starting := filepath.Join(o.home, "starting")
	reportProgress := func() { writeFile(t, o.home, "starting", "40") } // as a daemon that is loading its records does
	reportProgress()
	status := skyUser{organisation: o}.start([]string{"status"})
	o.eventually("the command shows the progress", func() bool {
		reportProgress()
		return strings.Contains(status.output.String(), "loaded 40%")
	})
	o.launch()
	status.ends(0)
	o.stop()
	killedAt := time.Now().Add(-time.Minute)
	if err := os.WriteFile(starting, nil, 0o600); err != nil || os.Chtimes(starting, killedAt, killedAt) != nil {
		t.Fatal(err)
	}
	if _, errs, code := o.run("status"); code != 3 || strings.Contains(errs, "starting") {
		t.Errorf("after a daemon was killed during its start: exit code %d: %s", code, errs)
	}
}
