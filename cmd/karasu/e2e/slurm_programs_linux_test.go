package e2e

import (
	"regexp"
	"strings"
	"testing"
)

const (
	// openMPI keeps the ranks of a test on loopback, and lets them share a busy machine.
	openMPI = "export OMPI_MCA_btl=self,tcp OMPI_MCA_btl_tcp_if_include=lo OMPI_MCA_pml=ob1 OMPI_MCA_mpi_yield_when_idle=1 PMIX_MCA_gds=hash"

	meltInput = `lattice fcc 0.85
region box block 0 10 0 10 0 10
create_box 1 box
create_atoms 1 box
mass * 1
pair_style lj/cut 2.5
pair_coeff * * 1 1
velocity all create 1.5 1
fix 1 all nve
dump 1 all atom 500 melt.dump
restart 1000 a.restart b.restart
thermo 20
run 1000000
`
)

// TestSlurmShortTrialsOfRealPrograms takes production scripts from one command to the options of sbatch. It
// compares no speeds, since other work may share this machine.
func TestSlurmShortTrialsOfRealPrograms(t *testing.T) {
	c := startSlurm(t, "programs", 1, "", false)
	c.unprivileged = true
	study := func(u *slurmUser, flags string, lines ...string) {
		isUntouched := u.shortScript(lines...)
		t.Log(u.begin("search run --job md --efficiency 70% --nodes 1,2 --min-runs 2 --trial-time 12s "+flags+" -- sbatch md.sh").ends(0, "1xbatch-1cpu, ok", "2xbatch-1cpu, ok"))
		isUntouched()
		options := strings.TrimSpace(u.must("recommend", "--job", "md", "--format", "sbatch"))
		// On a busy machine, one core may be best. It then keeps the job's memory, and gets more time if it is slower.
		if !regexp.MustCompile(`--partition=batch( --time=\d+)?( --mem-per-cpu=100M)?$`).MatchString(options) {
			t.Errorf("the options are %s", options)
		}
	}

	u := c.newUser(t, "gromacs")
	u.start()
	writeFile(t, u.dir, "topol.top", "#include \"oplsaa.ff/forcefield.itp\"\n#include \"oplsaa.ff/spce.itp\"\n[ system ]\nWater\n[ molecules ]\n")
	writeFile(t, u.dir, "md.mdp", "integrator = md\ndt = 0.001\nnsteps = 50000000\nnstlog = 20\ncoulombtype = reaction-field\nrcoulomb = 0.8\nrvdw = 0.8\n")
	u.slurm.must("sh", "-ec", `cd "$0"; gmx -quiet solvate -cs spc216.gro -box 3 -o water.gro -p topol.top; gmx -quiet grompp -f md.mdp -c water.gro -o md.tpr
		gmx -quiet mdrun -deffnm md -nt 1 -maxh 0.0003; chown nobody *`, u.dir)
	study(u, "--algorithm gromacs", "#SBATCH --ntasks=1 --cpus-per-task=2 --time=24:00:00",
		"gmx mdrun -deffnm md -ntmpi 1 -ntomp $SLURM_CPUS_PER_TASK -pin off -maxh 23 -cpi md.cpt", "sbatch md.sh")

	u = c.newUser(t, "lammps")
	u.start()
	u.slurm.must("chown", "nobody", writeFile(t, u.dir, "in.melt", meltInput))
	study(u, "--algorithm lammps --unit task --work 1000000", "#SBATCH --ntasks=2 --time=24:00:00", openMPI, "srun --mpi=pmix lmp -in in.melt")
}
