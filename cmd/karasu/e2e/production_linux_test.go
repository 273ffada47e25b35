package e2e

import (
	"strings"
	"testing"
)

const productionOfMD = "run --job md" + submitMD

// jobOnEightNodes asks for 8 nodes, and is efficient on 4. A change applies before it is installed.
func jobOnEightNodes(t *testing.T, change func(*workingJob)) *workingJob {
	t.Parallel()
	j := &workingJob{serial: 1100, parallel: 8900, own: 8, minutes: 200, nodeMiB: 24000, maxMinutes: 9999}
	change(j)
	j.install(t)
	return j
}

func TestAResultThatLosesItsFirstRunIsGivenUpUntilTuningIsResumed(t *testing.T) {
	j := jobOnEightNodes(t, func(j *workingJob) { j.peakMiB = 130000 })
	j.importBenchmark()
	j.line("catalog slurm") // the study would check a table without labels, and find the failure itself
	j.line("import csv md.csv --job md --infrastructure slurm --framework mpi --algorithm gromacs --machine-type main")
	j.types(studyOfMD+submitMD, "", 0, "Result: 4x", "only 60% of the total memory")
	j.types(optionsOfMD, "", 0, "--mem=28800M", "only 60% of the total memory")
	j.types("run --job md --rerun"+submitMD, "", 0, "md on 4x", "returns to 8x", "md on 8x", "run succeeded")
	j.types(productionOfMD, "", 0, "md on 8x", "karasu tune resume --job md")
	j.types(optionsOfMD, "", 0, "--nodes=8 --partition=main\n", "was lost")
	j.line("tune resume --job md")
	j.types(productionOfMD, "", 1, "md on 4x", "returns to 8x", "add --rerun")
}

func TestProbationHoldsWhileTheDaemonIsDown(t *testing.T) {
	j := jobOnEightNodes(t, func(*workingJob) {})
	j.types(studyOfMD+submitMD, "", 0, "Result: 4x")
	j.types(productionOfMD, "", 0, "md on 4x")
	j.stop()
	j.peakMiB = 130000
	writeFile(t, j.folder, "md.sh", "#!/bin/bash\n"+j.script())
	j.types(productionOfMD, "", 1, "md on 4x")
	j.types(productionOfMD, "", 0, "md on 8x")
	j.start()
	j.types(productionOfMD, "", 0, "md on 8x")
}

func TestAHiddenCrashIsNeitherTheCheapestSizeNorPublished(t *testing.T) {
	j := jobOnEightNodes(t, func(j *workingJob) { j.fewestNodes = 4 })
	const search = "search run --job md --algorithm gromacs --target 3h --nodes 1,2,4,8 "
	j.types(search+"--max-runs 1"+submitMD, "", 0, "signs of a crash", "keep the script's own size")
	j.types("share preview", "", 0, "signs of a crash")
	j.types(search+"--min-runs 4"+submitMD, "", 0, "counts as failed", "Result: 4x")
	j.types(productionOfMD, "", 0, "md on 4x")
}

func TestANewErrorThatTheOwnSizePrintsTooIsHarmless(t *testing.T) {
	j := jobOnEightNodes(t, func(*workingJob) {})
	j.types(studyOfMD+submitMD, "", 0, "Result: 4x")
	j.warning = "notify: command not found"
	writeFile(t, j.folder, "md.sh", "#!/bin/bash\n"+j.script())
	for _, size := range []string{"4x", "8x", "4x", "4x"} {
		j.types(productionOfMD, "", 0, "md on "+size)
	}
}

func TestAStudyMeasuresTheOwnSizeOrSaysThatItCouldNot(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), `#SBATCH --nodes=7 --ntasks-per-node=8
echo $(((3000 + 7000 / SLURM_NNODES) * 2 / (SLURM_NNODES == 7 ? 5 : 2))) >$ELAPSED`)
	w.types(studyOfMD+"--max-runs 3"+submitMD, "", 0, "Result: 2x", "has not measured the script's own size, 7", "its limits did not allow")
	w.types(studyOfMD+submitMD, "", 0, "Result: 7x", "far faster than the smaller ones suggest")
}

func TestAStudyOfAScriptThatAlwaysFailsEndsOnItsOwnSize(t *testing.T) {
	j := jobOnEightNodes(t, func(j *workingJob) { j.peakMiB = 1e6 })
	out := j.types(studyOfMD+submitMD, "", 1, "8xmain, failed")
	if trials := strings.Count(out, "of at most"); trials > 5 {
		t.Errorf("the study has made %d trials:\n%s", trials, out)
	}
}

func TestAStudyOnALaptop(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), `echo $((1100 + 8900 / $1)) >$KARASU_RUNTIME_FILE; test $1 -ge $2`)
	const study, needing = "search run --efficiency 70% --job ", " -- bash md.sh {ranks} "

	w.types(study+"later --max-runs 1"+needing+"1", "", 0)
	w.types("run --job later --no-detached"+needing+"1", "", 0, "later on 1x")
	out := w.types(study+"later"+needing+"1", "", 0, "Result: 4x", "Not published now: it lacks labels")
	if strings.Contains(out, "To move it") {
		t.Errorf("the user has stated no size:\n%s", out)
	}
	w.types("run --job later --no-detached"+needing+"1", "", 0, "later on 4x")

	w.types(study+"broken"+needing+"99", "", 1, "in 5 trials (5 failed)", "failed on all 5 sizes")
	w.types(study+"wide"+needing+"6", "", 0, "6xrank, ok")

	const labelled = study + "labelled --max-runs 1 --infrastructure aws-ec2 --framework mpi --algorithm gromacs "
	const hint = "--machine-types c5.2xlarge-1cpu --restart"
	w.types(labelled+"--machine-types c5.2xlarge"+needing+"1", "", 0, hint)
	w.types(labelled+hint+needing+"1", "", 0, "bash md.sh 1 1")
}
