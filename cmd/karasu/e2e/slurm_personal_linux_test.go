package e2e

import (
	"os"
	"strings"
	"testing"
)

// TestSlurmFirstCommand runs a study as the first command of a user who has no home.
func TestSlurmFirstCommand(t *testing.T) {
	t.Parallel()
	c := startSlurm(t, "first", 7, "MinJobAge=600", false)
	p := c.person("ada")
	p.inside = append(c.enter(p.home), "env", "-i", "HOME="+p.home, "PATH="+os.Getenv("PATH"), "SLURM_CONF="+c.dir+"/slurm.conf")
	writeFile(t, p.home, "md.sh", "#!/bin/bash\nsleep $((16 / SLURM_JOB_NUM_NODES))\n")
	p.types("search run --job md --algorithm gromacs --efficiency 40% --nodes 1,2,4 --min-runs 3 --max-runs 3 --parallel 3 -- sbatch md.sh", "", 0,
		createdHome, "Result: 4xbatch")
	p.hasNoSocket("--all")
	p.exitSoon()
	p.types("status", "", 0, "3 of 1 workload", "0 own")
	p.awaitNoProcess()

	// Another user begins with a question about the cluster.
	p = c.person("ben")
	p.inside = append(c.enter(p.home), "env", "-i", "HOME="+p.home, "PATH="+os.Getenv("PATH"), "SLURM_CONF="+c.dir+"/slurm.conf")
	p.types("catalog slurm", "", 0, "is the infrastructure slurm")
	p.types("recommend --infrastructure slurm --framework mpi --algorithm gromacs --machine-types batch --efficiency 70%", "", 0, createdHome, "xbatch")
	p.exitSoon()
}

// testGuidesSample runs the first example of the guide to Slurm.
func testGuidesSample(t *testing.T, u *slurmUser) {
	const sample = "scripts/examples/wave.sh"
	writeFile(t, u.dir, "wave.sh", readPage(t, sample))
	command := examplesOf(readPage(t, "docs/guides/slurm.md"))[0].commands
	u.begin(strings.NewReplacer("karasu ", "", sample, "wave.sh").Replace(command)).ends(0, "a size counts tasks", "Result: ")
}
