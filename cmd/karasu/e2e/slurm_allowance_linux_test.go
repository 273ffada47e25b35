package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// testAllowances checks that Slurm starts a job with the time and the memory that it gets on a smaller size.
// The job takes 100 minutes on its own 4 nodes. It is efficient only on one, where it takes 200.
func testAllowances(c *slurmCluster) {
	for _, line := range []string{
		"add qos brief MaxWall=160", "add qos lean MaxTRESPerNode=mem=3000", "modify user root set qos+=brief,lean",
		"add account school MaxWall=160", "add account class parent=school", "add user root account=class",
		"add account course qos=brief,normal DefaultQOS=brief", "add user root account=course",
	} {
		c.must(strings.Fields("sacctmgr --immediate " + line)...)
	}
	c.await("sbatch", "--test-only", "--account=course", "--wrap=true")

	c.user("allowances", func(t *testing.T, u *slurmUser) {
		const request = wholeNodes + " --nodes=4 --time=105 "
		u.script(request, "true")
		writeFile(t, u.dir, "md.csv", "nodes,runtime_s\n1,12000\n2,9000\n4,6000\n")
		u.line("catalog slurm")
		u.line("import csv md.csv --job md --infrastructure slurm --framework mpi --algorithm gromacs --machine-type batch")
		u.search("--efficiency 70% --nodes 1,2,4 -- sbatch md.sh").ends(0, "Result: 1x")
		for _, edit := range []struct {
			directive string
			nodes     int
			want      string
		}{
			{"", 1, "--time=210 --mem-per-cpu=200M"},
			{"--mem=1G --qos=lean", 1, "--time=210 --mem=3000M"},
			{"--mem=1G --qos=brief", 2, "--time=158 --mem=2048M"},
			{"--mem-per-cpu=3000 --account=class", 2, "--time=158 --mem-per-cpu=3600M"},
			{"--account=course", 2, "--time=158 --mem-per-cpu=100M"},
		} {
			u.script(request+edit.directive, "true")
			options := strings.TrimSpace(u.line(optionsOfMD))
			if want := fmt.Sprintf("--nodes=%d --partition=batch %s", edit.nodes, edit.want); options != want {
				t.Fatalf("with %q, the options are %s, want %s", edit.directive, options, want)
			}
			id := u.slurm.must(slices.Concat(u.inside, strings.Fields("sbatch --parsable "+options+" md.sh"))...)
			u.slurm.await("sh", "-c", "scontrol show job "+id+" | grep JobState=COMPLETED")
		}
	})
}
