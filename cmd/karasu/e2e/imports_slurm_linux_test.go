package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// These journeys begin with a table, and continue on the stand-ins for Slurm.

// afterImport returns a job on 8 nodes whose curve is 600 + 20000/n seconds. Its efficiency is above 70% on all of them.
func afterImport(t *testing.T, limitMinutes int, table string) *workplace {
	w := newWorkplace(t, newLocalHome(t, "uni", ""), fmt.Sprintf(journeyScript, 8, limitMinutes, 600, 20000))
	writeFile(t, w.folder, "md.csv", table)
	w.line("import csv md.csv")
	return w
}

func TestAnImportedSizeBeyondThePartitionIsNoResult(t *testing.T) {
	t.Parallel()
	w := afterImport(t, 600, "nodes,runtime_s\n1,20600\n4,5600\n16,1800\n")
	w.types(studyOfMD+submitMD, "", 0, "Result: 8xmain")
	w.types(optionsOfMD, "", 0, "--nodes=8 ")
	w.types("run --job md --dry-run"+submitMD, "", 0, "md on 8xmain")
}

func TestImportingATableAgainChangesNoStudy(t *testing.T) {
	t.Parallel()
	for _, study := range []string{studyOfMD, "search run --job md --efficiency 70% "} {
		w := afterImport(t, 600, "nodes,runtime_s\n1,20600\n2,10600\n4,5600\n")
		w.types(study+submitMD, "", 0, "Result: 8xmain")
		w.submitted()
		w.line("import csv md.csv")
		w.types(resumeMD+submitMD, "", 0, "Result: 8xmain")
		w.line("import csv md.csv --size nodes=nodes --time runtime_s=seconds --infrastructure slurm --framework mpi --algorithm gromacs --machine-type main")
		w.types(resumeMD+submitMD, "", 0, "Result: 8xmain")
		if trials := strings.Join(w.submitted(), "; "); trials != "" {
			t.Errorf("the study has made further trials: %q", trials)
		}
		if runs := w.line("export --job md"); strings.Contains(runs, "unlabelled") {
			t.Errorf("some runs lack the confirmed labels:\n%s", runs)
		}
	}
}

func TestADatedHistorySetsAStudyNoDeadline(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), fmt.Sprintf(journeyScript, 8, 600, 2500, 10500))
	writeFile(t, w.folder, "md.csv", "date,nodes,seconds\n2026-11-02,1,13000\n2026-11-03,2,7750\n2026-12-01,8,3810\n2026-12-08,8,3850\n2026-12-15,8,3790\n2026-12-22,8,3820\n")
	w.line("import csv md.csv")
	w.types(studyOfMD+submitMD, "", 0, "Result: 3xmain, 1h40m", "sbatch --nodes 3 ")
}

// afterGPUTable returns a job on the 4 GPUs of one node, in a partition that has the name of the table's unit.
func afterGPUTable(t *testing.T) *workplace {
	w := newWorkplace(t, newLocalHome(t, "uni", ""), "#SBATCH --partition=gpu --nodes=1 --gres=gpu:4 --cpus-per-task=4\necho $((3500 + 6500 / SLURM_GPUS)) >$ELAPSED")
	writeFile(t, w.folder, "md.csv", "gpus,seconds\n1,10000\n4,5125\n")
	w.line("import csv md.csv")
	return w
}

func TestABareTableOfGPUsIsContinuedInGPUs(t *testing.T) {
	t.Parallel()
	w := afterGPUTable(t)
	w.types(optionsOfMD, "", 0, "the job's sizes count gpus")
	if options := strings.TrimSpace(w.line(optionsOfMD)); options != "" {
		t.Errorf("a number of GPUs became %s", options)
	}
	w.types("search run --job md --framework pytorch --algorithm bert --efficiency 70%"+submitMD, "", 0, "a size counts GPUs", "labels to 2 earlier runs", "Result: 2xgpu-")
	w.line("import csv md.csv --size gpus=gpus --time seconds=seconds --infrastructure slurm --framework pytorch --algorithm bert --machine-type gpu")
	w.types(optionsOfMD, "", 0, "--gres=gpu:2")
}

func TestARunOnAWholeNodeIsNoRunOnOneGPU(t *testing.T) {
	t.Parallel()
	w := afterGPUTable(t)
	w.line("run --job md" + submitMD)
	if runs := w.line("export --job md"); !regexp.MustCompile(`(?m)^slurm,.*,1,5125,`).MatchString(runs) {
		t.Errorf("the run is not stored on the cluster's node:\n%s", runs)
	}
}

func TestATableKeepsTheTrialsOnItsSizes(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), fmt.Sprintf(journeyScript, 8, 600, 600, 20000))
	w.line(studyOfMD + submitMD)
	before := strings.Count(w.line("export --job md"), "\n")
	writeFile(t, w.folder, "md.csv", "nodes,runtime_s\n1,20600\n8,3100\n")
	w.line("import csv md.csv --job md --infrastructure slurm --framework mpi --algorithm gromacs --machine-type main")
	if runs := w.line("export --job md"); strings.Count(runs, "\n") != before+2 {
		t.Errorf("two rows were added to %d lines:\n%s", before, runs)
	}
}

func TestRecommendSaysWhatItCannotHandToProduction(t *testing.T) {
	t.Parallel()
	w := afterImport(t, 60, "nodes,runtime_s\n1,20600\n2,10600\n")
	w.types(optionsOfMD, "", 0, "check that its --time allows for that")

	w = newWorkplace(t, newLocalHome(t, "uni", ""), fmt.Sprintf(journeyScript, 8, 600, 9000, 20000))
	w.line(studyOfMD + "--max-runs 1" + submitMD)
	w.types("recommend --job md", "", 0, "Keep 8xmain, because the job's study is unfinished")
	w.types("run --job md"+submitMD, "", 0, "md on 8xmain")
	w.line(resumeMD + submitMD)
	w.types("run --job md"+submitMD, "", 0, "md on 2xmain")
}
