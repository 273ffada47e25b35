package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// Release 0.15.0 added billing rates, costs in hours, second choices, the layouts of scripts, and dumps with GPUs.
func TestReleasedBillsShortagesLayoutsAndDumpsAreKept(t *testing.T) {
	sinceRelease(t, "0.15.0", testBillsShortagesLayoutsAndDumpsAreKept, "0.15.0")
}

// rentedSeconds makes g4dn.xlarge the cheapest type, and g6.xlarge the second choice.
var rentedSeconds = map[string]int{"g4dn.xlarge": 2000, "g6.xlarge": 1700, "g5.xlarge": 1800, "g6e.xlarge": 1300, "g7e.2xlarge": 1000}

// gpuDump has a job on one or two A100s and on a V100, in a partition that the catalog does not know.
const gpuDump = "JobID|JobName|Partition|State|Start|Elapsed|NNodes|NCPUS|AllocTRES\n" +
	"1|train|accel|COMPLETED|2026-03-01T10:00:00|02:00:00|1|8|cpu=8,gres/gpu:a100=1,gres/gpu=1,node=1\n" +
	"2|train|accel|COMPLETED|2026-03-02T10:00:00|01:05:00|1|16|cpu=16,gres/gpu:a100=2,gres/gpu=2,node=1\n" +
	"3|train|accel|COMPLETED|2026-03-03T10:00:00|04:30:00|1|8|cpu=8,gres/gpu:v100=1,gres/gpu=1,node=1\n"

// installBilledJob starts a home's daemon beside a Slurm whose partitions have different rates.
func (o *organisation) installBilledJob() *billedJob {
	const countsNodes = 1
	md := installReleasedJob(o.t, o, countsNodes, func(i int, p *billedPartition) { p.cpu = 1 + 9*i })
	md.hasAnyUnit = false
	return md
}

// useBillsShortagesAndDumps gives a home five jobs. Slurm bills md, the search of flow has
// stored its layout, and bert has had a night on its second choice. The others come from dumps: train without a machine
// type, and infer with one.
func (o *organisation) useBillsShortagesAndDumps(md *billedJob) {
	md.search("--min-runs 9")
	md.night()
	md.night()
	writeFlowScript(o.t, md.folder, searchedLayout)
	o.line("search run --job flow --algorithm openfoam --efficiency 70% --unit node --nodes 1,2,4 -- sbatch flow.sh")

	bert := o.rents(rentedSeconds)
	bert.refuses(nil)
	bert.search(3600)
	bert.takesItsSecondChoice()

	o.importTable(gpuDump)
	labelled := writeFile(o.t, o.t.TempDir(), "dump.csv", strings.ReplaceAll(gpuDump, "train", "infer"))
	o.line("import csv " + labelled + " --infrastructure aws-ec2 --framework pytorch --algorithm bert --machine-type p4d.24xlarge")
	o.line("share publish")
}

const searchedLayout = "--ntasks-per-node=16"

func writeFlowScript(t *testing.T, folder, layout string) {
	writeFile(t, folder, "flow.sh", "#!/bin/bash\n#SBATCH --partition=old --time=600 --nodes=1 --mem=4096M "+layout+"\necho $((100 + 4000 / SLURM_NNODES)) >$ELAPSED\n")
}

// noticesOtherLayout checks that flow gets the result of its search only while its script has the layout of that search.
func noticesOtherLayout(o *organisation, folder string) {
	o.t.Helper()
	const night = "run --job flow --dry-run -- sbatch flow.sh"
	writeFlowScript(o.t, folder, "--ntasks-per-node=4 --cpus-per-task=4")
	person{organisation: o}.types(night, "", 0, "1xold", "--restart")
	writeFlowScript(o.t, folder, searchedLayout)
	person{organisation: o}.types(night, "", 0, "4xold")
}

func (u *tenant) takesItsSecondChoice() {
	u.t.Helper()
	u.refuses(map[string]int{"g4dn.xlarge": 0})
	if notes, code := u.night(""); code != 0 || !slices.Equal(u.completed(), []string{"g6.xlarge"}) {
		u.t.Errorf("the night ran on %q and ended with %d:\n%s", u.completed(), code, notes)
	}
}

// expectCPUsAsAllocations edits the runs that 0.15.0 has listed. It kept the CPUs of an unlabelled run on GPUs as a second
// size, and they must now be in the run's allocation.
func expectCPUsAsAllocations(t *testing.T, list any) {
	t.Helper()
	var cpus []float64
	for _, run := range list.(object)["runs"].([]any) {
		run := run.(object)
		if size, hasCPUs := run["size_without_gpus"].(object); hasCPUs {
			cpus = append(cpus, size["scale_out"].(float64))
			run["allocation"] = object{"cpus": size["scale_out"]}
		}
		delete(run, "size_without_gpus")
	}
	if slices.Sort(cpus); !slices.Equal(cpus, []float64{8, 8, 16}) {
		t.Errorf("the release has stored the CPUs %v, want those of the dump", cpus)
	}
}

func testBillsShortagesLayoutsAndDumpsAreKept(t *testing.T, r release, o *organisation) {
	md := o.installBilledJob()
	// Each query has a text which shows that the release has stored the fact.
	queries := map[string][]string{
		"runs list":                        {"gpu_model:a100"},
		"jobs list":                        {"bert"},
		"search list":                      {"billing-hours"},
		"records list --topic aws-ec2/*/*": {"aws-ec2/pytorch/bert"},
		"records list --topic uni/*/*":     {"uni/mpi/gromacs"},
		"search status --job md":           {"billing_hours"},
		"recommend --job md":               {"billing_hours"},
		"predict sweep --job md":           {"billing_hours"},
		"analyze --job md":                 {"billing_hours"},
		"tune status --job md":             {"billing_rate", "cost_unit:billing-hours"},
		"search status --job bert":         {"g4dn.xlarge"},
		"tune status --job bert":           {"second choice"},
		"recommend --job train":            {"gpu_hours"},
	}
	type reported struct {
		Answers object
		Options string
	}
	was := used(r, func() reported {
		o.useBillsShortagesAndDumps(md)
		if !r.isBefore("0.17.0") { // since then, a search's own name for its algorithm needs consent
			o.line("share approve --job bert --yes")
			o.line("share publish")
		}
		was := reported{object{}, o.line(optionsOfMD)}
		for query := range queries {
			was.Answers[query] = o.answer(query)
		}
		noticesOtherLayout(o, md.folder)
		o.backUp()
		return was
	}, o)
	want, options := was.Answers, was.Options
	for query, texts := range queries {
		for _, text := range texts {
			if !strings.Contains(fmt.Sprint(want[query]), text) {
				t.Errorf("the release's %s lacks %q: %v", query, text, want[query])
			}
		}
	}
	if r.isBefore("0.16.0") {
		expectCPUsAsAllocations(t, want["runs list"])
	}
	o.upgradeAndRestore(func(name string, home *organisation) {
		for query, answer := range want {
			covers(t, name+": "+query, answer, home.answer(query), true)
		}
		if got := home.line(optionsOfMD); got != options {
			t.Errorf("%s: the options are %s, and were %s", name, got, options)
		}
		home.importTable(gpuDump)
		again := home.answer("runs list")
		covers(t, name+": runs after the dump was imported again", want["runs list"], again, true)
		if !strings.Contains(fmt.Sprint(again), "from_dump:true") {
			t.Errorf("%s: the dump has given no run its allocation: %v", name, again)
		}

		noticesOtherLayout(home, md.folder)

		bert := &tenant{organisation: home, nightly: home, dir: t.TempDir(), seconds: rentedSeconds}
		writeFile(t, bert.dir, "launch", cloudLauncher)
		bert.takesItsSecondChoice()
	})
}

func TestReleasedDaemonRollsBackOnlyFromTheAutomaticBackup(t *testing.T) {
	withLastMigratedRelease(t, func(t *testing.T, r release, o *organisation) {
		released := o.program
		writeFile(t, o.home, "machines.csv", "cloud,machine_type,vcpus,memory_gib,usd_per_hour\nlab,rack-a,32,128,1.25\n")
		o.configure("released", "[catalog]\nfile = 'machines.csv'\n")
		o.start()
		o.importTable(curveTable("md", "lab", "rack-a", func(n float64) float64 { return 20 + 3000/n }))
		want := object{}
		for _, query := range []string{"runs list", "catalog list --infrastructure lab", "recommend --job md --target 20m"} {
			want[query] = o.answer(query)
		}
		o.upgrade()
		o.importSweep("later", "m5.xlarge", 4000)
		upgraded := o.answer("runs list")
		o.stop()

		o.program = released
		person{organisation: o}.types("daemon", "", 5, "private/4")
		old := o.rollBack(r, released)
		for query, answer := range want {
			covers(t, "rolled back: "+query, answer, old.answer(query), true)
		}

		o.program = binary
		o.start()
		covers(t, "after the refusal", upgraded, o.answer("runs list"), true)
	})
}
