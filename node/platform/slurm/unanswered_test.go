package slurm

import (
	"os"
	"path/filepath"
	"testing"
)

func TestABusyControllerIsNotTakenForASiteThatHidesItsNodes(t *testing.T) {
	const timesOut = "{ echo 'Socket timed out on send/recv operation' >&2; exit 1; }"
	for _, c := range []struct {
		name, sinfo  string
		partitions   int
		isUnanswered bool
	}{
		{"one timeout", `mkdir "$0.asked" 2>/dev/null && ` + timesOut + "; echo 'main*|8|8|32000|(null)|1-infinite'", 1, false},
		{"only timeouts", timesOut, 0, true},
		{"a controller in standby", "echo 'slurm_load_partitions: Slurm backup controller in standby mode' >&2; exit 1", 0, true},
		{"a rate limit", "echo 'slurm_load_partitions: Rate limit exceeded. Please retry momentarily' >&2; exit 1", 0, true},
		{"a lost connection", "echo 'slurm_load_partitions: Communication connection failure' >&2; exit 1", 0, true},
		{"hidden nodes", "echo 'Access/permission denied' >&2; exit 1", 0, false},
	} {
		dir := t.TempDir()
		for name, text := range map[string]string{"sinfo": c.sinfo, "scontrol": "echo ClusterName = centre"} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+text+"\n"), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		cluster, _, err := Client{Dir: dir + "/"}.Describe(t.Context())
		if len(cluster.Partitions) != c.partitions || IsUnanswered(err) != c.isUnanswered || (err != nil) != c.isUnanswered {
			t.Errorf("%s: got %v, %v", c.name, cluster, err)
		}
	}
}

func TestAnAllowanceKeepsWhatSlurmHasNotShownAgain(t *testing.T) {
	earlier := Allowance{MaxSeconds: 3600, DefaultSeconds: 3600, Billing: Billing{IsKnown: true, CPU: 2}}
	if got := (Allowance{MaxSeconds: 86400, DefaultSeconds: 86400, HasHiddenLimits: true}).Or(earlier); got != earlier {
		t.Errorf("without the database and the weights, it is %+v", got)
	}
	raised := Allowance{MaxSeconds: 86400, Billing: Billing{IsKnown: true, CPU: 1}}
	if got := raised.Or(earlier); got != raised {
		t.Errorf("with new limits, it is %+v", got)
	}
}
