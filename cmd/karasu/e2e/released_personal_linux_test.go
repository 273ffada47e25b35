package e2e

import (
	"strings"
	"testing"
)

func TestReleasedPersonalHome(t *testing.T) { sinceRelease(t, "0.7.0", testPersonalHome) }

// testPersonalHome upgrades a home that has published one job and retracted another, while its daemon runs.
func testPersonalHome(t *testing.T, _ release, o *organisation) {
	cron := newNamespace(t).person("ada")
	login := cron.with("XDG_DATA_HOME=" + cron.home + "/scratch")
	login.program = o.program
	t.Cleanup(func() { login.run("daemon", "--stop") })
	login.importAll("job", 2)
	login.line("share retract --job job1")
	login.line("records export --org uni --yes " + cron.home + "/f.karasu")
	state := func() object {
		s := login.status()
		return object{"runs": login.answer("runs list"), "retracted": login.answer("share retract"), "peer": s.PeerID, "records": float64(s.OwnRecords)}
	}
	want := state()

	cron.types("import csv -", kmeansRuns("job1"), 3, "XDG_DATA_HOME")
	login.program = binary
	login.line("share publish")
	covers(t, "upgraded", want, state(), true)
	cron.types("import csv -", kmeansRuns("job1"), 3, cron.home+"/scratch/karasu")
}

func TestReleasedSite(t *testing.T) {
	sinceRelease(t, "0.7.0", testUsersAndDoubts, andLater("0.7.0", "0.15.0")...)
}

// testUsersAndDoubts upgrades a site on which each of two users has a doubtful job, one of which is approved.
func testUsersAndDoubts(t *testing.T, r release, o *organisation) {
	var tokens map[string]string
	as := func(name, program string) *organisation {
		user := newHome(t, name)
		user.program = program
		user.inside = []string{"env", "KARASU_API=http://" + o.listener("serving the API"), "KARASU_TOKEN=" + tokens[name]}
		return user
	}
	released := o.program
	state := func(client string) object {
		o.line("share publish")
		s := object{"records": float64(o.status().OwnRecords)}
		for name := range tokens {
			user := as(name, client)
			s[name] = object{"runs": user.answer("runs list")}
		}
		return s
	}
	type reported struct {
		Tokens map[string]string
		State  object
	}
	was := used(r, func() reported {
		o.configure("released", "[api]\ntcp = \"127.0.0.1:0\"\n")
		o.start()
		tokens = map[string]string{"ada": o.userToken("ada"), "bo": o.userToken("bo")}
		as("ada", released).importTable(curveTable("md", "aws-ec2", "c5.xlarge", func(float64) float64 { return 600 }))
		as("bo", released).importTable(curveTable("md", "aws-ec2", "c5.xlarge", func(float64) float64 { return 900 }))
		o.line("share approve --job user:ada/md --yes")
		return reported{tokens, state(released)}
	}, o)
	tokens = was.Tokens
	want := was.State
	for name := range tokens {
		delete(want[name].(object), "in doubt") // archives up to 0.15.0 have it, but it is true for every job
	}
	if want["records"] != 2.0 {
		t.Fatalf("the release has published %v records, want those of one job", want["records"])
	}
	o.start()
	if r.isLatest() {
		covers(t, "with the released client", want, state(released), true)
	}
	covers(t, "upgraded", want, state(binary), true)
	if approved, other := as("ada", binary).hasDoubt("md"), as("bo", binary).hasDoubt("md"); approved || !other {
		t.Errorf("the approved job has a doubt: %t; the other has one: %t", approved, other)
	}
}

func TestReleasedUnitsAndCommands(t *testing.T) { sinceRelease(t, "0.7.0", testUnitAndCommand) }

// testUnitAndCommand upgrades a search whose unit was inferred, and whose script counts its tasks with its release's variable.
func testUnitAndCommand(t *testing.T, r release, o *organisation) {
	dir, _ := o.useSlurmStandIns()
	o.start()
	count := "$KARASU_UNITS"
	if r.version == "0.7.0" {
		count = "$KARASU_NODES"
	}
	text := "#!/bin/sh\n#SBATCH --nodes=1 --ntasks=4\nsrun -n " + count + " md\n"
	script := writeFile(t, dir, "md.sh", text)
	search := "search run --job md --algorithm gromacs --max-runs 2 --json -- sbatch " + script
	if out := o.line(search); !strings.Contains(out, "main-1cpu") {
		t.Fatalf("the release did not count tasks:\n%s", out)
	}
	options, variables := o.line("recommend --job md --format sbatch"), o.line("recommend --job md --format env")
	o.upgrade()
	if out := o.line(search); strings.Contains(out, `"measured_command"`) {
		t.Errorf("the same script counts as changed:\n%s", out)
	}
	if got := o.line("recommend --job md --format sbatch"); got != options {
		t.Errorf("the options are %s, and were %s", got, options)
	}
	if got := o.line("recommend --job md --format env"); !strings.HasPrefix(got, variables) {
		t.Errorf("the variables are\n%sand were\n%s", got, variables)
	}
	writeFile(t, dir, "md.sh", text+"srun analyse\n")
	if out := o.line(search); !strings.Contains(out, `"measured_command"`) {
		t.Errorf("a changed script is not noticed:\n%s", out)
	}
}
