package slurm

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
)

// parse reads a command in a folder whose md.sh has some lines after its first. Words such as A=b before
// the program are its environment.
func parse(t testing.TB, line, script string) *Command {
	t.Helper()
	if err := os.WriteFile("md.sh", []byte("#!/bin/sh\n"+script), 0o600); err != nil {
		t.Fatal(err)
	}
	words, env := strings.Fields(line), map[string]string{}
	for strings.Contains(words[0], "=") {
		name, value, _ := strings.Cut(words[0], "=")
		env[name], words = value, words[1:]
	}
	return Parse(words, func(name string) string { return env[name] })
}

func TestScaledCommandKeepsOtherOptions(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, c := range []struct{ line, script, want string }{
		{"sbatch md.sh", "", "sbatch --nodes 8 md.sh"},
		{"sbatch -WN2 -J -N md.sh -N 3", "", "sbatch -W -J -N --nodes 8 md.sh -N 3"},
		{"sbatch --nodes=2 --exclusive --mem 1G -- md.sh", "", "sbatch --exclusive --mem 1G --nodes 8 -- md.sh"},
		{"sbatch --plugin --plugin-value=3 --wrap hostname", "#SBATCH -n 7", "sbatch --plugin --plugin-value=3 --wrap hostname --nodes 8"},
		{"sbatch md.sh", "#SBATCH -N 2\n\n# comment\n#SBATCH --ntasks=128 # -n 3\r\n", "sbatch --nodes 8 --ntasks 512 md.sh"},
		{"sbatch md.sh", "#SBATCH --plugin value -N2 -G a100:8", "sbatch --nodes 8 --gpus a100:32 md.sh"},
		{"sbatch md.sh", "#SBATCH -J 'a -n 3' --comment=a\\ -n4\nmodule load x\n#SBATCH -n 5", "sbatch --nodes 8 md.sh"},
		{"sbatch -N4 md.sh", "#SBATCH -N2 -n128", "sbatch --nodes 8 --ntasks 256 md.sh"},
		{"sbatch --ntasks-per-n 16 md.sh", "#SBATCH -n128", "sbatch --ntasks-per-n 16 --nodes 8 --ntasks 128 md.sh"},
		{"srun -W 5 -K1 -I -N1 -n4 a.out", "", "srun -W 5 -K1 -I --nodes 8 --ntasks 32 a.out"},
		{"SALLOC_GPUS=4 salloc -N2 mpirun -n 1 a : b", "", "salloc --nodes 8 --gpus 16 mpirun -n 1 a : b"},
	} {
		command := parse(t, c.line, c.script)
		if got := strings.Join(onNodes(command, 8).Words(), " "); got != c.want || command.Unsupported() != nil || command.Unscalable() != nil {
			t.Errorf("%s with %q:\ngot  %s (%v, %v)\nwant %s", c.line, c.script, got, command.Unsupported(), command.Unscalable(), c.want)
		}
	}
}

func TestOptionsOverrideEnvironmentAndScript(t *testing.T) {
	t.Chdir(t.TempDir())
	for line, want := range map[string]string{
		"sbatch md.sh": "[a b]", "SBATCH_PARTITION=c sbatch md.sh": "[c]", "SBATCH_PARTITION=c sbatch --part d md.sh": "[d]",
		"SBATCH_PARTITION=c srun md.sh": "[]", "SLURM_PARTITION=e srun md.sh": "[e]",
	} {
		if got := fmt.Sprint(parse(t, line, "#SBATCH -p a,b").Partitions()); got != want {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
}

func TestCommandsThatCannotBeSized(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, c := range []struct{ line, script, want string }{
		{"sbatch md.sh", "#SBATCH --array=1-4", "job array"},
		{"SBATCH_ARRAY_INX=1-4 sbatch md.sh", "", "job array"},
		{"sbatch md.sh", "#SBATCH -N1\n#SBATCH hetjob\n#SBATCH -N2", "heterogeneous"},
		{"sbatch -N1 : -N2 md.sh", "", "heterogeneous"},
		{"srun -n1 a : -n2 b", "", "heterogeneous"},
		{"sbatch --plugin md.sh", "", "--plugin is not known"},
		{"sbatch -M a,b md.sh", "", "several clusters"},
		{"sbatch --test-only md.sh", "", "runs no job"},
		{"salloc -N2", "", "no command"},
		{"sbatch -p", "", "-p has no value"},
		{"sbatch", "", "standard input"},
		{"sbatch missing.sh", "", "cannot be read"},
		{"sbatch .", "", "not a regular file"},
		{"sbatch md.sh", "#SBATCH --ntasks=128", "add --ntasks-per-node=N after sbatch"},
		{"srun -N3 -n8 a.out", "", "--ntasks=8 does not say"},
		{"srun -N2 --gpus a:2,b:2 a.out", "", "--gpus-per-node"},
	} {
		command := parse(t, c.line, c.script)
		if got := fmt.Sprint(command.Unsupported(), command.Unread, command.Unscalable()); !strings.Contains(got, c.want) {
			t.Errorf("%s with %q: got %s, want %q", c.line, c.script, got, c.want)
		}
	}
}

// TestScalingKeepsEachNodesShare states a job's size in random spellings and places.
func TestScalingKeepsEachNodesShare(t *testing.T) {
	t.Chdir(t.TempDir())
	random := rand.New(rand.NewPCG(1, 1))
	for range 500 {
		nodes, tasks, gpus, to := 1+random.IntN(9), 1+random.IntN(64), 1+random.IntN(8), 1+random.IntN(40)
		line, script := "sbatch", ""
		state := func(value int, spellings ...string) {
			if option := fmt.Sprintf(spellings[random.IntN(len(spellings))], value); random.IntN(2) == 0 {
				line += " " + option
			} else {
				script += "#SBATCH " + option + "\n"
			}
		}
		state(nodes, "-N%d", "-N %d", "--nodes=%d", "--nodes %d", "-HN%d")
		state(5, "-t%d", "--time %d", "--nice=%d", "-kO -c %d")
		state(nodes*tasks, "-n%d", "-On %d", "--ntasks=%d")
		state(nodes*gpus, "-G%d", "--gpus %d")
		words := onNodes(parse(t, line+" md.sh -n 1", script), to).Words()
		got := parse(t, strings.Join(words, " "), script)
		if got.Nodes() != to || got.count("ntasks") != to*tasks || got.count("gpus") != to*gpus || !slices.Equal(got.rest, []string{"md.sh", "-n", "1"}) {
			t.Fatalf("%s with %q on %d nodes is %s", line, script, to, words)
		}
	}
}

func FuzzOptionsSurviveSpelling(f *testing.F) {
	f.Add("-WN2 --part a --plugin=3 -- a.out -n", "#SBATCH -J 'a b' --x y # z\n#SBATCH -n\\")
	f.Add("-k-  --  -", "#SBATCH --plugin a --plugin -- -")
	f.Fuzz(func(t *testing.T, line, script string) {
		_, _ = directives(script) // it must end
		noEnv := func(string) string { return "" }
		command := Parse(append([]string{"srun"}, strings.Split(line, " ")...), noEnv)
		again := Parse(command.Words(), noEnv)
		if !slices.Equal(again.Words(), command.Words()) || again.Nodes() != command.Nodes() || again.TimeLimitSeconds() != command.TimeLimitSeconds() {
			t.Errorf("%q became %q and then %q", line, command.Words(), again.Words())
		}
		if scaled := Parse(onNodes(command, 7).Words(), noEnv); command.Unsupported() == nil && scaled.Nodes() != 7 {
			t.Errorf("%q on 7 nodes is %q", line, scaled.Words())
		}
	})
}

func TestTimeLimits(t *testing.T) {
	t.Chdir(t.TempDir())
	for line, minutes := range map[string]float64{
		"sbatch md.sh": 30, "SBATCH_TIMELIMIT=7 sbatch md.sh": 7, "sbatch -t5 md.sh": 5, "srun a.out": 0,
		"srun --time=1:01 a.out": 2, "salloc -t 2:03:00 a.out": 123, "srun -t 1-2 a.out": 1560, "srun -t 1-0:5 a.out": 1445, "srun -t 0-1:1:1 a.out": 62,
		"srun -t 0 a.out": 0, "srun -t UNLIMITED a.out": 0, "srun --time=-1 a.out": 0, "srun -t 1:1:1:1 a.out": 0,
	} {
		if got := parse(t, line, "#SBATCH --time=30").TimeLimitSeconds(); got != 60*minutes {
			t.Errorf("%s: %g s", line, got)
		}
	}
}
