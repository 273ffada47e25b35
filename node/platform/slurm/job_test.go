package slurm

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/karasu-project/karasu/optimizer/catalog"
)

func TestStatusOfOldAndNewVersions(t *testing.T) {
	for line, want := range map[string]Status{
		"FAILED|0:07|2|batch|n[1-2]|768|NonZeroExitCode|":            {State: Failed, ElapsedSeconds: 7, Nodes: 2, Partition: "batch", GotNodes: true, ExitCode: 3, Reason: "NonZeroExitCode"},
		"FAILED|0:07|2|batch|n[1-2]|3:0|NonZeroExitCode|":            {State: Failed, ElapsedSeconds: 7, Nodes: 2, Partition: "batch", GotNodes: true, ExitCode: 3, Reason: "NonZeroExitCode"},
		"FAILED|1:02:03|1|batch|n1|9|None|":                          {State: Failed, ElapsedSeconds: 3723, Nodes: 1, Partition: "batch", GotNodes: true, ExitCode: 137, Reason: ""},
		"FAILED|2-00:00:01|1|batch|n1|0:9|RaisedSignal|":             {State: Failed, ElapsedSeconds: 172801, Nodes: 1, Partition: "batch", GotNodes: true, ExitCode: 137, Reason: "RaisedSignal"},
		"CANCELLED by 1000|00:00:00|4|batch|None assigned|0:0|None|": {State: "CANCELLED", ElapsedSeconds: 0, Nodes: 4, Partition: "batch", GotNodes: false, ExitCode: 0, Reason: ""},
		"PENDING|0:00|2-4|a,b|||ReqNodeNotAvail, Reserved | later|":  {State: Pending, ElapsedSeconds: 0, Nodes: 0, Partition: "a,b", GotNodes: false, ExitCode: 0, Reason: "ReqNodeNotAvail, Reserved | later"},
		"RUNNING|INVALID|1|batch|n1|0|None|":                         {State: Running, ElapsedSeconds: 0, Nodes: 1, Partition: "batch", GotNodes: true, ExitCode: 0, Reason: ""},
	} {
		want.nodeList = strings.Split(line, "|")[4]
		if got, ok := parseStatus(line); !ok || got != want {
			t.Errorf("%s: got %+v, %t", line, got, ok)
		}
	}
	for _, line := range []string{"", "COMPLETED|0:07|", "COMPLETED|INVALID|1|batch|n1|0|None|", "COMPLETED|7|1|batch|n1|0|None|"} {
		if got, ok := parseStatus(line); ok {
			t.Errorf("%q was read as %+v", line, got)
		}
	}
}

func TestOnlyTheJobsOwnRequestRulesOutAStart(t *testing.T) {
	for want, reasons := range map[bool]string{
		true: "PartitionNodeLimit PartitionTimeLimit QOSMaxNodePerJobLimit AssocMaxWallDurationPerJobLimit QOSMaxGRESPerJob QOSMinNode BadConstraints",
		false: "Priority Resources BeginTime Dependency JobHeldUser PartitionDown ReqNodeNotAvail QOSMaxNodePerUserLimit QOSMaxJobsPerUserLimit " +
			"AssocGrpNodeLimit AssocMaxJobsLimit MaxNodePerAccount",
	} {
		for reason := range strings.FieldsSeq(reasons) {
			if (Status{State: Pending, Reason: reason}).CannotStart() != want {
				t.Errorf("%s: want %t", reason, want)
			}
		}
	}
}

func TestSubmittedID(t *testing.T) {
	for line, want := range map[string]string{
		"Submitted batch job 12\n": "12", "Submitted batch job 12 on cluster a": "12", "12": "12", "12;a\n": "12",
		"Checking 12 allocations": "", "12 SUs remain": "", "": "",
	} {
		if got := SubmittedID(line); got != want {
			t.Errorf("%q: got %q", line, got)
		}
	}
}

// answering returns a client whose commands run shell code. It cannot reach any others.
func answering(t *testing.T, code map[string]string) Client {
	t.Helper()
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	for program, text := range code {
		if err := os.WriteFile(filepath.Join(dir, program), []byte("#!/bin/sh\n"+text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return Client{}
}

func TestForgottenIsToldFromUnreachable(t *testing.T) {
	const purged, running = "echo 'slurm_load_jobs error: Invalid job id specified' >&2; exit 1", "|RUNNING|0:07|1|batch|n1|0|None|'"
	for name, c := range map[string]struct {
		code map[string]string
		want string
	}{
		"own job":        {map[string]string{"squeue": "echo 'CLUSTER: a'; echo '55" + running}, "RUNNING"},
		"reused ID":      {map[string]string{"squeue": "echo '66" + running}, "forgotten"},
		"controller out": {map[string]string{"squeue": "echo 'Unable to contact slurm controller' >&2; exit 1"}, "squeue failed: Unable to contact slurm controller"},
		"no sacct":       {map[string]string{"squeue": purged}, "forgotten"},
		"no accounting":  {map[string]string{"squeue": purged, "sacct": "echo 'Slurm accounting storage is disabled' >&2; exit 1"}, "forgotten"},
		"database out":   {map[string]string{"squeue": purged, "sacct": "exit 1"}, "sacct failed: exit status 1"},
		"database lags":  {map[string]string{"squeue": purged, "sacct": "echo 'RUNNING|00:00:07|1|batch|n1|0:0|None|'"}, "sacct does not have the job's result yet"},
		"accounted":      {map[string]string{"squeue": purged, "sacct": "echo 'TIMEOUT|00:01:07|1|batch|n1|0:0|None|'"}, "TIMEOUT"},
	} {
		t.Run(name, func(t *testing.T) {
			job := Job{Client: answering(t, c.code), ID: "12", Session: "55"}
			status, err := job.Status(t.Context())
			got := string(status.State)
			if errors.Is(err, ErrForgotten) {
				got = "forgotten"
			} else if err != nil {
				got = err.Error()
			}
			if got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestPartitionsHaveTheirMostCommonNodes(t *testing.T) {
	got, err := parsePartitions([]string{
		"cpu*|30|128|262144|(null)|1-infinite", "cpu*|10|128|524288|tmpfs:100G|1-infinite", "cpu*|35|64|131072|(null)|1-infinite",
		"gpu|8|64|1|gpu:a100:3(S:0,1),gpu:v100:1(S:1),mps:400|2-4", "one|9|8|2048|gpu:1|1", "empty|0|0|0|(null)|1-infinite", "a/b|1|1|1|(null)|1",
	})
	want := []catalog.Partition{
		{Name: "cpu", Default: true, VCPUs: 128, MemoryGiB: 256, MinNodes: 1, MaxNodes: 75, Mixed: true},
		{Name: "gpu", VCPUs: 64, MemoryGiB: 1.0 / 1024, GPUs: 4, MinNodes: 2, MaxNodes: 4, SeveralGPUTypes: true},
		{Name: "one", VCPUs: 8, MemoryGiB: 2, GPUs: 1, MinNodes: 1, MaxNodes: 1},
		{Name: "gpu.a100", VCPUs: 64, MemoryGiB: 1.0 / 1024, GPUs: 3, MinNodes: 2, MaxNodes: 4, GPUType: "a100", Parent: "gpu"},
		{Name: "gpu.v100", VCPUs: 64, MemoryGiB: 1.0 / 1024, GPUs: 1, MinNodes: 2, MaxNodes: 4, GPUType: "v100", Parent: "gpu"},
	}
	if d := cmp.Diff(want, got); d != "" || err != nil {
		t.Errorf("%v (-want +got):\n%s", err, d)
	}
}

func FuzzAnswers(f *testing.F) {
	f.Add("cpu*|30|128|262144|gpu:a:2(S:0,1)|1-infinite\nCPU|1|1|1||4")
	f.Add("7.0|00:00:09|8|1|0:0|01:10.5|gres/gpuutil=9|CANCELLED by 7|2026-01-02T03:04:05\ncpu=16,mem=1.5G")
	f.Add("FAILED|1-02:03:04|2|batch|n1|768|None|")
	f.Fuzz(func(t *testing.T, text string) {
		if s, ok := parseStatus(text); ok && (s.ElapsedSeconds < 0 || s.ExitCode < 0 || s.ExitCode > 255) {
			t.Errorf("%q was read as %+v", text, s)
		}
		var record Record
		record.addSteps(parseSteps(strings.Split(text, "\n")), Status{ElapsedSeconds: 10})
		record.addNodes(strings.Split(text, "\n"))
		if record.Tasks < 0 || exceeds(text, parseResources(text)) {
			t.Errorf("%q was read as %+v, or exceeds itself", text, record)
		}
		partitions, _ := parsePartitions(strings.Split(text, "\n"))
		for _, p := range partitions {
			if found, _ := (catalog.Cluster{Partitions: partitions}).Partition(p.Name); found != p || p.MaxNodes < 1 || p.VCPUs < 1 {
				t.Errorf("%q was read as %+v", text, partitions)
			}
		}
	})
}
