package kubernetes

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/karasu-project/karasu/optimizer/elastic"
)

// kind is a sort of object that runs a training job.
type kind struct {
	name     string
	resource schema.GroupVersionResource
	// custom objects keep advice in a condition of their status and are scaled by their spec;
	// the others keep it in an annotation and have a scale.
	custom bool
	// replicas of custom objects: the field that holds, by role, the specifications of pods.
	replicas string
	roles    map[elastic.Role]string
	// leads are roles that train beside the workers and whose number is not changed.
	leads []string
	// containerName is the name that the operator expects of, or gives to, the container that trains.
	containerName string
	// jobLabel and roleLabel are how pods of custom objects name their job and role.
	jobLabel, roleLabel string
	// fixed returns why an object's worker count cannot change while it runs, or "" if it can.
	// nil means that it always can.
	fixed func(o *unstructured.Unstructured) string
	// fixedServers is set where workers learn the parameter servers' addresses only at startup.
	fixedServers bool
	// scalePlans is set where a running job is scaled through ScalePlan objects.
	scalePlans bool
	// suspend is the path of the field that pauses a custom object.
	suspend []string
	// nestedStatus is set where conditions are in status.status, beside a required replicaStatuses.
	nestedStatus bool
	// trainer is set where spec.trainer describes the workers, without a pod template.
	trainer bool
	// advisedByEvent is set where any condition would hide that the job is running: Kubeflow's SDK calls a TrainJob
	// running only while it has none.
	advisedByEvent bool
}

var (
	podResource = schema.GroupVersionResource{Version: "v1", Resource: "pods"}
	kinds       = []*kind{
		{name: "Deployment", resource: schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: "deployments"}},
		{name: "StatefulSet", resource: schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: "statefulsets"}},
		{
			name: "ElasticJob", custom: true, scalePlans: true, nestedStatus: true, suspend: []string{"spec", "suspend"},
			resource: schema.GroupVersionResource{Group: "elastic.iml.github.io", Version: "v1alpha1", Resource: "elasticjobs"},
			replicas: "replicaSpecs", roles: map[elastic.Role]string{elastic.Worker: "worker", elastic.Server: "ps"}, leads: []string{"chief"}, containerName: "main",
			jobLabel: "elasticjob.dlrover/name", roleLabel: "elasticjob.dlrover/replica-type",
		},
		kubeflow("PyTorchJob", "pytorchjobs", "pytorchReplicaSpecs", "pytorch", map[elastic.Role]string{elastic.Worker: "Worker"}, []string{"Master"}, fixedPyTorch),
		kubeflow("TFJob", "tfjobs", "tfReplicaSpecs", "tensorflow", map[elastic.Role]string{elastic.Worker: "Worker", elastic.Server: "PS"}, []string{"Chief", "Master"}, fixedTensorFlow),
		{
			name: "TrainJob", custom: true, trainer: true, advisedByEvent: true, containerName: "node", suspend: []string{"spec", "suspend"},
			resource: schema.GroupVersionResource{Group: "trainer.kubeflow.org", Version: "v1alpha1", Resource: "trainjobs"},
			roles:    map[elastic.Role]string{elastic.Worker: "node"},
			jobLabel: "jobset.sigs.k8s.io/jobset-name", roleLabel: "jobset.sigs.k8s.io/replicatedjob-name",
			fixed: func(*unstructured.Unstructured) string {
				return "a running TrainJob cannot be scaled; set spec.trainer.numNodes for its next run"
			},
		},
	}
)

func kubeflow(name, resource, replicas, container string, roles map[elastic.Role]string, leads []string, fixed func(*unstructured.Unstructured) string) *kind {
	return &kind{
		name: name, custom: true, resource: schema.GroupVersionResource{Group: "kubeflow.org", Version: "v1", Resource: resource},
		replicas: replicas, containerName: container, roles: roles, leads: leads, fixed: fixed, fixedServers: true, suspend: []string{"spec", "runPolicy", "suspend"},
		jobLabel: "training.kubeflow.org/job-name", roleLabel: "training.kubeflow.org/replica-type",
	}
}

// fixedPyTorch follows the operator's defaults (pytorch_defaults.go): a missing bound equals the
// other one, and without bounds both equal the replica count.
func fixedPyTorch(o *unstructured.Unstructured) string {
	low, hasLow, _ := unstructured.NestedInt64(o.Object, "spec", "elasticPolicy", "minReplicas")
	high, hasHigh, _ := unstructured.NestedInt64(o.Object, "spec", "elasticPolicy", "maxReplicas")
	if hasLow && hasHigh && low < high {
		return ""
	}
	return "the worker count is fixed unless spec.elasticPolicy sets minReplicas and a larger maxReplicas"
}

func fixedTensorFlow(o *unstructured.Unstructured) string {
	if dynamic, _, _ := unstructured.NestedBool(o.Object, "spec", "enableDynamicWorker"); dynamic {
		return ""
	}
	return "the worker count is fixed unless spec.enableDynamicWorker is true"
}

// field is the path of a role's "replicas" or "template".
func (k *kind) field(role elastic.Role, name string) []string {
	switch {
	case k.trainer && name == "replicas":
		return []string{"spec", "trainer", "numNodes"}
	case k.trainer:
		return []string{"spec", "trainer"}
	case k.custom:
		return []string{"spec", k.replicas, k.roles[role], name}
	}
	return []string{"spec", name}
}

// container returns the training container of a role, or nil if there is none.
func (k *kind) container(o *unstructured.Unstructured, role elastic.Role) map[string]any {
	template, _, _ := unstructured.NestedMap(o.Object, k.field(role, "template")...)
	if k.trainer {
		return map[string]any{"resources": template["resourcesPerNode"]}
	}
	return containerNamed(template, k.containerName)
}

// trainerIn returns the training container of a pod. A sidecar may have been injected before it.
func (w *workload) trainerIn(pod *unstructured.Unstructured, role elastic.Role) map[string]any {
	inTemplate, _ := w.kind.container(w.object, role)["name"].(string)
	return containerNamed(pod.Object, w.kind.containerName, inTemplate)
}

// containerNamed returns the container of a pod or pod template that has the first of some names. If none has any, it
// returns the first container, or nil.
func containerNamed(pod map[string]any, names ...string) map[string]any {
	containers, _, _ := unstructured.NestedSlice(pod, "spec", "containers")
	for _, name := range names {
		for _, c := range containers {
			if container, _ := c.(map[string]any); container["name"] == name {
				return container
			}
		}
	}
	if len(containers) == 0 {
		return nil
	}
	first, _ := containers[0].(map[string]any)
	return first
}

// paused reports whether a job is suspended or scaled to zero workers.
func (k *kind) paused(o *unstructured.Unstructured) bool {
	suspended, _, _ := unstructured.NestedBool(o.Object, k.suspend...)
	return suspended || k.count(o, elastic.Worker) == 0
}

// conditions returns the status conditions of a custom object.
func (k *kind) conditions(o *unstructured.Unstructured) []any {
	path := []string{"status", "conditions"}
	if k.nestedStatus {
		path = []string{"status", "status", "conditions"}
	}
	conditions, _, _ := unstructured.NestedSlice(o.Object, path...)
	return conditions
}

// has tells whether an object has pods of a role at all, be it none at the moment.
func (k *kind) has(o *unstructured.Unstructured, role elastic.Role) bool {
	if _, ok := k.roles[role]; !ok && (k.custom || role != elastic.Worker) {
		return false
	}
	_, ok, _ := unstructured.NestedMap(o.Object, k.field(role, "template")...)
	return ok
}

// count is how many pods of a role an object asks for, with those that lead the workers.
func (k *kind) count(o *unstructured.Unstructured, role elastic.Role) int {
	if !k.has(o, role) {
		return 0
	}
	n := replicasAt(o, k.field(role, "replicas"))
	if role == elastic.Worker && n > 0 {
		n += k.leaders(o)
	}
	return n
}

// leaders is how many pods train beside the workers.
func (k *kind) leaders(o *unstructured.Unstructured) (n int) {
	for _, lead := range k.leads {
		if _, ok, _ := unstructured.NestedMap(o.Object, "spec", k.replicas, lead); ok {
			n += replicasAt(o, []string{"spec", k.replicas, lead, "replicas"})
		}
	}
	return n
}

// replicasAt reads a number of pods. Without one it is 1, as Kubernetes has it.
func replicasAt(o *unstructured.Unstructured, path []string) int {
	n, ok, err := unstructured.NestedInt64(o.Object, path...)
	switch {
	case err != nil || n < 0 || n > elastic.MaxReplicas:
		return 0
	case !ok:
		return 1
	}
	return int(n)
}

// ended tells whether an object says that its job is over.
func (k *kind) ended(o *unstructured.Unstructured) bool {
	if !k.custom {
		return false
	}
	if phase, _, _ := unstructured.NestedString(o.Object, "status", "phase"); phase == "Succeeded" || phase == "Failed" {
		return true
	}
	for _, c := range k.conditions(o) {
		if c, ok := c.(map[string]any); ok && c["status"] == "True" && (c["type"] == "Succeeded" || c["type"] == "Complete" || c["type"] == "Failed") {
			return true
		}
	}
	return false
}
