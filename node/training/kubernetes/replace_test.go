package kubernetes

import (
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/node/training/kubernetes/kubetest"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

// testReplace: a straggler is evicted, and no other pod; where a disruption budget keeps it,
// that is said and tried again.
func testReplace(t *testing.T, c *kubetest.Cluster) {
	budgets := kubetest.Resource("policy/v1", "PodDisruptionBudget")
	c.Create(named(deployment, "plain"))
	for _, name := range []string{"plain-0", "plain-1"} {
		c.Create(strings.Replace(named(pod, "plain"), "plain-0", name, 1))
		c.Status(podResource, name, `status: {phase: Running, conditions: [{type: Ready, status: "True"}]}`)
	}
	c.Create(`
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: all}
spec: {minAvailable: 2, selector: {matchLabels: {app: plain}}}
`)
	c.Status(budgets, "all", `status: {observedGeneration: 1, expectedPods: 2, currentHealthy: 2, desiredHealthy: 2, disruptionsAllowed: 0}`)
	d := newDecider()
	_, _ = follow(t, c, c.Account("karasu", "karasu-elastic"), d, true)
	c.Until("known", func() bool { return d.knows("plain") })
	d.decideAt(time.Now().Add(time.Minute), "plain", func(p *elastic.Plan) { p.Replace = []string{"plain-1"} })
	c.Until("the budget is said", func() bool {
		a := adviceTo(kinds[0], c.Get(deployments, "plain"))
		return a.Outcome == Held && a.Standing == "a disruption budget blocks eviction of pod plain-1"
	})
	c.Delete(budgets, "all")
	c.Until("the straggler is evicted", func() bool {
		p := c.Get(podResource, "plain-1")
		return p == nil || p.GetDeletionTimestamp() != nil
	})
	c.Until("it is said", func() bool { return adviceTo(kinds[0], c.Get(deployments, "plain")).Outcome == Applied })
	if p := c.Get(podResource, "plain-0"); p == nil || p.GetDeletionTimestamp() != nil {
		t.Error("the other pod is gone, too")
	}
}
