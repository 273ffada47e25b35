package kubernetes

import (
	"strings"
	"testing"

	"github.com/karasu-project/karasu/node/training/kubernetes/kubetest"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

// testAutoscaler: what something else scales is left to it.
func testAutoscaler(t *testing.T, c *kubetest.Cluster) {
	c.Create(named(deployment, "plain"))
	c.Create(`
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: other}
spec:
  minReplicas: 1
  maxReplicas: 5
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: plain}
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 80}}}]
`)
	d := newDecider()
	_, _ = follow(t, c, c.Account("karasu", "karasu-elastic"), d, true)
	c.Until("known", func() bool { return d.knows("plain") })
	d.change("plain", 4, 0)
	c.Until("it is left alone", func() bool {
		a := adviceTo(kinds[0], c.Get(deployments, "plain"))
		return a.Number == 2 && a.Outcome == Held && strings.Contains(a.Standing, "HorizontalPodAutoscaler other scales it")
	})
	if n := replicas(kinds[0], c.Get(deployments, "plain")); n != 2 {
		t.Errorf("%d workers, want 2", n)
	}
	c.Delete(autoscalerResource, "other")
	c.Until("it is scaled once nothing else does", func() bool { return replicas(kinds[0], c.Get(deployments, "plain")) == 4 })
}

// testPending: pods without room are told as what waits for the last decision.
func testPending(t *testing.T, c *kubetest.Cluster) {
	c.Create(named(deployment, "plain"))
	d := newDecider()
	_, _ = follow(t, c, c.Account("karasu", "karasu-elastic"), d, true)
	c.Until("known", func() bool { return d.knows("plain") })
	for _, name := range []string{"plain-0", "plain-1", "plain-2"} {
		c.Create(strings.NewReplacer("plain-0", name, "nodeName: nowhere, ", "").Replace(named(pod, "plain")))
		c.Status(podResource, name, `status: {phase: Pending, conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, lastTransitionTime: "2026-03-01T12:00:00Z"}]}`)
	}
	c.Until("it is told", func() bool {
		told := d.told(elastic.Pending, "plain-0")
		return len(told) > 0 && told[len(told)-1].Pods == 3
	})
	c.Status(podResource, "plain-0", `status: {phase: Running, conditions: [{type: PodScheduled, status: "True"}]}`)
	c.Status(podResource, "plain-1", `status: {phase: Running, conditions: [{type: PodScheduled, status: "True"}]}`)
	d.change("plain", 3, 0)
	c.Until("it is told of the new plan", func() bool { return d.count(elastic.Pending, "plain-2") == 1 })
	if e := d.told(elastic.Pending, "plain-2")[0]; e.Pods != 1 || e.Role != elastic.Worker || !e.Time.After(began) {
		t.Errorf("told %+v", e)
	}
	d.change("plain", 2, 0)
	c.Until("it is scaled", func() bool { return replicas(kinds[0], c.Get(deployments, "plain")) == 2 })
	if n := d.count(elastic.Pending, "plain-2"); n != 1 {
		t.Errorf("a pod that no plan asks for is told %d times, want once", n)
	}
}
