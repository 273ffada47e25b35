package batch

import (
	"testing"

	"github.com/karasu-project/karasu/node/wrapper"
)

func TestOnlyAScriptThatSubmitsItselfIsAChain(t *testing.T) {
	s := newSite(t, map[string]string{"case/next.sh": "sbatch job.sh\n", "case/post.sh": "test -e done || sbatch $0\n"})
	for body, isChain := range map[string]bool{
		"sbatch $0": true,
		`if [ $(wc -l <ledger) -lt 10 ]; then sbatch "$0"; fi`:            true,
		`next=$(/usr/bin/sbatch --parsable ${BASH_SOURCE[0]})`:            true,
		"test -e done || sbatch \\\n --time=60 @/case/job.sh":             true,
		`ssh login "cd $PWD && sbatch job.sh"`:                            true,
		`trap 'sbatch $(realpath $0)' TERM`:                               true,
		"SELF=$0\nsbatch $SELF":                                           true,
		"sh next.sh":                                                      true,
		"if [ -z \"$SLURM_JOB_ID\" ]; then\necho no\nelse\nsbatch $0\nfi": true,
		"if [ -z \"$SLURM_JOB_ID\" ]; then\nexit\nfi\nsbatch $0":          true,

		"#SBATCH --dependency=singleton\n./solver":                                    false,
		`trap 'scontrol requeue $SLURM_JOB_ID' USR1`:                                  false,
		"gmx mdrun -maxh 23 -cpi md.cpt":                                              false,
		"./solver # submit with sbatch job.sh":                                        false,
		`test -n "$1" || echo "usage: sbatch $0 INPUT"`:                               false,
		`sbatch --chdir $(dirname $0) $(dirname $0)/post.sh`:                          false,
		"sbatch --wait $0 worker":                                                     false,
		`[ -z "$KARASU_TRIAL" ] && sbatch $0`:                                         false,
		`[ -n "$SLURM_JOB_ID" ] || exec sbatch $0`:                                    false,
		"if [ -z \"$SLURM_JOB_ID\" ]; then\nif true; then :; fi\nsbatch $0\nexit\nfi": false,
	} {
		script := wrapper.BatchScript{Name: "job.sh", Path: "job.sh", Text: s.fill("#!/bin/bash\n" + body + "\n")}
		if line := Read(script, s.fill("@/case"), s.getenv).Resubmission(); line != "" != isChain {
			t.Errorf("%q: got %q", body, line)
		}
	}
}
