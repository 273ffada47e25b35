package spark

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
)

const (
	succeeded = `,"errorMessage":""`
	shutDown  = "Job 1 cancelled because SparkContext was shut down"
)

func (s *synth) jobFailed(id int, message string) *synth {
	return s.event(`{"Event":"SparkListenerJobEnd","Job ID":%d,"Job Result":{"Result":"JobFailed","Exception":{"Message":%q}}}`, id, message)
}

func (s *synth) settings(tb testing.TB, properties map[string]string) *synth {
	tb.Helper()
	text, err := json.Marshal(properties)
	if err != nil {
		tb.Fatal(err)
	}
	return s.event(`{"Event":"SparkListenerEnvironmentUpdate","Spark Properties":%s}`, text)
}

// Each log has a query whose first job succeeded and whose second is running.
func TestOutcomeOfQueries(t *testing.T) {
	for name, c := range map[string]struct {
		rest func(*synth)
		want model.Outcome
	}{
		"job left over":             {func(s *synth) { s.queryEnd(3, 20, succeeded).end(30).jobFailed(1, shutDown) }, model.OK},
		"job left over before 3.4":  {func(s *synth) { s.queryEnd(3, 20, "").end(30).jobFailed(1, shutDown) }, model.OK},
		"job never ends":            {func(s *synth) { s.queryEnd(3, 20, succeeded).end(30) }, model.OK},
		"job cancelled":             {func(s *synth) { s.jobFailed(1, "Job 1 cancelled").queryEnd(3, 20, succeeded).end(30) }, model.OK},
		"job fails before 3.4":      {func(s *synth) { s.jobFailed(1, "Job aborted").queryEnd(3, 20, "").end(30) }, model.Failed},
		"failure is logged late":    {func(s *synth) { s.queryEnd(3, 20, "").jobFailed(1, "Job aborted").end(30) }, model.Failed},
		"shutdown aborts the query": {func(s *synth) { s.end(30).queryEnd(3, 31, "").jobFailed(1, shutDown) }, model.Failed},
		"query fails":               {func(s *synth) { s.queryEnd(3, 20, `,"errorMessage":"x"`).end(30) }, model.Failed},
		"query never ends":          {func(s *synth) { s.jobEnd(1, 20, "JobSucceeded").end(30) }, model.Failed},
		"an earlier end is lost":    {func(s *synth) { s.jobEnd(1, 20, "JobSucceeded").query(4, 0).queryEnd(4, 25, succeeded).end(30) }, model.OK},
		"no end outside Databricks": {func(s *synth) { s.jobEnd(1, 20, "JobSucceeded").queryEnd(3, 25, succeeded) }, 0},
	} {
		var s synth
		c.rest(s.head().query(3, 0).job(0).job(1).jobEnd(0, 10, "JobSucceeded"))
		if got := parse(t, s.Bytes()).Outcome; got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestDatabricksWithoutEnd(t *testing.T) {
	var s synth
	s.head().settings(t, map[string]string{
		usageTags + "clusterName": "job-42-run-5", usageTags + "clusterNodeType": "m5.xlarge",
		usageTags + "clusterAvailability": "SPOT_WITH_FALLBACK", usageTags + "clusterScalingType": "autoscaling",
		usageTags + "clusterAllTags": `[{"key":"RunName","value":"churn"},{"key":"ApiToken","value":"hush"}]`,
	}).query(3, 0).job(0).jobEnd(0, 97_000, "JobSucceeded")
	if parse(t, s.Bytes()).Finished() {
		t.Error("finished while a query is open")
	}
	e := parse(t, s.queryEnd(3, 260_000, succeeded).Bytes())
	if e.Outcome != model.OK || !e.EndEstimated || e.RuntimeSeconds() != 260 {
		t.Errorf("got %v after %g s", e.Outcome, e.RuntimeSeconds())
	}
	if e.Tags[model.TagJob] != "churn" || e.Tags[model.TagJobID] != "42" || e.Tags[model.TagCompute] != "jobs" || e.Tags["ApiToken"] != "" {
		t.Errorf("tags %v", e.Tags)
	}
	if c := e.Cluster; c.Platform != "databricks-aws" || !c.Spot || !c.DynamicAllocation {
		t.Errorf("cluster %+v", c)
	}
	if parse(t, append(s.Bytes(), `{"Event":"SparkListenerJobSt`...)).Finished() {
		t.Error("a truncated log is finished")
	}
}

func TestDeltaLakeIsNotDatabricks(t *testing.T) {
	var s synth
	s.head().settings(t, map[string]string{"spark.databricks.delta.optimizeWrite.enabled": "true", "spark.emr.clusterId": "j-1"})
	if got := parse(t, s.Bytes()).Cluster.Platform; got != "emr" {
		t.Errorf("platform %q", got)
	}
}

func TestCompactedLog(t *testing.T) {
	e, err := readStream(t.Context(), bytes.NewReader(small()), "events_3_app.compact", Options{})
	if err != nil {
		t.Fatal(err)
	}
	if !e.Quality.Compacted || e.Graph != nil || e.InputBytes != 0 || e.Cluster.ScaleOut() != 0 || e.QuerySignature != "" || e.RuntimeSeconds() != 4 {
		t.Errorf("got %+v", e)
	}
}

func TestOutOfMemoryKinds(t *testing.T) {
	for reason, want := range map[string]model.OOMCounts{
		"java.lang.OutOfMemoryError: Java heap space":                              {Heap: 1},
		"Command exited with code 52":                                              {Heap: 1},
		"java.lang.OutOfMemoryError: Direct buffer memory":                         {Container: 1},
		"Container killed by YARN for exceeding physical memory limits.":           {Container: 1},
		"The executor with id 1 exited with exit code 137(SIGKILL, possible OOM).": {Container: 1},
		"Traceback (most recent call last): MemoryError":                           {Python: 1},
		"Executor decommission: exit code 137":                                     {},
		"Exit status: 134. Aborted java -XX:OnOutOfMemoryError='kill %p'":          {},
		"torch.OutOfMemoryError: CUDA out of memory":                               {GPU: 1},
		"org.apache.spark.memory.SparkOutOfMemoryError":                            {Heap: 1},
		"Command exited with code 520":                                             {},
	} {
		var s synth
		s.head()
		for range 2 { // both tasks of one executor report its loss
			s.event(`{"Event":"SparkListenerTaskEnd","Task End Reason":{"Reason":"ExecutorLostFailure","Loss Reason":%q},"Task Info":{"Executor ID":"1"}}`, reason)
		}
		if got := parse(t, s.Bytes()).OOM; got != want {
			t.Errorf("%s: got %+v, want %+v", reason, got, want)
		}
	}
}

func TestLimitsOnAdviceAreRead(t *testing.T) {
	var s synth
	s.event(`{"Event":"SparkListenerEnvironmentUpdate","Spark Properties":{"spark.memory.offHeap.enabled":"true","spark.memory.offHeap.size":"1g",` +
		`"spark.executor.extraJavaOptions":"-Xms1g -Dpassword=x -Xms2048M"}}`)
	s.head()
	s.event(`{"Event":"SparkListenerStageSubmitted","Stage Info":{"Stage ID":0,"Number of Tasks":6,"RDD Info":[{"Barrier":true,"Number of Partitions":6}]}}`)
	s.event(`{"Event":"SparkListenerTaskEnd","Task End Reason":{"Reason":"ExecutorLostFailure","Loss Reason":"SparkOutOfMemoryError"},"Task Info":{"Executor ID":"1"}}`)
	e := parse(t, s.Bytes())
	if e.BarrierTasks != 6 || e.InitialHeapBytes != 2<<30 || e.OOM != (model.OOMCounts{OffHeap: 1}) || e.Properties["spark.executor.extraJavaOptions"] != "" {
		t.Errorf("got %+v", e)
	}
}

func TestOnlySpotCapacityIsSpot(t *testing.T) {
	const all, executor = "spark.kubernetes.node.selector.", "spark.kubernetes.executor.node.selector."
	spot := func(settings map[string]string) bool {
		var s synth
		return parse(t, s.head().settings(t, settings).Bytes()).Cluster.Spot
	}
	for selector, want := range map[string]bool{
		"karpenter.sh/capacity-type=spot": true, "eks.amazonaws.com/capacityType=SPOT": true, "cloud.google.com/gke-spot=true": true,
		"cloud.google.com/gke-preemptible=true": true, "lifecycle=Ec2Spot": true, "pool=spark-spot-2": true, "agentpool=spotpool1": true,
		"pool=non-spot": false, "pool=nonspot": false, "pool=NoSpot": false, "pool=not_preemptible": false, "non-spot=true": false,
		"team=hotspot": false, "team=spotify": false, "spot=False": false, "spot=no": false, "spot=0": false,
		"spotinst.io/node-lifecycle=od": false, "spot.io/managed=true": false, "spot-policy=on-demand": false, "pool=spot-or-ondemand": false,
	} {
		key, value, _ := strings.Cut(selector, "=")
		if got := spot(map[string]string{executor + key: value}); got != want {
			t.Errorf("%s: spot is %v", selector, got)
		}
	}
	if spot(map[string]string{all + "capacity": "spot", executor + "capacity": "on-demand"}) || !spot(map[string]string{all + "capacity": "spot"}) {
		t.Error("the selector of all pods must apply unless the executors' own overrides it")
	}
}

func TestExecutorLabelsAreTags(t *testing.T) {
	const driver, executor = "spark.kubernetes.driver.label.", "spark.kubernetes.executor.label."
	var s synth
	s.head().settings(t, map[string]string{driver + "team": "growth", executor + "team": "other", executor + "cost-centre": "7", executor + "job": "x"})
	if tags := parse(t, s.Bytes()).Tags; tags["team"] != "growth" || tags["cost-centre"] != "7" || tags[model.TagJob] != "" {
		t.Errorf("tags %v", tags)
	}
}

func TestASessionIsJudgedByItsExitCode(t *testing.T) {
	lastSteps := map[string]func(*synth){
		"query fails":      func(s *synth) { s.jobFailed(0, "Job aborted").queryEnd(3, 20, `,"errorMessage":"x"`) },
		"query never ends": func(*synth) {},
	}
	for name, last := range lastSteps {
		for exitCode, want := range []model.Outcome{model.OK, model.Failed} {
			var s synth
			s.event(`{"Event":"SparkListenerApplicationStart","App Name":"Spark Connect server","App ID":"app-1","Timestamp":%d}`, synthStart)
			last(s.query(3, 0).job(0))
			s.event(`{"Event":"SparkListenerApplicationEnd","Timestamp":%d,"ExitCode":%d}`, synthStart+30, exitCode)
			if got := parse(t, s.Bytes()).Outcome; got != want {
				t.Errorf("%s, exit code %d: got %v, want %v", name, exitCode, got, want)
			}
		}
	}
}
