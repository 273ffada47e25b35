package kubernetes

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

var autoscalerResource = schema.GroupVersionResource{Group: "autoscaling", Version: "v2", Resource: "horizontalpodautoscalers"}

// autoscaled says why a workload is left alone: something else scales it, or nobody knows
// whether something does. Empty is that nothing does.
func (c *Controller) autoscaled(w *workload) string {
	all, listed := c.autoscalers.all()
	if !listed {
		return "cannot determine whether a HorizontalPodAutoscaler scales it; see the controller's log"
	}
	for _, o := range all {
		if scales(o, w) {
			return "HorizontalPodAutoscaler " + o.GetName() + " scales it: delete the autoscaler, or let it manage the replicas"
		}
	}
	return ""
}

// scales tells whether an autoscaler's target is a workload. Versions of a group are the
// same objects.
func scales(autoscaler *unstructured.Unstructured, w *workload) bool {
	if autoscaler.GetNamespace() != w.object.GetNamespace() {
		return false
	}
	target, _, _ := unstructured.NestedStringMap(autoscaler.Object, "spec", "scaleTargetRef")
	version, err := schema.ParseGroupVersion(target["apiVersion"])
	return err == nil && version.Group == w.kind.resource.Group && target["kind"] == w.kind.name && target["name"] == w.object.GetName()
}
