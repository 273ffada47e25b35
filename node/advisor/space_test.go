package advisor_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// candidatesOf starts a search, and returns the configurations that its settings list.
func (f fixture) candidatesOf(t *testing.T, s *karasuv1.SearchSettings) (out []model.Configuration) {
	t.Helper()
	stored := succeeded(f.Start(t.Context(), s)).GetSettings()
	if err := f.Delete(t.Context(), s.GetWorkload().GetJob()); err != nil {
		t.Fatal(err)
	}
	for _, c := range stored.GetConfigurations() {
		out = append(out, model.Configuration{MachineType: c.GetMachineType(), ScaleOut: int(c.GetScaleOut())})
	}
	for _, name := range stored.GetMachineTypes() {
		for _, n := range stored.GetScaleOuts() {
			out = append(out, model.Configuration{MachineType: name, ScaleOut: int(n)})
		}
	}
	return out
}

func TestCandidatesAreWhatThePlatformOffers(t *testing.T) {
	c := newCommunity()
	for i, machineType := range []string{"exec-4c-1g", "exec-3c-12g", "exec-8c-32g", "exec-1c-0.5g", "m5.xlarge"} {
		c.publish(machineType, c.measure(i, 0, 1, machineType, 2, 4, 8))
	}
	f := c.open(t)
	defaults := []string{"exec-4c-16g", "exec-4c-32g", "exec-4c-8g"}
	all := slices.Concat(defaults, []string{"exec-3c-12g", "exec-4c-1g", "exec-8c-32g"})
	for infrastructure, want := range map[string][]string{
		"kubernetes": all, "on-premises": all, "aws-emr-eks": all,
		"aws-emr-serverless":      {"exec-4c-16g", "exec-4c-30g", "exec-4c-8g", "exec-8c-32g"},
		"gcp-dataproc-serverless": {"exec-4c-16g", "exec-4c-29g", "exec-4c-8g", "exec-8c-32g"},
		"aws-glue":                nil, "databricks": nil, // nothing joins the defaults, so they are not stored
	} {
		s := newJob("kmeans", 80e9, 0)
		s.Workload.Infrastructure = infrastructure
		var got []string
		for _, c := range f.candidatesOf(t, s) {
			got = append(got, c.MachineType)
			if shape, _ := model.ParseExecutorShape(c.MachineType); !sizing.OffersExecutors(infrastructure, shape) {
				t.Errorf("%s does not offer %s", infrastructure, c)
			}
		}
		slices.Sort(got)
		if got, want = slices.Compact(got), slices.Sorted(slices.Values(want)); !slices.Equal(got, want) {
			t.Errorf("%s: shapes %v, want %v", infrastructure, got, want)
		}
		if first := nameOf(firstOf(f.recommend(t, s))); !strings.Contains(first, "xexec-") {
			t.Errorf("%s: the first answer is %s", infrastructure, first)
		}
	}
	for _, c := range f.candidatesOf(t, newJob("kmeans", 80e9, 0)) {
		if _, isShape := model.ParseExecutorShape(c.MachineType); isShape {
			t.Fatalf("aws-ec2 offers %s", c)
		}
	}
}

func TestAPrivateClusterCoversThePeersRange(t *testing.T) {
	file := filepath.Join(t.TempDir(), "machines.csv")
	if err := os.WriteFile(file, []byte("cloud,machine_type,vcpus,memory_gib,usd_per_hour\nlab,standard,64,256,\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c := newCommunity()
	c.publish("north", c.measure(1, 0, 1, "c5.9xlarge", 1, 16, 256, 2048)) // 36 vCPUs each
	f := newFixture(t, func(o *advisor.Options) {
		o.Commons, o.Catalog = c.records, succeeded(catalog.Load(catalog.Builtin(), file))
	})
	for _, listed := range [][]string{nil, {"standard"}} {
		s := newJob("kmeans", 0, 0)
		s.Workload.Infrastructure, s.MachineTypes = "lab", listed
		var nodes []int
		for _, c := range f.candidatesOf(t, s) {
			if nodes = append(nodes, c.ScaleOut); c.MachineType != "standard" {
				t.Errorf("the cluster has no %s", c.MachineType)
			}
		}
		if len(nodes) == 0 || slices.Min(nodes) != 1 || slices.Max(nodes) != 1536 {
			t.Errorf("with machine types %v, the nodes are %v, want 1 to 1536", listed, nodes)
		}
		s.Solo = true
		if alone := f.candidatesOf(t, s); len(alone) > 0 {
			t.Errorf("a search alone has the candidates %v, want the defaults", alone)
		}
	}
	for _, c := range f.candidatesOf(t, newJob("kmeans", 0, 0)) {
		if c.ScaleOut > 32 {
			t.Fatalf("a cloud offers %s", c)
		}
	}
}

func TestASearchAloneTakesNoMachineTypesFromOwnOtherJobs(t *testing.T) {
	f := newFixture(t)
	other := (&table{job: "other"}).ok("2xm5.xlarge", 900).ok("4xm5.xlarge", 500)
	if _, _, err := f.runs.AddRuns(t.Context(), other.runs); err != nil {
		t.Fatal(err)
	}
	isOthers := func(c model.Configuration) bool { return c.MachineType == "m5.xlarge" }
	for _, solo := range []bool{false, true} {
		s := newJob("kmeans", 80e9, 0)
		s.Solo = solo
		if got := slices.ContainsFunc(f.candidatesOf(t, s), isOthers); got == solo {
			t.Errorf("solo %t: the other job's machine type is a candidate: %t", solo, got)
		}
	}
}
