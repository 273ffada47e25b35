package e2e

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/cmd/karasu/internal/clitest"
)

// siteAPI is the configuration of a site's daemon.
const siteAPI = "[api]\ntcp = '127.0.0.1:0'\n"

// newLocalHome initialises a home on loopback, with further lines of configuration.
func newLocalHome(t *testing.T, name, config string) *organisation {
	t.Helper()
	o := newHome(t, name)
	o.must("init", "--org", name, "--local", "--listen", "/ip4/127.0.0.1/tcp/0")
	o.configure(name, config)
	return o
}

// listener returns the address that the daemon logs with a message.
func (o *organisation) listener(message string) string {
	o.t.Helper()
	line := regexp.MustCompile(message + `.*address=(\S+)`)
	o.eventually(message, func() bool { return line.MatchString(o.log.String()) })
	return line.FindStringSubmatch(o.log.String())[1]
}

func (o *organisation) userToken(name string) string {
	return strings.TrimSpace(o.must("token", "create", name, "--scope", "user"))
}

// siteUser returns someone who has only the daemon's address and a token.
func (o *organisation) siteUser(name string) person {
	p := person{organisation: newHome(o.t, name)}
	p.inside = []string{
		"env", "-i", "HOME=" + p.home, "PATH=" + os.Getenv("PATH"), "KARASU_DAEMON_TIMEOUT=" + clitest.DaemonTimeout,
		"KARASU_API=http://" + o.listener("serving the API"), "KARASU_TOKEN=" + o.userToken(name),
	}
	return p
}

// curveTable has one run of a job on each of five sizes.
func curveTable(job, infrastructure, machineType string, seconds func(nodes float64) float64) string {
	table := "infrastructure,framework,algorithm,job,machine_type,nodes,runtime_s,start\n"
	for day, nodes := range []float64{1, 2, 4, 8, 16} {
		table += fmt.Sprintf("%s,mpi,gromacs,%s,%s,%g,%.3f,2026-03-0%dT10:00:00Z\n", infrastructure, job, machineType, nodes, seconds(nodes), day+1)
	}
	return table
}

// receivedCurves returns the sizes in each stored summary, and all stored records as JSON.
func (o *organisation) receivedCurves() (curves [][]int, records string) {
	var list struct{ Records []struct{ ID string } }
	o.query(&list, "records", "list", "--usable")
	for _, r := range list.Records {
		var shown struct {
			Summary struct {
				Configurations []struct {
					Nodes int `json:"scale_out"`
				}
			}
		}
		text, _, code := o.run("records", "show", r.ID, "--json")
		if code != 0 { // a revision has replaced it
			continue
		}
		if err := json.Unmarshal([]byte(text), &shown); err != nil {
			o.t.Fatal(err)
		}
		records += text
		var sizes []int
		for _, c := range shown.Summary.Configurations {
			sizes = append(sizes, c.Nodes)
		}
		if sizes != nil {
			curves = append(curves, sizes)
		}
	}
	return curves, records
}

// awaitCurves waits for a number of summaries that all have some sizes, and returns all records as JSON.
func (o *organisation) awaitCurves(count int, sizes ...int) (records string) {
	o.t.Helper()
	var curves [][]int
	arrived := slowPoll(func() bool {
		curves, records = o.receivedCurves()
		return slices.EqualFunc(curves, slices.Repeat([][]int{sizes}, count), slices.Equal)
	})
	if !arrived {
		o.t.Fatalf("the curves have the sizes %v, want %d with %v", curves, count, sizes)
	}
	return records
}

func TestPeerReceivesAWholeStudy(t *testing.T) {
	t.Parallel()
	hub := newLocalHome(t, "hub", "")
	hub.start()
	lab := newLocalHome(t, "lab", hub.bootstrap())
	lab.start()
	script := writeFile(t, t.TempDir(), "md.sh", `sleep 0.5; echo $((30 + 20000 / $1)) >"$KARASU_RUNTIME_FILE"`)
	study := func(trials int) {
		lab.must(strings.Fields(fmt.Sprintf("search run --job md --infrastructure aws-ec2 --framework mpi --algorithm lammps --machine-types c5.xlarge "+
			"--nodes 1,2,4,8,16,32 --efficiency 70%% --min-runs %d --max-runs %[1]d -- sh %s {nodes}", trials, script))...)
	}
	study(3) // later trials revise a published record
	hub.eventually("the first trials arrive", func() bool { return hub.status().ReceivedRecords > 0 })
	study(6)
	hub.awaitCurves(1, 1, 2, 4, 8, 16, 32)
}

// TestVotesOfASite gives a reader the curves of two institutions, and three worse ones of a university's users.
func TestVotesOfASite(t *testing.T) {
	t.Parallel()
	poor := func(i int) string {
		return curveTable("md", "aws-ec2", "c5.xlarge", func(n float64) float64 { return 3000/n + float64(200+10*i)*math.Pow(n, 0.8) })
	}
	export := func(o *organisation) string {
		file := filepath.Join(t.TempDir(), "records.karasu")
		o.must("share", "publish")
		o.must("records", "export", file)
		o.stop()
		return file
	}
	alone := func(name, table string) string {
		p := person{organisation: newLocalHome(t, name, "")}
		p.start()
		p.types("import csv -", table, 0)
		return export(p.organisation)
	}
	var institutions []string
	for i, name := range []string{"north", "south"} {
		institutions = append(institutions, alone(name, curveTable("md", "aws-ec2", "c5.xlarge", func(n float64) float64 { return 3000/n + float64(15+5*i) })))
	}
	reader := func(files ...string) person {
		p := person{organisation: newLocalHome(t, "reader", "")}
		p.start()
		for _, file := range slices.Concat(institutions, files) {
			p.must("records", "import", file)
		}
		return p
	}
	const question = " --infrastructure aws-ec2 --framework mpi --algorithm gromacs --machine-types c5.xlarge --nodes 1,2,4,8,16"
	const remark = `3 identities use the name "uni"`

	outvoted := reader(alone("uni", poor(0)), alone("uni", poor(1)), alone("uni", poor(2)))
	outvoted.types("recommend --efficiency 70%"+question, "", 0, remark)
	outvoted.types("recommend"+question, "", 0, remark)
	outvoted.types("topics show gromacs", "", 0, "from 5 organisations", remark)
	outvoted.types("topics show gromacs --json", "", 0, "3 identities use the name")
	outvoted.types("search start --job new"+question, "", 0)
	outvoted.types("search next --job new", "", 0, remark)
	outvoted.types("search report --job new --config 2xc5.xlarge --runtime 900s", "", 0)
	outvoted.types("predict --job new --nodes 8", "", 0, remark)

	site := newLocalHome(t, "uni", siteAPI)
	site.start()
	for i, name := range []string{"ada", "bob", "eve"} {
		site.siteUser(name).types("import csv -", poor(i), 0)
	}
	fair := reader(export(site))
	out := fair.types("topics show gromacs", "", 0, "5 workloads from 3 organisations")
	out += fair.types("recommend --efficiency 70%"+question, "", 0, "scale to 16xc5.xlarge")
	if strings.Contains(out, "identities") || !regexp.MustCompile(`(?m)^uni +3 .* disagrees`).MatchString(out) {
		t.Errorf("the site must have one vote:\n%s", out)
	}
}

func TestLifeAtASite(t *testing.T) {
	t.Parallel()
	site := newLocalHome(t, "uni", siteAPI+"[catalog]\nfile = 'nodes.csv'\n")
	writeFile(t, site.home, "nodes.csv", "cloud,machine_type,vcpus,memory_gib,usd_per_hour\nhpc,node,64,250,2\n")
	site.start()
	operator, ada, bob := person{organisation: site}, site.siteUser("ada"), site.siteUser("bob")
	operator.types("token create eve --scope user,read", "", 2, "cannot be combined")
	table := func(work float64) string {
		return curveTable("md", "hpc", "node", func(n float64) float64 { return 20 + work/n })
	}
	bob.types("import csv -", table(9000), 0)

	script := writeFile(t, t.TempDir(), "md.sh", `sleep 0.5; echo $((20 + 4000 / $1)) >"$KARASU_RUNTIME_FILE"`)
	const study = "search run --job md --algorithm gromacs --efficiency 70% --nodes 1,2,4 --min-runs 3"
	command := " -- sh " + script + " {nodes}"
	seen := ada.types("recommend --algorithm gromacs --json", "", 0, "own history")
	seen += ada.types(study+command, "", 0, "Result: 4xnode", "ready for peers")
	seen += ada.types(study+" --restart"+command, "", 0, "version 2 begins", "Result: 4xnode")
	operator.types("share publish", "", 0)
	seen += ada.types("topics show gromacs", "", 0, "2 workloads from 1 organisation")
	described := ada.types("topics show gromacs --json", "", 0, `"workload": "md"`)
	if strings.Contains(described, "9020") || strings.Count(described, `"workload": "md"`) != 1 {
		t.Errorf("ada sees a private curve other than her own:\n%s", described)
	}
	seen += described
	seen += ada.types("status", "", 0, "user          ada", "6 of 1 workload")
	seen += ada.types("recommend --job md", "", 0, "4xnode")
	seen += ada.types("predict --job md --nodes 4", "", 0, "3 runs of this job")
	seen += ada.types("search status --job mdd", "", 1, `did you mean "md"?`)
	seen += ada.types("run --job md --baseline 4xnode --no-detached"+command, "", 0)
	seen += ada.types("tune status", "", 0, "md")
	seen += ada.types("import csv -", ada.must("export"), 0)
	seen += ada.types("status", "", 0, "7 of 1 workload")
	seen += ada.types("runs delete --job md --yes", "", 0, "Deleted 7 runs")
	nightly := "infrastructure,framework,algorithm,job,machine_type,nodes,runtime_s,start\n"
	for day := 10; day < 25; day++ {
		nightly += fmt.Sprintf("hpc,mpi,gromacs,nightly,node,8,%d,2026-03-%[2]dT10:00:00Z\n", 900+day%3, day)
	}
	ada.types("import csv -", nightly, 0)
	seen += ada.types("recommend --job nightly --json", "", 0, "own history")
	if strings.Contains(seen, "user:") || strings.Contains(seen, "bob") {
		t.Errorf("ada sees a stored name:\n%s", seen)
	}
	if _, err := os.Stat(ada.configFile()); err == nil {
		t.Error("a site's user got a home")
	}

	bob.types("import csv - --replace", table(7000), 0)
	bob.types("export", "", 0, "7020")
	bob.types("status", "", 0, "5 of 1 workload")

	// A held job changes no colleague's answer.
	const firstAnswer = "recommend --algorithm gromacs --efficiency 70%"
	before := bob.must(strings.Fields(firstAnswer)...)
	const approve = "share approve --job user:ada/flat"
	ada.types("import csv -", curveTable("flat", "hpc", "node", func(float64) float64 { return 600 }), 0,
		"The runs of flat are in doubt", "ask the site's operator to run: karasu "+approve)
	shown := ada.types("jobs show flat", "", 0, "its runs are in doubt", "ask the site's operator to run: karasu "+approve)
	if strings.Count(shown, "share approve") != 1 {
		t.Errorf("ada is told to approve her own job:\n%s", shown)
	}
	ada.types(approve+" --yes", "", 1, "ask the site's operator")
	bob.types(firstAnswer, "", 0, before)
	operator.types(approve+" --yes", "", 0)
	if after := bob.must(strings.Fields(firstAnswer)...); after == before {
		t.Errorf("an approved job does not inform a colleague:\n%s", after)
	}
	if out := ada.types("recommend --job flat", "", 0); strings.Contains(out, "in doubt") {
		t.Errorf("the approved job is still held:\n%s", out)
	}

	operator.types("peers ignore --user adda", "", 2, `no user "adda"`)
	operator.types("peers ignore --user ada", "", 0, "Ignoring the user ada", "user ada  ")
	operator.types("share preview", "", 0, "operator ignores its user")
	ada.types("peers ignore --user ada --undo", "", 1, "ask the site's operator")
	operator.types("peers ignore --user ada --undo", "", 0, "Nothing is ignored")

	operator.types("token revoke bob", "", 0)
	bob.types("status", "", 1, "revoked")
	site.siteUser("bob").types("status", "", 0, "5 of 1 workload")
}
