package analyze

import (
	"math"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const usageTags = "spark.databricks.clusterUsageTags."

func onDatabricks(driver string) edit {
	return func(e *model.Execution) {
		e.Cluster.Platform, e.Cluster.MachineType, e.Cluster.DriverMachineType = "databricks-aws", "m5.xlarge", driver
	}
}

func TestLoggedFactsArePriced(t *testing.T) {
	// Per hour: an executor, a default driver, and an m5.xlarge with its DBUs.
	const executor, driver, node, dbus = 4*0.033 + 20*0.00375, 0.033 + 1.5*0.00375, 0.192, 0.685
	jobs, photon := onDatabricks(""), conf(usageTags+"runtimeEngine", "PHOTON")
	allPurpose := func(e *model.Execution) { e.Tags = map[string]string{model.TagCompute: "all-purpose"} }
	spot := func(e *model.Execution) { e.Cluster.Spot = true }
	on := func(platform string) edit { return func(e *model.Execution) { e.Cluster.Platform = platform } }
	bigDriver := func(e *model.Execution) {
		e.Properties["spark.driver.cores"], e.Properties["spark.driver.memory"] = "8", "40G"
	}
	for _, c := range []struct {
		basis  string
		hourly float64
		edits  []edit
	}{
		{"one exec-1c-1.5g driver (assumed)", 4*executor + driver, nil},
		{"the logged driver (8c/44g)", 4*executor + 8*0.033 + 44*0.00375, []edit{bigDriver}},
		{"the logged driver (8c/44g)", 1.25 * (4*executor + 8*0.033 + 44*0.00375), []edit{on("emr"), bigDriver}},
		{"one m5.xlarge driver (assumed)", 1.25 * (4*executor + node), []edit{on("emr"), conf("spark.driver.memory", "8g")}},
		{"the logged driver (4c/9g)", 20*0.052624 + 89*0.0057785, []edit{on("emr-serverless"), conf("spark.driver.memory", "8192")}},
		{"a driver of the same size", 5 * 0.44, []edit{on("glue"), bigDriver}},
		{"$0.077 per vCPU-hour", 5 * 0.308, []edit{on("glue"), conf("spark.glue.GLUE_VERSION", "6.0")}},
		{"a request of 0.5 vCPUs", 4*(executor-3.5*0.033) + driver, []edit{manager("kubernetes"), conf("spark.kubernetes.executor.request.cores", "500m")}},
		{"the logged driver (0.25c/1.5g)", 4*executor + driver - 0.75*0.033, []edit{manager("kubernetes"), conf("spark.kubernetes.driver.request.cores", "0.25")}},
		{"the logged r5.8xlarge driver", 4*(node+0.15*dbus) + 2.016 + 0.15*7.2, []edit{onDatabricks("r5.8xlarge")}},
		{"in place of the unpriced z9.huge", 5 * (node + 0.15*dbus), []edit{onDatabricks("z9.huge")}},
		{"2.9 times the DBUs for Photon (assumed)", 5 * (node + 2.9*0.15*dbus), []edit{jobs, photon}},
		{"all-purpose fee of $0.55 per DBU (assumed)", 5 * (node + 0.55*dbus), []edit{jobs, allPurpose}},
		{"2 times the DBUs for Photon", 5 * (node + 2*0.55*dbus), []edit{jobs, allPurpose, photon}},
		{"spot discount of 60% on workers (assumed)", (1+4*0.4)*node + 5*0.15*dbus, []edit{jobs, spot}},
		{"spot discount of 30%", (3+2*0.4)*node + 5*0.15*dbus, []edit{jobs, spot, conf(usageTags+"clusterFirstOnDemand", "3")}},
		{"75% of the largest", 3*executor + driver, []edit{func(e *model.Execution) {
			e.Executors[0].Cores, e.Executors[1].Cores, e.Cluster.CoreSeconds = 2, 2, 0.75*e.Cluster.CoreSeconds
		}}},
	} {
		j := analyzeRuns(t, nil, oversized(c.edits...).on(4))
		if want := c.hourly * 100 / 3600; math.Abs(j.GetCostUsd()/want-1) > 1e-6 || j.GetHistory()[0].GetCostUsd() != j.GetCostUsd() || !strings.Contains(j.GetCostBasis(), c.basis) {
			t.Errorf("%s: got $%g, want $%g. %s", c.basis, j.GetCostUsd(), want, j.GetCostBasis())
		}
	}
}

func TestALargeDriverMakesShrinkingDearer(t *testing.T) {
	for driver, want := range map[string]string{"m5.xlarge": report.ActionShrink, "r5.8xlarge": report.ActionKeep} {
		j := analyzeRuns(t, nil, synthetic{executors: 4, tasks: 32, driverSeconds: 500, edits: []edit{onDatabricks(driver)}})
		if got := j.GetAdvice().GetAction(); got != want {
			t.Errorf("%s: got %s, want %s", driver, got, want)
		}
	}
}

func TestRealDatabricksLogsArePricedAsStated(t *testing.T) {
	for file, wants := range map[string][]string{
		"spark-events/databricks-shell.zstd":             {"logged Standard_DS3_v2 driver", "all-purpose fee of $0.55"},
		"second/spark-events/databricks-photon-q88.zstd": {"logged m6gd.xlarge driver", "all-purpose", "2 times the DBUs for Photon", "spot discount"},
	} {
		s, _, err := ReadLogs(t.Context(), []string{modeltest.Data(t, file)}, LogOptions{})
		must(t, err)
		j := fleet(t, s, &karasuv1.AnalyzeFleetRequest{}).GetJobs()[0]
		for _, want := range wants {
			if !strings.Contains(j.GetCostBasis(), want) {
				t.Errorf("%s lacks %q: %s", file, want, j.GetCostBasis())
			}
		}
	}
}
