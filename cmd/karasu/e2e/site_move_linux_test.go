package e2e

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// runsOnCores replaces the stand-ins for sbatch and sinfo. It runs a job at once, on the cores that it asks for.
var runsOnCores = map[string]string{
	"sinfo": `echo "fat*|4|32|256000|(null)|1-infinite"`,
	"sbatch": `for script; do :; done; cores=$(echo " $*" | grep -oE ' --cpus-per-task[ =][0-9]+' | tail -n 1 | tr -dc 0-9)
		SLURM_CPUS_PER_TASK=$cores sh "$script"; echo "1|COMPLETED|10:00|1|fat|n1|0|None|" >state; echo 7`,
}

// mover returns one account, in its own home and with a token of a site.
func (o *organisation) mover(name, path string) (atHome, atSite person) {
	atHome = person{organisation: newLocalHome(o.t, name, "")}
	atHome.inside = []string{"env", "PATH=" + path}
	session := *atHome.organisation
	session.inside = append(slices.Clone(atHome.inside), "KARASU_API=http://"+o.listener("serving the API"), "KARASU_TOKEN="+o.userToken(name))
	atHome.start()
	return atHome, person{organisation: &session}
}

func TestStudyMovesToASite(t *testing.T) {
	t.Parallel()
	site := newLocalHome(t, "uni", siteAPI)
	dir, _ := site.useSlurmStandIns()
	for name, text := range runsOnCores {
		writeFile(t, dir, name, "#!/bin/sh\ncd '"+dir+"'\n"+text+"\n")
	}
	site.start()
	site.must("catalog", "slurm", "--infrastructure", "uni-hpc")
	home, user := site.mover("ben", dir+":"+os.Getenv("PATH"))
	script := writeFile(t, dir, "md.sh", "#!/bin/sh\n#SBATCH -pfat -n1 -c8\necho $((60 + 540 / SLURM_CPUS_PER_TASK)) >$KARASU_RUNTIME_FILE\n")
	study := "search run --job md --algorithm gromacs --efficiency 70% -- sbatch " + script
	home.types(study, "", 0, "a size counts cores")
	const advice = "recommend --job md --format sbatch"
	want, table, trials := home.line(advice), home.line("export"), home.status().Runs
	if !strings.Contains(want, "--cpus-per-task=4") {
		t.Fatalf("the advice in the home is %s", want)
	}
	home.stop()

	elsewhere := strings.ReplaceAll(table, "\nslurm,", "\nother-hpc,")
	if out := user.types("import csv -", elsewhere, 1, "--infrastructure uni-hpc"); strings.Contains(out, "config.toml") {
		t.Errorf("a user is asked to change the catalog:\n%s", out)
	}
	user.types("import csv - --infrastructure uni-hpc --dry-run", elsewhere, 0, "uni-hpc/mpi/gromacs")
	user.types("import csv -", strings.ReplaceAll(table, "min_efficiency", "other"), 1, "search_study is not a study")
	user.types("import csv -", table, 0, "slurm are imported as uni-hpc", "the study of md")
	user.types("import csv - --infrastructure uni-hpc", table, 0, "Imported 0 runs")
	if got := user.line(advice); got != want {
		t.Errorf("the advice at the site is %s, want %s", got, want)
	}
	user.types(study, "", 0, "Result: 4xfat-1cpu", "ready for peers")
	if got := user.status().Runs; got != trials {
		t.Errorf("the study has %d trials at the site, want the %d of the home", got, trials)
	}
}

// TestMovedHistoryGivesTheSameRecords has production runs from before a study, which must not bend its curve.
func TestMovedHistoryGivesTheSameRecords(t *testing.T) {
	t.Parallel()
	site := newLocalHome(t, "uni", siteAPI)
	site.start()
	home, user := site.mover("ada", os.Getenv("PATH"))
	history := "infrastructure,framework,algorithm,job,machine_type,nodes,runtime_s,start,execution_origin\n"
	for day := 1; day <= 6; day++ {
		history += fmt.Sprintf("aws-ec2,mpi,gromacs,md,m5.xlarge,8,20000,%d,karasu-run/%d\n", time.Now().AddDate(0, 0, -day).Unix(), day)
	}
	home.types("import csv -", history, 0)
	script := writeFile(t, t.TempDir(), "md.sh", `echo $((60 + 2400 / $1)) >"$KARASU_RUNTIME_FILE"`)
	home.types("search run --job md --machine-types m5.xlarge --nodes 1,2,4,8,16 --min-runs 5 --efficiency 70% -- sh "+script+" {nodes}", "", 0)
	user.types("import csv -", home.line("export"), 0)

	published := func(o *organisation) (curves []string) {
		o.must("share", "publish")
		for _, r := range o.answer("share preview").(object)["records"].([]any) {
			if summary, isSummary := r.(object)["summary"].(object); isSummary {
				curves = append(curves, fmt.Sprint(summary["configurations"]))
			}
		}
		return curves
	}
	if got, want := published(site), published(home.organisation); len(want) != 1 || !slices.Equal(got, want) {
		t.Errorf("the site publishes\n%s\nand the home\n%s", got, want)
	}
}
