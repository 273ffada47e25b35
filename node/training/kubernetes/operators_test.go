package kubernetes

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/karasu-project/karasu/node/training/kubernetes/kubetest"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

// expect waits for an outcome with a reason, then checks the worker count in the object's spec.
func expect(t *testing.T, c *kubetest.Cluster, k *kind, name string, outcome Outcome, reason string, workers int) {
	t.Helper()
	c.Until(name+" is "+string(outcome)+": "+reason, func() bool {
		o := c.Get(k.resource, name)
		a := adviceTo(k, o)
		if k.advisedByEvent {
			a = adviceInEventOf(c, o)
		}
		return a.Outcome == outcome && strings.Contains(a.Standing, reason)
	})
	if n := replicas(k, c.Get(k.resource, name)); n != workers {
		t.Errorf("%s has %d workers, want %d", name, n, workers)
	}
}

// testDLRover: an ElasticJob counts as scaled only once its master has accepted the plan.
func testDLRover(t *testing.T, c *kubetest.Cluster) {
	k, d := kinds[2], newDecider()
	c.Create(named(elasticJob, "dl"))
	c.Status(elasticJobs, "dl", `status: {status: {conditions: [{type: Running, status: "True"}], replicaStatuses: {worker: {active: 2}}}}`)
	follow(t, c, c.Account("karasu", "karasu-elastic"), d, true)
	expect(t, c, k, "dl", Applied, "", 2)
	d.change("dl", 4, 0)
	expect(t, c, k, "dl", Held, "no ScalePlan CRD", 2)
	c.Define("elastic.iml.github.io/v1alpha1", "ScalePlan")
	expect(t, c, k, "dl", Held, "has not accepted", 2)
	c.Patch(elasticJobs, "dl", `spec: {suspend: true}`)
	expect(t, c, k, "dl", Held, "paused", 2)
	c.AcceptScalePlans()
	c.Patch(elasticJobs, "dl", `spec: {suspend: false}`)
	expect(t, c, k, "dl", Applied, "", 4)

	o := c.Get(elasticJobs, "dl")
	if n, _, _ := unstructured.NestedInt64(o.Object, "status", "status", "replicaStatuses", "worker", "active"); n != 2 || len(k.conditions(o)) != 2 {
		t.Errorf("the operator's status was changed: %v", o.Object["status"])
	}
	controller := &Controller{client: c.Admin}
	err := controller.patchStatus(t.Context(), &workload{kind: k, object: o}, map[string]any{"status": map[string]any{"conditions": []any{}}})
	if err == nil || !strings.Contains(err.Error(), "unknown field") {
		t.Errorf("writing a field that the CRD lacks: %v", err)
	}
}

// testKubeflow: jobs that cannot take a change are advised and left running.
func testKubeflow(t *testing.T, c *kubetest.Cluster) {
	torch, tf, train, d := kinds[3], kinds[4], kinds[5], newDecider()
	log, _ := follow(t, c, c.Account("karasu", "karasu-elastic"), d, true)
	for name, policy := range map[string]string{"none": "rdzvBackend: c10d", "min": "minReplicas: 2", "max": "maxReplicas: 6", "equal": "minReplicas: 3, maxReplicas: 3"} {
		c.Create(pyTorchJob(name, "elasticPolicy: {"+policy+"},"))
		expect(t, c, torch, name, Applied, "", 3)
		c.Status(torch.resource, name, `status: {conditions: [{type: Running, status: "True"}]}`)
		d.change(name, 4, 0)
		expect(t, c, torch, name, Held, "worker count is fixed", 3)
		if conditions := torch.conditions(c.Get(torch.resource, name)); isAdvice(conditions[len(conditions)-1]) {
			t.Errorf("kubectl would show the advice as the state of %s", name)
		}
	}

	c.Create(pyTorchJob("queued", "runPolicy: {suspend: true}, elasticPolicy: {minReplicas: 2, maxReplicas: 6},"))
	c.Until("a suspended job is skipped", func() bool { return log.has("/queued: the job is paused") && !d.knows("queued") })
	c.Patch(torch.resource, "queued", `spec: {runPolicy: {suspend: false}}`)
	expect(t, c, torch, "queued", Applied, "", 3)

	for _, p := range []struct{ job, role, reason string }{{"none", "worker", "not elastic"}, {"queued", "master", "job's master"}, {"queued", "worker", "rendezvous"}} {
		name := p.job + "-" + p.role + "-0"
		c.Create(strings.NewReplacer("NAME-0", name, "app: NAME", torch.jobLabel+": "+p.job+", "+torch.roleLabel+": "+p.role).Replace(pod))
		c.Status(podResource, name, outOfMemory("00"))
		c.Until("the pod is seen", func() bool { return d.count(elastic.OutOfMemory, name) == 1 })
		d.decideAt(time.Now().Add(time.Minute), p.job, func(p *elastic.Plan) { p.Workers.Replicas, p.Replace = 3, []string{name} })
		expect(t, c, torch, p.job, Refused, p.reason, 3)
		if c.Get(podResource, name).GetDeletionTimestamp() != nil {
			t.Errorf("%s was evicted", name)
		}
	}

	c.Create(strings.Replace(tfJob("tf"), `"max_workers"`, `"min_servers":2,"max_workers"`, 1))
	c.Until("the ignored bound is logged", func() bool { return log.has("ignoring min_servers") })
	d.decide("tf", func(p *elastic.Plan) { p.Servers.Replicas = 2 })
	expect(t, c, tf, "tf", Held, serversFixed, 3)
	if j, _ := d.of("tf"); j.Bounds.MinServers != 1 || j.Bounds.MaxServers != 1 || tf.count(c.Get(tf.resource, "tf"), elastic.Server) != 1 {
		t.Errorf("the TFJob's servers are not fixed at 1: bounds %+v", j.Bounds)
	}

	c.Create(`{apiVersion: trainer.kubeflow.org/v1alpha1, kind: TrainJob, metadata: {name: train, annotations: {` + described + `}},
spec: {runtimeRef: {name: torch}, trainer: {numNodes: 2, resourcesPerNode: {limits: {memory: 8Gi, nvidia.com/gpu: 4}}}}}`)
	expect(t, c, train, "train", Applied, "", 2)
	if j, _ := d.of("train"); j.Current.Workers.Pod != (elastic.Resources{Memory: 8 << 30, GPU: 4}) {
		t.Errorf("the TrainJob's workers are %+v", j.Current.Workers)
	}
	if conditions := train.conditions(c.Get(train.resource, "train")); len(conditions) > 0 {
		t.Errorf("Kubeflow's SDK would not see the TrainJob as running: %v", conditions)
	}
	d.change("train", 4, 0)
	expect(t, c, train, "train", Held, "spec.trainer.numNodes", 2)
	checkRunningInSDK(t, c, train)
	c.Status(train.resource, "train", `status: {conditions: [{type: Complete, status: "True", reason: Done, message: "", lastTransitionTime: "2026-03-01T12:00:00Z"}]}`)
	c.Until("the TrainJob ends", func() bool { return !d.knows("train") })
}

// outOfMemory is the status of a pod with 1 GiB that was OOM-killed in the given minute.
func outOfMemory(minute string) string {
	return `status: {phase: Running, containerStatuses: [{name: train, resources: {limits: {memory: 1Gi}},
  lastState: {terminated: {exitCode: 137, reason: OOMKilled, finishedAt: "2026-03-01T12:` + minute + `:00Z"}}}]}`
}

// testResize: a resize counts as applied only once the kubelet has granted it.
func testResize(t *testing.T, c *kubetest.Cluster) {
	k, d := kinds[0], newDecider()
	c.Create(named(deployment, "plain"))
	c.Create(named(pod, "plain"))
	c.Status(podResource, "plain-0", outOfMemory("00"))
	follow(t, c, c.Account("karasu", "karasu-elastic"), d, true)
	c.Until("the pod is seen", func() bool { return d.count(elastic.OutOfMemory, "plain-0") == 1 })
	d.change("plain", 3, 2<<30)
	expect(t, c, k, "plain", Held, awaitingKubelet, 3)
	c.Status(podResource, "plain-0", `status: {conditions: [{type: PodResizePending, status: "True", reason: Infeasible, message: node too small}]}`)
	expect(t, c, k, "plain", Held, "Infeasible: node too small", 3)
	c.Status(podResource, "plain-0", outOfMemory("10"))
	c.Until("the second OOM kill is reported", func() bool { return d.count(elastic.OutOfMemory, "plain-0") == 2 })
	if e := d.told(elastic.OutOfMemory, "plain-0")[1]; e.Memory != 1<<30 {
		t.Errorf("ran out of %g bytes, want the 1 GiB that it really has", e.Memory)
	}
	c.Status(podResource, "plain-0", `status: {conditions: [], containerStatuses: [{name: train, resources: {limits: {memory: 2Gi}}}]}`)
	expect(t, c, k, "plain", Applied, "", 3)
	d.change("plain", 3, 1<<30)
	c.Until("the pod returns to the template's size", func() bool { return memoryOf(c.Get(podResource, "plain-0")) == 1<<30 })

	// The API server rejects a resize if the kubelet reports no resources for a running container.
	c.Status(podResource, "plain-0", `status: {containerStatuses: [{name: train, state: {running: {}}}]}`)
	d.change("plain", 3, 3<<30)
	expect(t, c, k, "plain", Held, "patch pods/resize", 3)
}
