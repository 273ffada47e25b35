package sparkcluster_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/store/ingest/spark"
	"github.com/karasu-project/karasu/store/internal/sparkcluster"
)

// Release 0.1.0 stored a log's properties, but not whether its allocation was dynamic.
func TestALogOfTheFirstReleaseKeepsItsExecutors(t *testing.T) {
	for _, name := range []string{"v3.2.1-dynamic-allocation.zstd", "v1.6.1-dynamic-allocation", "platform-emr", "platform-databricks-aws"} {
		for log, err := range spark.FindPath(t.Context(), modeltest.Data(t, "spark-events/"+name)) {
			if err != nil {
				t.Fatal(err)
			}
			e, err := log.Read(t.Context(), spark.Options{})
			if err != nil {
				t.Fatal(err)
			}
			peak, executors := e.Cluster.MaxExecutors, slices.Clone(e.Executors)
			e.Cluster.DynamicAllocation = false
			sparkcluster.Correct(e)
			endsAlike := func(a, b model.Executor) bool { return a.RemovedSeconds == b.RemovedSeconds }
			if e.Cluster.MaxExecutors != peak || !slices.EqualFunc(e.Executors, executors, endsAlike) {
				t.Errorf("the executors of %s have changed; it has %d at once, and had %d", name, e.Cluster.MaxExecutors, peak)
			}
		}
	}
}

func execution() model.Execution {
	return model.Execution{Framework: "spark", Properties: map[string]string{}, Cluster: model.Cluster{Manager: "yarn"}}
}

func corrected(e model.Execution) model.Execution {
	e.Executors = slices.Clone(e.Executors)
	sparkcluster.Correct(&e)
	return e
}

func TestAStoredDataprocBatchBecomesServerless(t *testing.T) {
	e := execution()
	e.Cluster.Platform, e.Properties["spark.master"] = "dataproc", "spark://gdpic-srvls-batch-0000-m:7077"
	if got := corrected(e).Cluster.Platform; got != "dataproc-serverless" {
		t.Errorf("the platform is %s", got)
	}
}

// Earlier releases stored the peak with both the replaced executors and their replacements.
func TestAStoredFixedSizeNeverExceedsItsRequest(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		e, request := execution(), 1+random.IntN(6)
		e.Properties["spark.executor.instances"], e.Executors = fmt.Sprint(request), nil
		for range request {
			x := model.Executor{Host: fmt.Sprint(len(e.Executors)), Cores: 4, RemovedSeconds: 100}
			for range random.IntN(3) {
				arrival := x.AddedSeconds + float64(10+random.IntN(20))
				x.Removed, x.RemovedSeconds = true, arrival+float64(random.IntN(9))
				e.Executors = append(e.Executors, x)
				x = model.Executor{Host: fmt.Sprint(len(e.Executors)), Cores: 4, AddedSeconds: arrival, RemovedSeconds: 100}
			}
			e.Executors = append(e.Executors, x)
		}
		e.Cluster.MaxExecutors, e.Cluster.Hosts = request+1, request+1
		got := corrected(e)
		if got.Cluster.MaxExecutors != request || got.Cluster.Hosts != request || !cmp.Equal(got, corrected(got)) {
			t.Fatalf("%d executors on %d hosts, want %d: %+v", got.Cluster.MaxExecutors, got.Cluster.Hosts, request, e.Executors)
		}
		e.Executors = append(e.Executors, model.Executor{Host: "requested in code", Cores: 4, AddedSeconds: 90, RemovedSeconds: 100})
		if got := corrected(e).Cluster.MaxExecutors; got != request+1 {
			t.Fatalf("%d executors, want %d with one that replaces none", got, request+1)
		}
	}
}
