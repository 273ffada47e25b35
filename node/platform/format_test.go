package platform

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

var rewrite = flag.Bool("rewrite", false, "rewrite testdata; then run scripts/formats/check.py")

func TestFormats(t *testing.T) {
	var got strings.Builder
	for _, c := range []struct {
		name, machineType string
		nodes             uint32
		logged            *model.Cluster
		memory            []*karasuv1.SizingSetting
	}{
		{"aws", "m5.2xlarge", 6, nil, nil},
		{"gcp", "n2-standard-8", 6, &model.Cluster{Manager: "yarn"}, nil},
		{"single", "n2-standard-8", 1, nil, nil},
		{"dynamic", "m5.2xlarge", 6, &model.Cluster{DynamicAllocation: true}, nil},
		{"executors", "exec-4c-16g", 6, nil, nil},
		{"aws-glue", "exec-8c-32g", 6, nil, nil},
		{"aws-emr-serverless", "exec-4c-30g", 2, nil, nil},
		{"gcp-dataproc-serverless", "exec-4c-29g", 6, nil, nil},
		{"memory", "exec-4c-16g", 6, &model.Cluster{Manager: "standalone", ExecutorCores: 4},
			[]*karasuv1.SizingSetting{{Key: KeyMemory, Value: "14g"}, {Key: KeyOverhead, Value: "2g"}}},
	} {
		r := &karasuv1.RecommendResponse{Answer: &karasuv1.Answer{Prediction: &karasuv1.Prediction{Configuration: &karasuv1.Configuration{MachineType: c.machineType, ScaleOut: c.nodes}}}}
		if c.logged != nil {
			r.Analysis = &karasuv1.JobAnalysis{DynamicAllocation: c.logged.DynamicAllocation, Advice: &karasuv1.SizingAdvice{
				Proposed:     &karasuv1.ScalingPoint{MachineType: c.machineType, ScaleOut: c.nodes, Executors: c.nodes},
				SizeSettings: Allocation{Cluster: *c.logged, Min: 2, Initial: 10}.Resize(int(c.nodes)), Settings: c.memory,
			}}
		}
		p, err := NewPlan(r, catalog.Builtin())
		if err != nil {
			t.Fatal(err)
		}
		p.Infrastructure = c.name
		for _, format := range []string{"spark-conf", "env", "emr", "databricks", "dataproc", "spark-operator", "emr-serverless", "glue"} {
			text, err := p.Format(format)
			if err != nil {
				text = "error: " + err.Error()
			}
			fmt.Fprintf(&got, "%s %s: %s\n", c.name, format, strings.Join(strings.Fields(text), " "))
		}
	}
	const file = "testdata/formats.txt"
	if *rewrite {
		if err := os.WriteFile(file, []byte(got.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if diff := cmp.Diff(string(want), got.String()); err != nil || diff != "" {
		t.Error(err, diff)
	}
}

func TestKeepingLeavesAnAutoscalersLimits(t *testing.T) {
	peak := &karasuv1.Configuration{MachineType: "m5.2xlarge", ScaleOut: 8}
	for _, action := range []string{"keep", "none", "add-memory"} {
		r := &karasuv1.RecommendResponse{Answer: &karasuv1.Answer{Prediction: &karasuv1.Prediction{Configuration: peak}}, Analysis: &karasuv1.JobAnalysis{
			MachineType: peak.GetMachineType(), ScaleOut: 8, DynamicAllocation: true, Advice: &karasuv1.SizingAdvice{
				Action: action, Proposed: &karasuv1.ScalingPoint{MachineType: peak.GetMachineType(), ScaleOut: 8, Executors: 8},
				SizeSettings: Allocation{Cluster: model.Cluster{DynamicAllocation: true}}.Resize(8),
			},
		}}
		p, err := NewPlan(r, catalog.Builtin())
		if err != nil {
			t.Fatal(err)
		}
		for _, format := range []string{"spark-conf", "emr", "databricks", "spark-operator"} {
			if text, err := p.Format(format); err != nil || strings.Contains(text, " 8") || strings.Contains(text, "=8") {
				t.Errorf("%s, %s: %s %v", action, format, text, err)
			}
		}
	}
}

// firstSize is a plan for four nodes of a job without logs.
func firstSize(t *testing.T, infrastructure, machineType string) *Plan {
	t.Helper()
	first := &karasuv1.Prediction{Configuration: &karasuv1.Configuration{MachineType: machineType, ScaleOut: 4}}
	p, err := NewPlan(&karasuv1.RecommendResponse{Answer: &karasuv1.Answer{Prediction: first}}, catalog.Builtin())
	if err != nil {
		t.Fatal(err)
	}
	p.Infrastructure = infrastructure
	return p
}

func TestAllSparkFormatsAgreeOnWhetherANodeIsTooSmall(t *testing.T) {
	for _, c := range []struct {
		infrastructure, format, machineType string
		tooSmall                            bool
	}{
		{"gcp-dataproc", "dataproc", "e2-highcpu-2", true},
		{"gcp-dataproc", "dataproc", "e2-highcpu-4", false},
		{"aws-emr", "emr", "c4.large", true},
		{"aws-emr", "emr", "m4.large", false},
		{"aws-databricks", "databricks", "c5.large", true},
		{"aws-databricks", "databricks", "c5.xlarge", false},
	} {
		for _, format := range []string{"spark-conf", c.format} {
			_, err := firstSize(t, c.infrastructure, c.machineType).Format(format)
			rejected := err != nil
			if rejected != c.tooSmall || rejected && !strings.Contains(err.Error(), "too small") {
				t.Errorf("%s as %s: %v", c.machineType, format, err)
			}
		}
	}
}

func TestOnlySparkNeedsCapacityForAnExecutor(t *testing.T) {
	p := firstSize(t, "aws-emr", "c4.large")
	if _, err := p.Format("env"); err != nil {
		t.Errorf("env: %v", err)
	}
	p.Framework = "hadoop"
	if _, err := p.Format("emr"); err != nil {
		t.Errorf("Hadoop on EMR: %v", err)
	}
}
