package kubernetes

import (
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/karasu-project/karasu/node/training/kubernetes/kubetest"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

var listAll = metav1.ListOptions{}

// testRestart: a controller that starts again does nothing twice and undoes nobody's work, as
// what it needs to know is on the objects.
func testRestart(t *testing.T, c *kubetest.Cluster) {
	config := c.Account("karasu", "karasu-elastic")
	c.Create(named(deployment, "plain"))
	c.AcceptScalePlans()
	c.Create(named(elasticJob, "dl"))
	c.Create(named(pod, "plain"))
	c.Status(podResource, "plain-0", `status: {phase: Running}`)
	d := newDecider()
	_, stop := follow(t, c, config, d, true)
	c.Until("known", func() bool { return d.knows("plain") && d.knows("dl") })
	d.change("plain", 4, 2<<30)
	d.change("dl", 3, 0)
	c.Until("carried out", func() bool {
		a, b := adviceTo(kinds[0], c.Get(deployments, "plain")), adviceTo(kinds[2], c.Get(elasticJobs, "dl"))
		return a.Number == 2 && a.Outcome == Applied && a.Workers == 4 && b.Number == 2 && b.Outcome == Applied && memoryOf(c.Get(podResource, "plain-0")) == 2<<30
	})
	stop()

	// While it is away somebody undoes it all, and two decisions are made for one job.
	c.Patch(deployments, "plain", `spec: {replicas: 2}`)
	c.Patch(podResource, "plain-0", `spec: {containers: [{name: train, image: none, resources: {requests: {cpu: "2", memory: 1Gi}, limits: {memory: 1Gi}}}]}`, "resize")
	d.change("dl", 4, 0)
	d.change("dl", 6, 0)
	before := c.Get(deployments, "plain").GetResourceVersion()
	log, stop := follow(t, c, config, d, true)
	c.Until("both decisions are made up for", func() bool { return adviceTo(kinds[2], c.Get(elasticJobs, "dl")).Workers == 6 })
	c.Create(named(deployment, "later")) // seen in a look after one at the first
	c.Until("it has looked", func() bool { return adviceTo(kinds[0], c.Get(deployments, "later")).Outcome == Applied })
	if o := c.Get(deployments, "plain"); replicas(kinds[0], o) != 2 || o.GetResourceVersion() != before {
		t.Errorf("after a restart %d workers, want the other writer's 2; version %s, want %s", replicas(kinds[0], o), o.GetResourceVersion(), before)
	}
	if m := memoryOf(c.Get(podResource, "plain-0")); m != 1<<30 {
		t.Errorf("after a restart the pod has %g bytes, want the other writer's 1 GiB", m)
	}
	if log.has("requested a resize") {
		t.Error("a pod was resized again")
	}
	d.change("plain", 3, 0)
	c.Until("it is told that somebody else was there", func() bool {
		return strings.Contains(adviceTo(kinds[0], c.Get(deployments, "plain")).Standing, "another client set 2")
	})
	stop()

	// A decider without memory counts from 1 again, later. It keeps what runs.
	d = newDecider()
	_, _ = follow(t, c, config, d, true)
	c.Until("known again", func() bool { return d.knows("dl") })
	if j, _ := d.of("dl"); j.Current.Workers.Replicas != 6 {
		t.Errorf("it was told of %d workers, want 6", j.Current.Workers.Replicas)
	}
	for range 10 { // past the times of the first decider
		d.change("dl", 6, 0)
	}
	d.change("dl", 5, 0)
	c.Until("it decides", func() bool { return replicas(kinds[2], c.Get(elasticJobs, "dl")) == 5 })
}

// testDeleted: jobs whose objects are deleted while no controller runs end where the cluster
// has a name, and those of other clusters and namespaces do not.
func testDeleted(t *testing.T, c *kubetest.Cluster) {
	config := c.Account("karasu", "karasu-elastic")
	d := newDecider()
	for _, id := range []string{"other/" + c.Namespace + "/deployment/gone@1", c.Namespace + "/deployment/gone@1", "here/elsewhere/deployment/gone@1", "cnn-7"} {
		d.jobs[id] = elastic.Decision{}
	}
	c.Create(named(deployment, "gone"))
	c.Create(named(deployment, "stays"))
	withName := func(o *Options) { o.Cluster = "here" }
	_, stop := follow(t, c, config, d, false, withName)
	c.Until("both are known", func() bool {
		ids, _ := d.Jobs(t.Context())
		return len(ids) == 6
	})
	stop()
	c.Delete(deployments, "gone")
	_, _ = follow(t, c, config, d, false, withName)
	c.Until("it ends", func() bool {
		ids, _ := d.Jobs(t.Context())
		return len(ids) == 5 && slices.ContainsFunc(ids, func(id string) bool { return strings.HasPrefix(id, "here/"+c.Namespace+"/deployment/stays@") })
	})
}
