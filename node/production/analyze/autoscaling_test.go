package analyze

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model/modeltest"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// allocation abbreviates the steps of autoscaling advice. It is empty for any other advice.
func allocation(a *karasuv1.SizingAdvice) string {
	if a.GetAction() != "autoscale" {
		return ""
	}
	return strings.ReplaceAll(steps(a), "dynamicAllocation.", "")
}

func findingOf(all []*karasuv1.AnalysisFinding, kind string) *karasuv1.AnalysisFinding {
	if i := slices.IndexFunc(all, func(f *karasuv1.AnalysisFinding) bool { return f.GetKind() == kind }); i >= 0 {
		return all[i]
	}
	return nil
}

// burst works for five minutes on 16 executors, and then leaves them idle for 50.
func burst(conf string) eventLog {
	return eventLog{executors: 16, conf: conf, tailSeconds: 3000, stages: []loggedStage{
		{tasks: 128, seconds: 120, input: 16, write: 4}, {tasks: 128, seconds: 30, read: 4},
	}}
}

const (
	onKubernetes = "master=k8s://cluster "
	withService  = "shuffle.service.enabled=true "
	celeborn     = "shuffle.manager=org.apache.spark.shuffle.celeborn.SparkShuffleManager "
	upTo16       = "dynamicAllocation.enabled=true dynamicAllocation.maxExecutors=16 dynamicAllocation.minExecutors="
)

func TestAutoscalingUsesTheJobsOwnPolicy(t *testing.T) {
	const enable, track = "enabled=true minExecutors=1 maxExecutors=16", " shuffleTracking.enabled=true"
	version := func(v string, l eventLog) eventLog {
		l.version = v
		return l
	}
	caching := func(rdd string, l eventLog) eventLog {
		l.stages[1].cached, l.stages[1].rdd = true, rdd
		return l
	}
	waitsFirst := func(l eventLog) eventLog {
		l.stages[0].pause, l.tailSeconds = 3000, 100
		return l
	}
	lateReader := version("3.3.2", caching("Delta Table State #0", burst(onKubernetes)))
	lateReader.stages[1].pause = 100
	lookup := burst(withService)
	lookup.stages = append(lookup.stages, loggedStage{tasks: 1, seconds: 1, cached: true})
	hotKeys := eventLog{executors: 16, conf: withService, stages: []loggedStage{{tasks: 1280, seconds: 60}, {tasks: 1000, seconds: 10, slow: 16, slowSeconds: 3000}}}
	for name, c := range map[string]struct {
		log  eventLog
		want string
	}{
		"a long idle timeout":         {burst(withService + upTo16 + "12 dynamicAllocation.executorIdleTimeout=2h"), "minExecutors=1 executorIdleTimeout=60s"},
		"only the timeout is long":    {burst(withService + upTo16 + "1 dynamicAllocation.executorIdleTimeout=1h"), "executorIdleTimeout=60s"},
		"tracking without a timeout":  {burst(onKubernetes + upTo16 + "1"), "shuffleTracking.timeout=60s"},
		"Celeborn":                    {burst(onKubernetes + celeborn + "shuffle.sort.io.plugin.class=org.apache.spark.shuffle.celeborn.CelebornShuffleDataIO"), enable + " shuffleTracking.enabled=false"},
		"Uniffle without its plugin":  {burst(onKubernetes + "shuffle.manager=org.apache.spark.shuffle.RssShuffleManager dynamicAllocation.shuffleTracking.enabled=false"), enable + " shuffle.sort.io.plugin.class=org.apache.spark.shuffle.RssShuffleDataIo"},
		"Celeborn on unpatched Spark": {version("3.3.2", burst(onKubernetes+celeborn)), ""},
		"Dataproc on Kubernetes":      {burst(onKubernetes + "dataproc.engine=default"), enable + track + " shuffleTracking.timeout=60s"},
		"labelled as EMR":             {burst(onKubernetes + "karasu.infrastructure=aws-emr"), enable + track + " shuffleTracking.timeout=60s"},
		"Dataproc Serverless":         {burst("master=dataproc " + upTo16 + "16"), "minExecutors=2"},
		"a cache before Spark 3.5":    {version("3.3.2", waitsFirst(caching("sums", burst(onKubernetes)))), enable + track},
		"a cache from Spark 3.5":      {waitsFirst(caching("sums", burst(onKubernetes))), enable + track + " shuffleTracking.timeout=60s"},
		"a cache on every executor":   {caching("sums", burst(withService)), ""},
		"a cache on one executor":     {lookup, enable},
		"Delta's cache":               {caching("Delta Table State #0", burst(withService)), enable + " cachedExecutorIdleTimeout=60s"},
		"Delta's cache before 3.5":    {lateReader, "enabled=true minExecutors=1 maxExecutors=8" + track + " shuffleTracking.timeout=240s cachedExecutorIdleTimeout=240s"},
		"a slow task on each":         {hotKeys, ""},
	} {
		if a := c.log.analysis(t).GetAdvice(); allocation(a) != c.want {
			t.Errorf("%s: got %s, want %q", name, brief(a), c.want)
		}
	}
}

func TestAutoscalingPromisesWhatTheReplayReleases(t *testing.T) {
	// 16 executors for 300 s and the timeout, then one until 3,300 s.
	want := 1 - (16*360+2940)/(16*3300.0)
	a := burst(withService + upTo16 + "16 executor.instances=16 dynamicAllocation.executorIdleTimeout=2h").analysis(t).GetAdvice()
	if got := a.GetReason().GetFigures()[0]; math.Abs(got-want) > 0.005 || !strings.Contains(allocation(a), "executorIdleTimeout=60s") {
		t.Errorf("want %.3f of the executor time released by a shorter timeout: %v", want, a)
	}
}

func TestAnUnexplainedRunGetsNoAmount(t *testing.T) {
	// By its settings, this job should have released four executors and more after a minute.
	a := burst(withService + upTo16 + "8").analysis(t).GetAdvice()
	doubt := findingOf(a.GetWarnings(), "replay-doubt")
	if a.GetAction() == "autoscale" || len(doubt.GetSettings()) != 1 || doubt.GetSettings()[0].GetValue() != "1" {
		t.Errorf("want a doubt about a lower minimum, and no promise: %v", a)
	}
}

func TestSummariesWithoutTaskTimesGetNoPromise(t *testing.T) {
	j := analyzeRuns(t, nil, busy(then(0, 1, 1500), conf("spark.shuffle.service.enabled", "true")))
	idle, narrow := findingOf(j.GetLimits(), "idle-slots"), findingOf(j.GetLimits(), "few-tasks")
	if j.GetAdvice().GetAction() != "shrink" || !strings.Contains(idle.GetText(), "lacks the task times") || narrow == nil || len(narrow.GetSettings()) > 0 {
		t.Errorf("got %s with %v", brief(j.GetAdvice()), j.GetLimits())
	}
}

func TestKyuubiWaitsForTwoTimeouts(t *testing.T) {
	session := eventLog{name: "kyuubi_USER_SPARK_SQL_analyst", executors: 12, conf: onKubernetes, stages: []loggedStage{
		{tasks: 96, seconds: 150, cached: true}, {tasks: 96, seconds: 150, pause: 14400},
	}}
	a, want := session.analysis(t).GetAdvice(), (14400-3600)/15000.0
	if steps(a) != "Set kyuubi.session.idle.timeout to 30 minutes." || math.Abs(a.GetReason().GetFigures()[0]-want) > 0.001 {
		t.Errorf("want %.2f of the time saved: %v", want, a)
	}
}

func TestAdviceForRecordedJobs(t *testing.T) {
	for job, want := range map[string]string{
		"cached":  "enabled=true minExecutors=1 maxExecutors=2",
		"delta":   "enabled=true minExecutors=1 maxExecutors=2 cachedExecutorIdleTimeout=60s",
		"dynamic": "minExecutors=1 maxExecutors=2 executorIdleTimeout=60s",
		"spread":  "",
	} {
		if a := analyzeFile(t, modeltest.Recorded(t, job+"/before.gz")).GetAdvice(); allocation(a) != want {
			t.Errorf("%s: got %s, want %q", job, brief(a), want)
		}
	}
	if a := analyzeFile(t, modeltest.Recorded(t, "waves/before.gz")).GetAdvice(); a.GetAction() != "keep" {
		t.Errorf("fewer executors need a second wave, and save nothing: %s", brief(a))
	}
}

func TestAutoscalingWaitsForTheJobsOwnRamp(t *testing.T) {
	afterAPause := func(conf string) *karasuv1.SizingAdvice {
		l := burst(withService + conf)
		l.stages[0].pause, l.tailSeconds = 3000, 100
		return l.analysis(t).GetAdvice()
	}
	usual := afterAPause("")
	if usual.GetAction() != "autoscale" {
		t.Fatalf("with the default ramp: %v", usual)
	}
	for _, conf := range []string{
		"dynamicAllocation.schedulerBacklogTimeout=30min",
		"dynamicAllocation.sustainedSchedulerBacklogTimeout=30min",
		onKubernetes + "kubernetes.allocation.batch.size=1 kubernetes.allocation.batch.delay=30min",
	} {
		slow := afterAPause(conf)
		if slow.GetAction() == "autoscale" && slow.GetProposed().GetRuntimeSeconds() < usual.GetProposed().GetRuntimeSeconds()+60 {
			t.Errorf("%s: the same runtime is promised: %v", conf, slow)
		}
	}
}
