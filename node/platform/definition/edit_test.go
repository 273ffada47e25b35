package definition

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"pgregory.net/rapid"

	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// checkEdits checks that the reported edits, and nothing else, turn the text into the result.
func checkEdits(t rapid.TB, text string, got *karasuv1.ResizeDefinitionResponse) {
	edited := text
	for _, e := range slices.Backward(got.GetEdits()) {
		before, after := edited[:e.GetOffset()], edited[e.GetOffset():]
		rest, found := strings.CutPrefix(after, e.GetOldValue())
		if !found || e.GetOldValue() == e.GetNewValue() || int(e.GetLine()) != 1+strings.Count(before, "\n") {
			t.Fatalf("%v does not describe a change of %s", e, text)
		}
		edited = before + e.GetNewValue() + rest
	}
	if edited != got.GetDefinition() {
		t.Fatalf("the edits give %s, but the result is %v", edited, got)
	}
}

func TestOnlyReportedValuesChange(t *testing.T) {
	types := []string{"", "", "r5.xlarge", "m6i.2xlarge", "r5d.xlarge", "n2-highmem-4"}
	rapid.Check(t, func(t *rapid.T) {
		for _, c := range cases {
			text := marker.ReplaceAllString(c.text, "$1")
			to := fmt.Sprint(rapid.IntRange(1, 40).Draw(t, "workers"), " ", rapid.SampledFrom(types).Draw(t, "type"))
			got, err := resize(c.format, text, to)
			if err != nil {
				t.Fatal(err)
			}
			checkEdits(t, text, got)
		}
	})
}

func TestEditsNameTheirPlace(t *testing.T) {
	got, err := resize("emr", "\n"+emrStep("4", "\n"+`"--conf=spark.executor.instances=8"`), "2")
	var lines []string
	for _, e := range got.GetEdits() {
		lines = append(lines, fmt.Sprintln(e.GetLine(), e.GetPath(), e.GetOldValue(), e.GetNewValue()))
	}
	want := []string{"2 Instances.InstanceGroups[0].InstanceCount 4 2\n", "3 Steps[0].HadoopJarStep.Args[1] 8 4\n"}
	if !slices.Equal(lines, want) {
		t.Error(lines, err)
	}
}

func TestTheJobSuppliesTheExecutorShape(t *testing.T) {
	const glue = `{"WorkerType": "G.1X", "NumberOfWorkers": 9}`
	const batch = `{"pysparkBatch": {"args": ["a"]}, "runtimeConfig": {"properties": {"spark.dynamicAllocation.maxExecutors": "8", "spark.executor.memory": "10g"}}}`
	for _, c := range []struct{ name, format, text, job, want string }{
		{"Glue's heap", "glue", glue, "exec-4c-10g", "8 exec-4c-10g"},
		{"another worker type", "glue", glue, "exec-8c-20g", "8 exec-4c-16g"},
		{"overhead missing from the log", "dataproc", batch, "exec-4c-10g", "8 exec-4c-10g"},
		{"another heap", "dataproc", batch, "exec-4c-20g", "8 exec-4c-14g"},
		{"templated memory", "spark-operator", strings.Replace(executors("8"), "10g", "$MEMORY", 1), "exec-2c-9g", "8 exec-2c-9g"},
	} {
		request := &karasuv1.ResizeDefinitionRequest{Format: c.format, Definition: c.text, JobMachineType: c.job}
		res, err := Service{catalog.Builtin()}.ResizeDefinition(context.Background(), connect.NewRequest(request))
		if err != nil || size(res.Msg.GetPresent()) != c.want {
			t.Errorf("%s: %v %v", c.name, res, err)
		}
	}
}

func TestSeveralApplicationsAreRejected(t *testing.T) {
	if _, err := resize("spark-operator", executors("8")+"---\n"+executors("2"), "4"); err == nil || !strings.Contains(err.Error(), "has 2") {
		t.Error(err)
	}
}
