package slurm

import "testing"

func TestMaxhAloneMakesNoChain(t *testing.T) {
	for script, want := range map[string]Stop{
		"gmx mdrun -maxh 0.5":                {Seconds: 1800},
		"gmx mdrun \\\n-maxh 2 \\\n-cpi":     {Seconds: 7200, MayResume: true},
		"gmx mdrun -maxh 2\nsbatch part2.sh": {Seconds: 7200, MayResume: true},
		"gmx mdrun -maxh $HOURS":             {Seconds: 600},
		"gmx mdrun -maxh -1":                 {},
		"gmx mdrun # -maxh 2":                {},
	} {
		c := (&Command{script: script}).WithTimeLimit(600)
		if c.Stop() != want || c.IsChain() {
			t.Errorf("%q: the stop is %+v, and IsChain is %t", script, c.Stop(), c.IsChain())
		}
	}
}
