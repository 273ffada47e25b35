package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"
)

func TestJoinWaitsForAFounderThatRestarts(t *testing.T) {
	t.Parallel()
	office, lab := linkedHosts(t)
	ada, bo := office.person("ada"), lab.person("bo")
	ada.must("init", "--personal")
	bo.must("init", "--personal")
	join := invitationIn(t, ada.must("invite", "bo", "--circle", "lab", "--org", "uni", "--yes"))
	ada.types("daemon --stop", "", 0, "Stopped")
	ada.awaitNoProcess()
	var restart sync.WaitGroup
	restart.Go(func() {
		time.Sleep(time.Second) // the first attempt has failed by then
		ada.run("status")
	})
	out, errs, code := bo.run(strings.Fields(join + " --yes")...)
	restart.Wait()
	if code != 0 {
		t.Errorf("join exits with %d:\n%s%s", code, out, errs)
	}
}

func TestSeveralInvitationsFoundOneCircle(t *testing.T) {
	t.Parallel()
	office, _ := linkedHosts(t)
	ada := office.person("ada")
	ada.must("init", "--personal")
	var all sync.WaitGroup
	for i := range 4 {
		all.Go(func() {
			if _, errs, code := ada.run("invite", fmt.Sprint("member", i), "--circle", "lab", "--org", "uni", "--yes"); code != 0 {
				t.Errorf("invite exits with %d:\n%s", code, errs)
			}
		})
	}
	all.Wait()
	if list := ada.must("invite", "list"); strings.Count(list, "member") != 8 { // each name and role
		t.Errorf("the invitations are:\n%s", list)
	}
}

func TestAPersonalFounderWorksWhileItsPortIsTaken(t *testing.T) {
	t.Parallel()
	office, lab := linkedHosts(t)
	ada, rival, bo := office.person("ada"), office.person("rival"), lab.person("bo")
	ada.types("import csv -", kmeansRuns("own"), 0)
	join := invitationIn(t, ada.must("invite", "bo", "--circle", "lab", "--org", "uni", "--yes"))
	ada.types("daemon --stop", "", 0, "Stopped")
	ada.awaitNoProcess()
	rival.must("init", "--personal")
	rival.must("invite", "x", "--circle", "other", "--org", "rival", "--yes")

	ada.types("status", "", 0, "the port is taken", "private work goes on")
	ada.types("recommend --job own", "", 0)
	ada.types("share retract --job own", "", 0)
	ada.types("invite cy", "", 1, "the port cannot be opened")

	rival.types("daemon --stop", "", 0, "Stopped")
	ada.eventually("the daemon opens the port once it is free", func() bool { return !strings.Contains(ada.must("status"), "is taken") })
	bo.must("init", "--personal")
	bo.types(join+" --yes", "", 0, "Joined circle lab")
}

func TestTheQuestionBeforeJoiningIsShortAndExact(t *testing.T) {
	t.Parallel()
	founder := person{organisation: newLocalHome(t, "founder", "")}
	founder.start()
	hub := person{organisation: newLocalHome(t, "hub", "")}
	hub.start()
	member := person{organisation: newLocalHome(t, "member", "[share]\nabsolute_runtimes = true\n")}
	member.start()
	for i := range 15 {
		table := curveTable(fmt.Sprint("job-", i), "aws-ec2", "c5.xlarge", func(n float64) float64 { return 30 + 3000/n })
		member.types("import csv -", table, 0)
		hub.types("import csv -", strings.ReplaceAll(table, "gromacs", fmt.Sprint("solver", i)), 0)
	}
	hub.must("share", "publish")
	invitation := regexp.MustCompile(`karasu1_\S+`).FindString(founder.must("invite", "member", "--circle", "lab"))
	for target, readers := range map[string]string{invitation: "Current and future members see", strings.TrimSpace(hub.must("status", "--address")): "anyone can see"} {
		question := member.types("join "+target, "n\n", 1, readers, "last five years", "cannot erase copies", "add runtimes in seconds", "failures")
		rows := regexp.MustCompile(`(?m)^job-\d+ +aws-ec2/mpi/gromacs +1 to 16 x c5.xlarge$`).FindAllString(question, -1)
		onScreen := 0
		for line := range strings.Lines(question) {
			onScreen += 1 + len(line)/100 // the width of a usual terminal
		}
		if len(rows) != 15 || onScreen > 40 {
			t.Errorf("the question has %d jobs, and %d lines:\n%s", len(rows), onScreen, question)
		}
		all := member.types("join --dry-run "+target, "", 0, readers, "add runtimes in seconds")
		if records := strings.Count(all, "\nrun_summary ") + strings.Count(all, "\nsupport_model "); records != 30 {
			t.Errorf("--dry-run prints %d records:\n%s", records, all)
		}
	}
}

func TestASitesUserLearnsWhatPeersAreWorthOnlyForOwnJobs(t *testing.T) {
	t.Parallel()
	amdahl := func(n float64) float64 { return 30 + 3000/n }
	partner := person{organisation: newLocalHome(t, "partner", "")}
	partner.start()
	partner.types("import csv -", curveTable("md", "aws-ec2", "c5.xlarge", amdahl), 0)
	file := partner.home + "/records.karasu"
	partner.must("records", "export", file)
	site := person{organisation: newLocalHome(t, "uni", siteAPI)}
	site.start()
	site.must("records", "import", file)
	ada, bob := site.siteUser("ada"), site.siteUser("bob")
	for i := range 5 {
		ada.types("import csv -", curveTable(fmt.Sprint("md", i), "aws-ec2", "c5.xlarge", amdahl), 0)
	}
	ada.types("import csv -", strings.ReplaceAll(curveTable("weather", "aws-ec2", "c5.xlarge", amdahl), "gromacs", "wrf"), 0)
	ada.types("topics", "", 0, "For 5 of your jobs", "that you run: mpi/wrf.")
	ada.types("topics show gromacs", "", 0, "For 5 of your mpi/gromacs jobs")
	for _, command := range []string{"topics", "topics show gromacs", "topics --json", "topics show gromacs --json"} {
		if out := bob.types(command, "", 0); regexp.MustCompile(`of your|No peer has|log_error|"mpi/wrf"\s*]`).MatchString(out) {
			t.Errorf("%s describes a colleague's jobs:\n%s", command, out)
		}
	}
	bob.types("import csv -", curveTable("md", "aws-ec2", "c5.xlarge", amdahl), 0)
	bob.types("topics show gromacs", "", 0, "For one of your mpi/gromacs jobs")
	site.types("topics", "", 0, "For 6 of your jobs")
}
