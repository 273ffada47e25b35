package kubernetes

import (
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/karasu-project/karasu/node/training/kubernetes/kubetest"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

const statefulSet = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: NAME, annotations: {` + described + `}}
spec:
  replicas: 2
  serviceName: NAME
  selector: {matchLabels: {app: NAME}}
  template:
    metadata: {labels: {app: NAME}}
    spec: {containers: [{name: train, image: none, resources: {requests: {cpu: "2", memory: 1Gi}}}]}
`

// Of a cluster's own kinds with what a role of theirs is: NAME: {replicas, template}.
const roleSpec = `{replicas: N, template: {spec: {containers: [{name: main, image: none, resources: {limits: {cpu: "4", memory: 8Gi}}}]}}}`

func role(n string) string { return strings.ReplaceAll(roleSpec, "N", n) }

func pyTorchJob(name, policy string) string {
	return `{apiVersion: kubeflow.org/v1, kind: PyTorchJob, metadata: {name: ` + name + `, annotations: {` + described + `}},
spec: {` + policy + ` pytorchReplicaSpecs: {Master: ` + role("1") + `, Worker: ` + role("2") + `}}}`
}

func tfJob(name string) string {
	annotation := strings.NewReplacer("allreduce", "async", "pytorch", "tensorflow").Replace(described)
	return `{apiVersion: kubeflow.org/v1, kind: TFJob, metadata: {name: ` + name + `, annotations: {` + annotation + `}},
spec: {enableDynamicWorker: true, tfReplicaSpecs: {Chief: ` + role("1") + `, PS: ` + role("1") + `, Worker: ` + role("2") + `}}}`
}

// testKinds: what advice and its application do to each sort of object.
func testKinds(t *testing.T, c *kubetest.Cluster) {
	config := c.Account("karasu", "karasu-elastic")
	c.AcceptScalePlans()
	c.Create(named(statefulSet, "set"))
	c.Create(pyTorchJob("torch", "elasticPolicy: {minReplicas: 2, maxReplicas: 6},"))
	c.Create(pyTorchJob("rigid", ""))
	c.Create(tfJob("tf"))
	c.Create(named(elasticJob, "dl"))
	chosen := strings.Replace(named(elasticJob, "chosen"), `"max_workers":8`, `"max_workers":8,"start":"choose"`, 1)
	c.Create(chosen)

	d := newDecider()
	log, _ := follow(t, c, config, d, true)
	for _, name := range []string{"set", "torch", "rigid", "tf", "dl", "chosen"} {
		c.Until(name+" is known", func() bool { return d.knows(name) })
	}
	// What trains beside the workers is one of them, and the object's own bounds count.
	if j, _ := d.of("torch"); j.Current.Workers.Replicas != 3 || j.Bounds.MinWorkers != 2 || j.Bounds.MaxWorkers != 6 {
		t.Errorf("torch: %d workers within %+v, want 3 within 2 and 6", j.Current.Workers.Replicas, j.Bounds)
	}
	if j, _ := d.of("tf"); j.Current.Workers.Replicas != 3 || j.Current.Servers.Replicas != 1 || j.Current.Servers.Pod.Memory != 8<<30 {
		t.Errorf("tf: %+v", j.Current)
	}

	_, setKind, _, torchKind, tfKind := kinds[0], kinds[1], kinds[2], kinds[3], kinds[4]
	d.change("set", 3, 0)
	d.change("torch", 5, 0)
	d.change("rigid", 4, 0)
	d.change("tf", 4, 0)
	d.change("dl", 3, 12<<30)
	c.Until("a StatefulSet is scaled", func() bool { return replicas(setKind, c.Get(setKind.resource, "set")) == 3 })
	if a := adviceTo(setKind, c.Get(setKind.resource, "set")); a.Outcome != Applied {
		c.Until("it is said", func() bool { return adviceTo(setKind, c.Get(setKind.resource, "set")).Outcome == Applied })
	}
	c.Until("a PyTorchJob is scaled, but for its master", func() bool { return workersOf(c.Get(torchKind.resource, "torch"), torchKind) == 4 })
	c.Until("a PyTorchJob whose pods know how many they are is not", func() bool {
		a := adviceTo(torchKind, c.Get(torchKind.resource, "rigid"))
		return a.Outcome == Held && strings.Contains(a.Standing, "spec.elasticPolicy")
	})
	c.Create(strings.NewReplacer("labels: {app: NAME}", "labels: {training.kubeflow.org/job-name: rigid, training.kubeflow.org/replica-type: master}", "NAME", "rigid").Replace(pod))
	c.Status(podResource, "rigid-0", `status: {phase: Running}`)
	d.change("rigid", 4, 10<<30)
	c.Until("but its pods get what they need", func() bool { return memoryOf(c.Get(podResource, "rigid-0")) == 10<<30 })
	if n := workersOf(c.Get(torchKind.resource, "rigid"), torchKind); n != 2 {
		t.Errorf("rigid has %d workers, want 2", n)
	}
	c.Until("a TFJob's workers are scaled", func() bool {
		a := adviceTo(tfKind, c.Get(tfKind.resource, "tf"))
		return a.Outcome == Applied && a.Workers == 4 && a.Servers == 1
	})

	// The first number is the decider's where that is asked for.
	c.Until("a job starts with what was chosen", func() bool { return replicas(kinds[2], c.Get(elasticJobs, "chosen")) == 5 })
	// The master of an ElasticJob follows an object of its own.
	var plan *unstructured.Unstructured
	c.Until("the job's master is told", func() bool {
		list, err := c.Admin.Resource(scalePlanResource).Namespace(c.Namespace).List(t.Context(), listAll)
		if err != nil {
			return false
		}
		for i, o := range list.Items {
			if o.GetLabels()["elasticjob.dlrover/name"] == "dl" && o.GetLabels()["scale-type"] == "manual" {
				plan = &list.Items[i]
			}
		}
		return plan != nil
	})
	worker, _, _ := unstructured.NestedMap(plan.Object, "spec", "replicaResourceSpecs", "worker")
	resource, _ := worker["resource"].(map[string]any)
	if owner := plan.GetOwnerReferences(); worker["replicas"] != int64(3) || resource["memory"] != "12288Mi" || resource["cpu"] != "4" ||
		len(owner) != 1 || owner[0].UID != c.Get(elasticJobs, "dl").GetUID() {
		t.Errorf("scale plan %v of %v", plan.Object["spec"], owner)
	}

	// A job that is over has ended, whatever its sort.
	c.Status(torchKind.resource, "torch", `status: {conditions: [{type: Succeeded, status: "True"}]}`)
	c.Until("a job that succeeded has ended", func() bool { return !d.knows("torch") })
	// What says nothing that can be understood is said, and nothing is done to it.
	c.Create(strings.Replace(named(deployment, "odd"), "max_workers", "max_worker", 1))
	c.Until("a misspelt bound is said", func() bool { return log.has("Deployment " + c.Namespace + "/odd: annotation karasu.dev/elastic") })
	if d.knows("odd") {
		t.Error("a job without bounds was taken")
	}
	// A job may have a name of its own, which it keeps while its description cannot be read,
	// and which no other object of its sort takes.
	withName := strings.Replace(deployment, "{\"infra", "{\"job\":\"nightly\",\"infra", 1)
	c.Create(named(withName, "first"))
	nightly := func() bool {
		ids, _ := d.Jobs(t.Context())
		return slices.Contains(ids, c.Namespace+"/deployment/nightly")
	}
	c.Until("it is known by that name", nightly)
	c.Create(named(withName, "second"))
	c.Until("the other is not taken", func() bool {
		return log.has("/second: annotation karasu.dev/elastic: another Deployment uses the job name") || log.has("/first: annotation karasu.dev/elastic: another")
	})
	c.Patch(deployments, "second", `metadata: {annotations: {karasu.dev/elastic: null}}`)
	c.Patch(deployments, "first", `metadata: {annotations: {karasu.dev/elastic: "{"}}`)
	c.Until("it is said", func() bool { return log.has("/first: annotation karasu.dev/elastic: want a JSON object") })
	if !nightly() {
		t.Error("a job ended as its description cannot be read")
	}
	c.Delete(deployments, "first")
	c.Until("it ends with its object", func() bool { return !nightly() })
}

// workersOf is the number of the worker role only; -1 while there is no answer.
func workersOf(o *unstructured.Unstructured, k *kind) int {
	if o == nil {
		return -1
	}
	return replicasAt(o, k.field(elastic.Worker, "replicas"))
}
