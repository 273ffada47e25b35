package e2e

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// suggestedAddition returns the arguments of the karasu catalog add that a message shows, filled in.
func suggestedAddition(t *testing.T, message string) string {
	t.Helper()
	command := regexp.MustCompile(`catalog add .* --memory SIZE`).FindString(message)
	if command == "" {
		t.Fatalf("no command in:\n%s", message)
	}
	return strings.NewReplacer("NAME", "thin", "vcpus N", "vcpus 24", "SIZE", "96GiB").Replace(command)
}

func TestANewcomerCanAddAMachineType(t *testing.T) {
	t.Parallel()
	p := newNamespace(t).person("ada")
	const line, table = "import csv - --infrastructure lab --framework mpi --algorithm solver --job a --machine-type ", "nodes,runtime_s\n1,600\n2,320\n"
	p.types(line+"thin", table, 1, "karasu catalog add thin --infrastructure lab")
	const header = "cloud,machine_type,vcpus,memory_gib\n"
	writeFile(t, p.home, "machines.csv", header+"lab,thin,24,96\n")
	withFile := line + "thin --catalog " + filepath.Join(p.home, "machines.csv")
	p.types(withFile, table, 0, "Imported 2 runs")
	p.types(withFile, table, 0, "2 already stored")
	p.types("recommend --job a --target 6m", "", 0, "2xthin")

	// The home now has a catalog file, which another must not replace.
	writeFile(t, p.home, "other.csv", header+"lab,wide,24,96\n")
	message := p.types(line+"wide --catalog "+filepath.Join(p.home, "other.csv"), table, 2, "the daemon does not use --catalog")
	p.types(suggestedAddition(t, message), "", 0)
	p.types(line+"wide", "nodes,runtime_s\n1,560\n2,300\n", 0, "Imported 2 runs")
}

func TestANewcomerCanListTheSizesOfAnOwnCluster(t *testing.T) {
	t.Parallel()
	p := newNamespace(t).person("ada")
	p.types(suggestedAddition(t, p.types("catalog space lab", "", 1)), "", 0)
	p.types("catalog space lab", "", 0, "thin")
}

func TestANewcomerCanImportAPlatformsHistory(t *testing.T) {
	t.Parallel()
	p := newNamespace(t).person("ada")
	const line = "import jsonl - --framework spark --algorithm sql --infrastructure "
	const databricks = `{"runs": [{"job_id": 7, "start_time": 1790000000000, "end_time": 1790000900000, "run_duration": 900000,
		"state": {"life_cycle_state": "TERMINATED", "result_state": "SUCCESS"}, "tasks": [{"task_key": "a"}]}], "has_more": false}`
	answer := strings.Replace(databricks, "{", "{\n ", 1)
	message := p.types(line+"aws-databricks --job a", answer, 1, "--machine-type m5.xlarge --nodes 4")
	flags := regexp.MustCompile(`all rows \(such as (.*)\)`).FindStringSubmatch(message)
	if flags == nil {
		t.Fatalf("no flags in:\n%s", message)
	}
	p.types(line+"aws-databricks --job a "+flags[1], answer, 0, "Imported 1 run")
	p.types("export --job a", "", 0, ",4,900,ok,")

	const glue = `{"JobRuns": [{"JobName": "b", "JobRunState": "SUCCEEDED", "ExecutionTime": 900, "WorkerType": "G.1X", "NumberOfWorkers": 10}]}`
	p.types(line+"aws-glue", glue, 0, "Imported 1 run", "driver")
	p.types(line+"aws-glue --map ExecutionTime=runtime_s", glue, 0, "1 already stored")
	p.types("export --job b", "", 0, "exec-4c-16g,9,900,ok,")
}
