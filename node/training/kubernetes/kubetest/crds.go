package kubetest

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
)

// The schemas below are subsets of the CRDs of DLRover 0.6.1 (ScalePlan: 0.4.0), Kubeflow Training
// Operator 1.9.3 and Kubeflow Trainer 2.1.0, with the same paths, types and required fields. Only
// pod templates and resource lists are left open, so writing to a wrong path fails.
const (
	stringType  = `{type: string}`
	integerType = `{type: integer}`
	booleanType = `{type: boolean}`
	openType    = `{type: object, x-kubernetes-preserve-unknown-fields: true}`
)

// object is the schema of an object; fields alternate between name and schema.
func object(required string, fields ...string) string {
	var properties []string
	for i := 0; i+1 < len(fields); i += 2 {
		properties = append(properties, fields[i]+": "+fields[i+1])
	}
	return `{type: object, required: [` + required + `], properties: {` + strings.Join(properties, ", ") + `}}`
}

func mapOf(value string) string { return `{type: object, additionalProperties: ` + value + `}` }

func conditionList(required string) string {
	return `{type: array, items: ` + object(required, "type", stringType, "status", stringType, "reason", stringType, "message", stringType,
		"lastTransitionTime", `{type: string, format: date-time}`) + `}`
}

// schemas returns the schemas of a kind's spec and status. Unknown kinds accept anything.
func schemas(kind string) (spec, status string) {
	replicas := mapOf(object("", "replicas", integerType, "restartPolicy", stringType, "template", openType))
	runPolicy := object("", "suspend", booleanType)
	jobStatus := func(required string) string {
		return object(required, "conditions", conditionList("type, status"), "replicaStatuses", mapOf(object("", "active", integerType)))
	}
	switch kind {
	case "ElasticJob":
		return object("replicaSpecs", "replicaSpecs", replicas, "distributionStrategy", stringType, "suspend", booleanType),
			object("", "phase", stringType, "status", jobStatus("conditions, replicaStatuses"))
	case "ScalePlan":
		return object("", "ownerJob", stringType, "replicaResourceSpecs", mapOf(object("", "replicas", integerType, "resource", openType))),
			object("", "phase", stringType)
	case "PyTorchJob":
		policy := object("", "minReplicas", integerType, "maxReplicas", integerType, "rdzvBackend", stringType, "rdzvHost", stringType)
		return object("pytorchReplicaSpecs", "pytorchReplicaSpecs", replicas, "runPolicy", runPolicy, "elasticPolicy", policy), jobStatus("")
	case "TFJob":
		return object("tfReplicaSpecs", "tfReplicaSpecs", replicas, "runPolicy", runPolicy, "enableDynamicWorker", booleanType), jobStatus("")
	case "TrainJob":
		trainer := object("", "numNodes", integerType, "resourcesPerNode", openType)
		return object("runtimeRef", "runtimeRef", object("name", "name", stringType), "suspend", booleanType, "trainer", trainer),
			object("", "conditions", conditionList("type, status, reason, message, lastTransitionTime"))
	}
	return openType, openType
}

// Define installs the CRD of a kind. If KARASU_CRDS names a directory, the upstream definition
// GROUP_PLURAL.yaml in it is installed instead of this package's.
func (c *Cluster) Define(apiVersion, kind string) {
	c.t.Helper()
	r := Resource(apiVersion, kind)
	if dir := os.Getenv("KARASU_CRDS"); dir != "" {
		raw, err := os.ReadFile(filepath.Join(dir, r.Group+"_"+r.Resource+".yaml")) //nolint:gosec // chosen by whoever runs the tests
		if err != nil {
			c.t.Fatal(err)
		}
		documents := strings.Split("\n"+string(raw), "\n---\n")
		c.Create(documents[len(documents)-1])
		return
	}
	spec, status := schemas(kind)
	c.Create(`
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: ` + r.Resource + `.` + r.Group + `}
spec:
  group: ` + r.Group + `
  scope: Namespaced
  names: {plural: ` + r.Resource + `, kind: ` + kind + `}
  versions:
    - name: ` + r.Version + `
      served: true
      storage: true
      subresources: {status: {}}
      schema: {openAPIV3Schema: ` + object("", "spec", spec, "status", status) + `}
`)
}

// AcceptScalePlans acknowledges the ScalePlans of the test's namespace as a DLRover 0.4 master
// does, until the test ends.
func (c *Cluster) AcceptScalePlans() {
	plans := c.Admin.Resource(Resource("elastic.iml.github.io/v1alpha1", "ScalePlan")).Namespace(c.Namespace)
	const patch = `[{"op":"add","path":"/metadata/ownerReferences/0/blockOwnerDeletion","value":true}]`
	accept := func(ctx context.Context) { // failures are retried in the next round
		list, err := plans.List(ctx, metav1.ListOptions{LabelSelector: "scale-type=manual"})
		if err != nil {
			return
		}
		for _, plan := range list.Items {
			if owners := plan.GetOwnerReferences(); len(owners) > 0 && owners[0].BlockOwnerDeletion == nil {
				_, _ = plans.Patch(ctx, plan.GetName(), types.JSONPatchType, []byte(patch), metav1.PatchOptions{})
			}
		}
	}
	var master sync.WaitGroup
	master.Go(func() { wait.UntilWithContext(c.t.Context(), accept, 100*time.Millisecond) })
	c.t.Cleanup(master.Wait)
}
