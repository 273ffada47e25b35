package e2e

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// loopbackHome is a running home on loopback, whose address survives a restart.
type loopbackHome struct {
	person
	address string
}

func startHome(t *testing.T, name string, flags ...string) loopbackHome {
	return startHomeOf(t, binary, name, flags...)
}

func startHomeOf(t *testing.T, program, name string, flags ...string) loopbackHome {
	o := newHome(t, name)
	o.program = program
	listen := "/ip4/" + strings.Replace(freeAddress(t), ":", "/tcp/", 1)
	o.must(append([]string{"init", "--org", name, "--local", "--listen", listen}, flags...)...)
	o.start()
	return loopbackHome{person{organisation: o}, listen + "/p2p/" + o.status().PeerID}
}

func (h loopbackHome) joins(other loopbackHome, preview ...string) {
	h.t.Helper()
	h.types("join --yes "+other.address, "", 0, preview...)
}

// studies publishes a study of a program, and waits until some peers have it.
func (h loopbackHome) studies(program string, peers ...loopbackHome) {
	h.t.Helper()
	h.importTable(strings.ReplaceAll(curveTable(program, "aws-ec2", "c5.xlarge", func(n float64) float64 { return 20 + 3000/n }), "gromacs", program))
	h.line("share publish")
	for _, peer := range peers {
		peer.awaits(program, true)
	}
}

func (h loopbackHome) uses(program string) bool {
	var list struct{ Records []object }
	h.query(&list, "records", "list", "--usable", "--topic", "*/*/"+program)
	return len(list.Records) > 0
}

func (h loopbackHome) awaits(program string, want bool) {
	h.t.Helper()
	h.eventually(fmt.Sprintf("the use of %s at %s is %t", program, h.home, want), func() bool { return h.uses(program) == want })
}

// lacks first asks a question, which fetches all that the peers offer.
func (h loopbackHome) lacks(programs ...string) {
	h.t.Helper()
	h.expectAdviceFrom()
	if at := slices.IndexFunc(programs, h.uses); at >= 0 {
		h.t.Fatalf("%s has the study of %s", h.home, programs[at])
	}
}

func TestConsent(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]func(t *testing.T, public loopbackHome){
		"partner": testPartnersStayPrivate, "hub": testPrivateHubJoinsAndLeaves, "restore": testLaterStudiesStay, "killed": testKilledDeparture,
		"circle": testMoveToACircle, "removal": testMembersFollowTheirHub, "full": testLeavingOnAFullDisk,
		"two": testEachCommunityConfirms, "next": testAHubCarriesNothingToItsNextCommunity, "reader": testAReaderIsToldWhatItRetracts,
		"linked": testLeavingWarnsOfAnotherWayIn,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, startHome(t, "public", "--hub"))
		})
	}
}

func testPartnersStayPrivate(t *testing.T, public loopbackHome) {
	for _, role := range []string{"host", "guest"} {
		joining := startHome(t, "firm")
		partner := startHome(t, "uni", "--bootstrap", joining.address)
		if role == "guest" {
			joining, partner = partner, joining
		}
		partner.studies("crash", joining)
		joining.joins(public)
		joining.studies(role, public, partner)
		partner.studies("later", joining)
		public.lacks("crash", "later")

		joining.line("leave --yes " + public.address)
		joining.studies("last", partner)
		public.lacks(role, "last")
		partner.awaits(role, true)
	}
}

func testPrivateHubJoinsAndLeaves(t *testing.T, public loopbackHome) {
	acme := startHome(t, "acme", "--hub")
	globex, late := startHome(t, "globex", "--bootstrap", acme.address), startHome(t, "late")
	globex.studies("crash", acme)
	acme.types("join --reader --yes "+public.address, "", 0, "publishes the records of globex")
	publicID := public.status().PeerID
	globex.eventually("the member is told", func() bool { return strings.Contains(globex.line("status"), publicID) })
	globex.types("doctor", "", 0, "which you have not joined")
	late.joins(acme, "The hubs have joined "+publicID)
	late.awaits("crash", true)
	globex.stop()
	late.stop()

	acme.line("leave --yes")
	if !acme.uses("crash") {
		t.Error("the hub has deleted the study of its member")
	}
	globex.start()
	late.start()
	globex.studies("later", acme, late)
	public.lacks("later")
}

func testAHubCarriesNothingToItsNextCommunity(t *testing.T, public loopbackHome) {
	author, acme, next := startHome(t, "author", "--bootstrap", public.address), startHome(t, "acme", "--hub"), startHome(t, "next", "--hub")
	globex := startHome(t, "globex", "--bootstrap", acme.address)
	acme.joins(public)
	author.studies("wrf", acme, globex)
	globex.studies("crash", public)
	farewell := acme.types("leave --yes", "", 0)
	globex.studies("later", acme)
	acme.lacks("wrf")
	acme.joins(next)
	next.awaits("later", true)
	next.lacks("wrf")

	if !strings.Contains(farewell, "records of your members") {
		t.Errorf("the hub was not told what stays published:\n%s", farewell)
	}
	globex.types("share retract --job crash", "", 0, "no longer reaches "+filepath.Base(public.address))
	globex.types("leave --yes", "", 0, "no longer reaches "+filepath.Base(public.address))
	globex.types("share retract", "", 0, filepath.Base(public.address))
}

func testEachCommunityConfirms(t *testing.T, public loopbackHome) {
	second, other := startHome(t, "second", "--hub", "--bootstrap", public.address), startHome(t, "other", "--hub")
	site := startHome(t, "site", "--bootstrap", public.address, "--bootstrap", second.address)
	site.joins(other)
	site.studies("wrf", public, second, other)
	second.stop()
	other.stop()
	site.types("leave --yes", "", 1, "in the network of "+filepath.Base(other.address))
	public.awaits("wrf", true)
	other.start()
	site.stop()
	site.start()
	site.types("leave --yes", "", 0, "Confirmed by") // one hub of each community suffices
	public.lacks("wrf")
	other.lacks("wrf")
}

func testLeavingWarnsOfAnotherWayIn(t *testing.T, public loopbackHome) {
	acme := startHome(t, "acme", "--hub", "--bootstrap", public.address)
	site := startHome(t, "site", "--bootstrap", acme.address)
	site.studies("wrf", public)
	site.joins(public)
	site.types("leave --yes "+public.address, "", 0, "forwards your records to "+filepath.Base(public.address))
	public.awaits("wrf", true)
}

func testAReaderIsToldWhatItRetracts(t *testing.T, public loopbackHome) {
	site, other := startHome(t, "site", "--bootstrap", public.address), startHome(t, "other", "--hub")
	site.studies("wrf", public)
	site.types("join --reader --yes "+other.address, "", 0, "Warning: a reader publishes nothing in any network")
	public.awaits("wrf", false)
}

func testLaterStudiesStay(t *testing.T, public loopbackHome) {
	group, backup := startHome(t, "group", "--bootstrap", public.address), filepath.Join(t.TempDir(), "home.tar.gz")
	group.studies("wrf")
	group.must("backup", backup)
	group.studies("amber", public)
	group.studies("lammps", public)
	group.stop()
	group.home = newHome(t, "restored").home
	group.must("restore", backup)
	group.start()
	group.awaits("lammps", true)
	review := group.types("share resume --yes", "", 0, "stay published", "mpi/amber", "mpi/lammps")
	group.stop()
	group.start()
	group.line("runs delete --job wrf --yes")
	public.awaits("wrf", false)
	if !public.uses("amber") || !public.uses("lammps") {
		t.Fatal("the restore has retracted a later study")
	}
	digits := regexp.MustCompile(`(\w+) +aws-ec2/mpi/amber`).FindStringSubmatch(review)[1]
	group.types("share retract --workload "+digits, "", 0, "2 records withdrawn", "mpi/lammps")
	public.lacks("amber")
	group.studies("lammps") // with its runs, it is an ordinary study again
	group.line("runs delete --job lammps --yes")
	public.awaits("lammps", false)
}

func testKilledDeparture(t *testing.T, public loopbackHome) {
	other, site := startHome(t, "other", "--hub"), startHome(t, "site", "--bootstrap", public.address)
	site.joins(other)
	site.studies("wrf", public, other)
	public.stop()
	for _, victim := range []string{"command", "daemon"} {
		leave := exec.Command(binary, "leave", "--home", site.home, "--yes", public.address)
		if err := leave.Start(); err != nil {
			t.Fatal(err)
		}
		site.awaits("wrf", false)
		other.expectAdviceFrom()
		wasKept := other.uses("wrf")
		if victim == "daemon" {
			site.kill()
			site.start()
		}
		_ = leave.Process.Kill()
		_ = leave.Wait()
		if !wasKept {
			t.Fatal("the retraction has reached another network")
		}
		site.awaits("wrf", true)
		site.studies(victim, other)
	}
	public.start()
	public.awaits("daemon", true)
	public.awaits("wrf", true)
}

func testMoveToACircle(t *testing.T, public loopbackHome) {
	founder := startHome(t, "founder", "--hub")
	for answer, stays := range map[string]bool{"yes": true, "retract": false} {
		lab := startHome(t, "lab-"+answer, "--bootstrap", public.address)
		lab.studies(answer, public)
		lab.types("join "+founder.invitation("lab-"+answer), answer+"\n", 0, "stays until it expires")
		founder.awaits(answer, true)
		lab.types("leave --yes", "", 0, "retracted from circle research.")
		if public.uses(answer) != stays {
			t.Errorf("after the answer %q, the community's study is not as asked", answer)
		}
	}
}

func testMembersFollowTheirHub(t *testing.T, public loopbackHome) {
	author, keeper := startHome(t, "author", "--bootstrap", public.address), startHome(t, "keeper")
	joined := fmt.Sprintf("bootstrap = [%q]\n", public.address)
	byHand, sceptic := loopbackHome{person: person{organisation: newOrganisation(t, "hand", joined)}}, loopbackHome{person: person{organisation: newOrganisation(t, "sceptic", joined+"follow_hubs = false")}}
	byHand.start()
	sceptic.start()
	keeper.joins(public, "needs this home's key", "names of all communities", "the hubs exclude")
	author.studies("wrf", keeper, byHand, sceptic)
	file := filepath.Join(t.TempDir(), "wrong.karasu")
	author.must("records", "export", file)
	author.stop()
	for _, flag := range []string{"--stop-forwarding", "--undo", "--stop-forwarding"} {
		public.line("peers ignore " + filepath.Base(author.address) + " " + flag)
		keeper.awaits("wrf", flag == "--undo")
	}
	byHand.awaits("wrf", false)
	sceptic.eventually("a member that does not follow sees the exclusion", func() bool { return strings.Contains(sceptic.line("peers ignore"), "does not follow") })
	sceptic.awaits("wrf", true)

	second := startHome(t, "second", "--hub", "--bootstrap", public.address)
	second.eventually("a later hub follows", func() bool { return strings.Contains(second.line("peers ignore"), "To override") })
	second.types("records import "+file, "", 1, "stopped forwarding")

	public.stop()
	keeper.stop()
	keeper.start()
	keeper.types("peers ignore", "", 0, "excludes author. To override")
	keeper.types("peers ignore author --undo", "", 0, "No longer following")
	keeper.awaits("wrf", true)
}

func testLeavingOnAFullDisk(t *testing.T, public loopbackHome) {
	p := onSmallDisk(t) // its namespace has no route to the hub, so the records come from a file
	file := filepath.Join(t.TempDir(), "public.karasu")
	public.studies("wrf")
	public.must("records", "export", file)
	p.types("import csv -", kmeansRuns("j"), 0)
	p.editConfig(`organisation = ""`, `organisation = "ada"`)
	p.editConfig("# bootstrap = []", fmt.Sprintf("bootstrap = [%q]", public.address))
	p.must("records", "import", file)
	p.leaveFree(20 << 10)
	p.types("leave --keep --yes", "", 0, "deleted at a later start")
	p.line("runs list")
	p.shell("rm ~/fill")
	p.line("daemon --stop")
	p.types("status", "", 0, " 0 received")
}

func TestReleasedPartnerStaysPrivate(t *testing.T) {
	sinceRelease(t, "0.8.0", func(t *testing.T, _ release, released *organisation) {
		public, laptop := startHome(t, "public", "--hub"), startHomeOf(t, released.program, "laptop")
		other := startHomeOf(t, released.program, "other", "--bootstrap", laptop.address)
		other.studies("crash", laptop)
		other.stop()
		laptop.upgrade()
		laptop.joins(public)
		laptop.studies("own", public)
		public.lacks("crash")
	})
}

// An upgrade keeps a home out of the community that it has left, a guessed table private, and a study lasting.
func TestReleasedDepartureAndGuessedTable(t *testing.T) {
	sinceRelease(t, "0.9.0", func(t *testing.T, _ release, released *organisation) {
		north, south, firm := startHome(t, "north", "--hub"), startHome(t, "south", "--hub"), startHomeOf(t, released.program, "firm")
		firm.joins(north)
		firm.studies("wrf", north)
		firm.must("import", "csv", writeFile(t, t.TempDir(), "guessed.csv", "np,time\n1,3000\n2,1600\n4,850\n8,480\n"))
		firm.line("leave --yes")
		runs := firm.answer("runs list")
		firm.upgrade()
		covers(t, "runs", runs, firm.answer("runs list"), true)
		firm.types("doctor", "", 0, "has left its network")
		firm.joins(south, "last five years")
		firm.line("share publish")
		south.awaits("wrf", true)
		north.lacks("wrf")
		if own := firm.status().OwnRecords; own != 2 {
			t.Errorf("%d records are published, want those of one study", own)
		}
	})
}
