package kubernetes

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/karasu-project/karasu/node/training/kubernetes/kubetest"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

// testKueue: Kueue would suspend a job whose replicas no longer match its admission.
func testKueue(t *testing.T, c *kubetest.Cluster) {
	torch, d := kinds[3], newDecider()
	follow(t, c, c.Account("karasu", "karasu-elastic"), d, true)
	c.Create(pyTorchJob("admitted", "elasticPolicy: {minReplicas: 2, maxReplicas: 6},"))
	expect(t, c, torch, "admitted", Applied, "", 3)
	c.Patch(torch.resource, "admitted", `metadata: {labels: {kueue.x-k8s.io/queue-name: research}}`)
	d.change("admitted", 4, 0)
	expect(t, c, torch, "admitted", Held, "Kueue", 3)
}

// testSidecar: a proxy that was injected before the trainer neither gets its memory nor asks for any.
func testSidecar(t *testing.T, c *kubetest.Cluster) {
	d := newDecider()
	c.Create(named(deployment, "meshed"))
	c.Create(strings.Replace(named(pod, "meshed"), "containers: [", "containers: [{name: istio-proxy, image: none, resources: {limits: {memory: 256Mi}}}, ", 1))
	c.Status(podResource, "meshed-0", strings.Replace(outOfMemory("10"), "containerStatuses: [", `containerStatuses: [{name: istio-proxy, resources: {limits: {memory: 256Mi}},
  lastState: {terminated: {exitCode: 137, reason: OOMKilled, finishedAt: "2026-03-01T12:00:00Z"}}}, `, 1))
	follow(t, c, c.Account("karasu", "karasu-elastic"), d, true)
	c.Until("the pod is seen", func() bool { return d.count(elastic.OutOfMemory, "meshed-0") > 0 })
	if told := d.told(elastic.OutOfMemory, "meshed-0"); len(told) != 1 || told[0].Memory != 1<<30 {
		t.Errorf("the decider was told %+v, want only the trainer's 1 GiB", told)
	}
	d.change("meshed", 2, 2<<30)
	expect(t, c, kinds[0], "meshed", Held, awaitingKubelet, 2)
	containers, _, _ := unstructured.NestedSlice(c.Get(podResource, "meshed-0").Object, "spec", "containers")
	if proxy, trainer := containerResources(containers[0]).Memory, containerResources(containers[1]).Memory; proxy != 256<<20 || trainer != 2<<30 {
		t.Errorf("the proxy has %g bytes and the trainer %g", proxy, trainer)
	}
}

func TestAnExpiredListBeginsAgain(t *testing.T) {
	item := func(name string) string {
		return `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"` + name + `","uid":"` + name + `"}}`
	}
	var hasExpired atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		body := `{"apiVersion":"v1","kind":"PodList","metadata":{"resourceVersion":"1"},"items":[` + item("b") + `]}`
		switch query := r.URL.Query(); {
		case query.Has("watch"):
			<-r.Context().Done()
			return
		case !query.Has("continue"):
			body = `{"apiVersion":"v1","kind":"PodList","metadata":{"resourceVersion":"1","continue":"next"},"items":[` + item("a") + `]}`
		case !hasExpired.Swap(true):
			w.WriteHeader(http.StatusGone)
			body = `{"apiVersion":"v1","kind":"Status","status":"Failure","reason":"Expired","code":410}`
		}
		_, _ = w.Write([]byte(body))
	}))
	t.Cleanup(server.Close)
	client, err := dynamic.NewForConfig(&rest.Config{Host: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	changed := make(chan struct{}, 1)
	m := &mirror{client: client.Resource(podResource), resource: podResource, retry: time.Millisecond, limit: 10, changed: changed, say: func(error) {}}
	var running sync.WaitGroup
	running.Go(func() { m.run(t.Context()) })
	t.Cleanup(running.Wait)
	select {
	case <-changed:
	case <-time.After(time.Minute):
		t.Fatal("no list has completed")
	}
	if all, _ := m.all(); len(all) != 2 {
		t.Errorf("the first complete list has %d of 2 objects", len(all))
	}
}
