package kubernetes

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/karasu-project/karasu/node/training/kubernetes/kubetest"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

// TestCluster plays everything against one API server.
func TestCluster(t *testing.T) {
	c := kubetest.New(t)
	c.Apply("../../../scripts/kubernetes/rbac.yaml")
	for _, part := range []struct {
		name string
		test func(*testing.T, *kubetest.Cluster)
	}{
		{"roles", testRoles},     // first: it begins with nothing but the manifest
		{"dlrover", testDLRover}, // installs the ScalePlan CRD
		{"kubeflow", testKubeflow},
		{"kueue", testKueue},
		{"resize", testResize},
		{"sidecar", testSidecar},
		{"apply", testApply},
		{"kinds", testKinds},
		{"restart", testRestart},
		{"deleted", testDeleted},
		{"autoscaler", testAutoscaler},
		{"pending", testPending},
		{"replace", testReplace},
		{"limit", testObjectLimit},
		{"manifests", testManifests},
		{"minimal", testMinimal}, // last: it looks back
	} {
		t.Run(part.name, func(t *testing.T) { part.test(t, c.In(t, "test-"+part.name)) })
	}
}

// testApply carries decisions out beside other writers, and while the API server is away.
func testApply(t *testing.T, c *kubetest.Cluster) {
	config := c.Account("karasu", "karasu-elastic")
	c.AcceptScalePlans()
	d := newDecider()
	c.Create(named(deployment, "plain"))
	c.Create(named(elasticJob, "dl"))
	log, _ := follow(t, c, config, d, true)
	c.Until("known", func() bool { return d.knows("plain") && d.knows("dl") })
	d.change("plain", 4, 0)
	d.change("dl", 3, 0)
	c.Until("both are scaled", func() bool {
		return replicas(kinds[0], c.Get(deployments, "plain")) == 4 && replicas(kinds[2], c.Get(elasticJobs, "dl")) == 3
	})

	// Another writer: its number stays, and the advice says so. The next decision starts from it.
	c.Patch(deployments, "plain", `spec: {replicas: 7}`)
	d.change("plain", 5, 0)
	c.Until("it stands back", func() bool {
		return strings.Contains(adviceTo(kinds[0], c.Get(deployments, "plain")).Standing, "another client set 7")
	})
	if n := replicas(kinds[0], c.Get(deployments, "plain")); n != 7 {
		t.Errorf("%d workers, want the other writer's 7", n)
	}
	d.change("plain", 5, 0) // for another reason, such as another length of the job
	c.Until("a decision on the same number is told", func() bool { return adviceTo(kinds[0], c.Get(deployments, "plain")).Number == 4 })
	if n := replicas(kinds[0], c.Get(deployments, "plain")); n != 7 {
		t.Errorf("%d workers by a decision that changes no number, want the other writer's 7", n)
	}
	d.change("plain", 8, 0)
	c.Until("the next decision is carried out", func() bool { return replicas(kinds[0], c.Get(deployments, "plain")) == 8 })
	// Who pauses it is not fought, and nothing is lost.
	c.Patch(deployments, "plain", `spec: {replicas: 0}`)
	d.change("plain", 6, 0)
	c.Until("it waits", func() bool {
		a := adviceTo(kinds[0], c.Get(deployments, "plain"))
		return a.Outcome == Held && strings.Contains(a.Standing, "paused")
	})
	c.Patch(deployments, "plain", `spec: {replicas: 8}`)
	c.Until("it goes on", func() bool { return replicas(kinds[0], c.Get(deployments, "plain")) == 6 })
	// Out of bounds, whoever decides it.
	d.change("dl", 9, 0)
	c.Until("bounds hold", func() bool {
		return strings.Contains(adviceTo(kinds[2], c.Get(elasticJobs, "dl")).Standing, "not between 1 and 8")
	})
	// Bounds that are edited while it runs are the decider's, too.
	c.Patch(deployments, "plain", `metadata: {annotations: {`+strings.Replace(described, `"max_workers":8`, `"max_workers":12`, 1)+`}}`)
	c.Until("new bounds are told", func() bool { j, _ := d.of("plain"); return j.Bounds.MaxWorkers == 12 })
	d.change("plain", 12, 0)
	c.Until("it grows beyond the old ones", func() bool { return replicas(kinds[0], c.Get(deployments, "plain")) == 12 })

	// Troubles of pods, while the API server is away for a moment.
	c.Create(named(pod, "plain"))
	c.Status(podResource, "plain-0", `status: {phase: Running, containerStatuses: [{name: train, image: none, imageID: none, ready: true, restartCount: 1,
      lastState: {terminated: {exitCode: 137, reason: OOMKilled, finishedAt: "2026-03-01T12:00:00Z"}}}]}`)
	c.Until("OOM is told", func() bool { return d.count(elastic.OutOfMemory, "plain-0") == 1 })
	d.change("plain", 5, 2<<30)
	c.Until("the pod is resized in place", func() bool { return memoryOf(c.Get(podResource, "plain-0")) == 2<<30 })
	c.Create(strings.ReplaceAll(named(pod, "plain"), "plain-0", "plain-1"))
	c.StopServer()
	c.Until("it is said", func() bool { return log.has("watch deployments.apps") || log.has("list deployments.apps") })
	c.StartServer()
	c.Status(podResource, "plain-1", `status: {phase: Failed, reason: Evicted, conditions: [{type: DisruptionTarget, status: "True", lastTransitionTime: "2026-03-01T12:30:00Z"}]}`)
	c.Until("the eviction is told", func() bool { return d.count(elastic.Evicted, "plain-1") == 1 })
	if n := d.count(elastic.OutOfMemory, "plain-0"); n != 1 {
		t.Errorf("OOM told %d times, want once", n)
	}

	testConflict(t, c)
	c.Delete(elasticJobs, "dl")
	c.Until("a job that is gone has ended", func() bool { return !d.knows("dl") })
}

// memoryOf is the memory in bytes that a pod's first container may use.
func memoryOf(pod *unstructured.Unstructured) float64 {
	if pod == nil {
		return 0
	}
	containers, _, _ := unstructured.NestedSlice(pod.Object, "spec", "containers")
	return containerResources(containers[0]).Memory
}

// testConflict scales an ElasticJob of 3 workers while somebody else writes to it between
// the controller's read and its first write.
func testConflict(t *testing.T, c *kubetest.Cluster) {
	writes := 0
	config := c.Account("karasu", "karasu-elastic")
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTripper(func(r *http.Request) (*http.Response, error) {
			if r.Method == http.MethodPatch {
				if writes++; writes == 1 {
					c.Patch(elasticJobs, "dl", `metadata: {labels: {other: writer}}`)
				}
			}
			return next.RoundTrip(r)
		})
	})
	k, err := New(Options{Config: config, Namespace: c.Namespace})
	if err != nil {
		t.Fatal(err)
	}
	w, err := newWorkload("", kinds[2], c.Get(elasticJobs, "dl"))
	if err != nil {
		t.Fatal(err)
	}
	n, standing, err := k.scale(context.Background(), w, elastic.Worker, 3, 4)
	o := c.Get(elasticJobs, "dl")
	if err != nil || standing != "" || n != 4 || writes != 2 || replicas(kinds[2], o) != 4 || o.GetLabels()["other"] != "writer" {
		t.Errorf("after a conflict: %v %q, %d writes, want 2; %d workers, want 4; labels %v", err, standing, writes, replicas(kinds[2], o), o.GetLabels())
	}
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }
