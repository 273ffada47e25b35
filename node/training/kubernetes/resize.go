package kubernetes

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/karasu-project/karasu/optimizer/elastic"
)

// resizeAttempt is the last request to resize a pod.
type resizeAttempt struct {
	decision int
	// version is the pod's resource version before an accepted request.
	version string
	// err is the API server's rejection; the request is repeated after retry.
	err   error
	retry time.Time
}

// resize gives running pods the planned CPU and memory in place. It returns why a pod does not
// have them yet, or "" if all do.
func (c *Controller) resize(ctx context.Context, w *workload, d elastic.Decision, pods []*unstructured.Unstructured) (reason string) {
	for _, pod := range pods {
		role, ok := w.role(pod)
		phase, _, _ := unstructured.NestedString(pod.Object, "status", "phase")
		if !ok || phase != "Running" || pod.GetDeletionTimestamp() != nil {
			continue
		}
		asked, before, want := w.job.Current.Workers.Pod, d.Before.Workers.Pod, d.Plan.Workers.Pod
		if role == elastic.Server {
			asked, before, want = w.job.Current.Servers.Pod, d.Before.Servers.Pod, d.Plan.Servers.Pod
		}
		if own, ok := d.Plan.Pods[pod.GetName()]; ok {
			want = own
		}
		// Returning to the template's size is a change, too.
		if asked.CPU == want.CPU {
			asked.CPU = cmp.Or(before.CPU, asked.CPU)
		}
		if asked.Memory == want.Memory {
			asked.Memory = cmp.Or(before.Memory, asked.Memory)
		}
		trainer := w.trainerIn(pod, role)
		if why := c.resizePod(ctx, d, pod, trainer, resizePatch(pod, trainer, asked, want)); why != "" && reason == "" {
			reason = fmt.Sprintf("pod %s is not resized yet: %s", pod.GetName(), why)
		}
	}
	return reason
}

// resizePod applies a patch at most once per decision, so that it never fights another writer.
// It returns why the resize has not taken effect, or "".
func (c *Controller) resizePod(ctx context.Context, d elastic.Decision, pod *unstructured.Unstructured, trainer, patch map[string]any) string {
	uid := string(pod.GetUID())
	last, known := c.resized[uid]
	switch {
	case !known && !resizedAt(pod).Before(d.Time.Truncate(time.Second)): // before a restart, or by another writer
		c.resized[uid] = resizeAttempt{decision: d.Number}
		return resizeStatus(pod, trainer)
	case known && last.version == pod.GetResourceVersion(): // the watch has not delivered the change yet
		return awaitingKubelet
	case patch == nil, last.decision == d.Number && last.err == nil:
		return resizeStatus(pod, trainer)
	case last.decision == d.Number && time.Now().Before(last.retry):
		return last.err.Error()
	}
	raw, err := json.Marshal(patch)
	if err != nil {
		return err.Error()
	}
	patched, err := c.client.Resource(podResource).Namespace(pod.GetNamespace()).
		Patch(ctx, pod.GetName(), types.StrategicMergePatchType, raw, patchOptions, "resize")
	if apierrors.IsConflict(err) {
		return "it changed meanwhile; retrying"
	}
	if err != nil {
		err = explain(verb{"patch", err}, podResource.GroupVersion().WithResource("pods/resize"))
		c.resized[uid] = resizeAttempt{decision: d.Number, err: err, retry: time.Now().Add(c.Interval)}
		return err.Error()
	}
	c.resized[uid] = resizeAttempt{decision: d.Number, version: pod.GetResourceVersion()}
	name, _ := trainer["name"].(string)
	size := containerResources(containerNamed(patched.Object, name))
	c.Logger.InfoContext(ctx, "requested a resize", "job", d.Job, "pod", pod.GetName(), "cpu", size.CPU, "memory", size.Memory)
	return awaitingKubelet
}

const awaitingKubelet = "waiting for the kubelet"

// resizeStatus returns why a pod's training container lacks the resources in its spec, or "". The
// spec is only a request; the status holds what the kubelet has granted.
func resizeStatus(pod *unstructured.Unstructured, trainer map[string]any) string {
	for _, name := range []string{"PodResizePending", "PodResizeInProgress"} {
		if _, c := condition(pod, name); c["status"] == "True" {
			reason, _ := c["reason"].(string)
			message, _ := c["message"].(string)
			return strings.TrimSuffix(cmp.Or(reason, name)+": "+message, ": ")
		}
	}
	spec := containerResources(trainer)
	statuses, _, _ := unstructured.NestedSlice(pod.Object, "status", "containerStatuses")
	for _, s := range statuses {
		if status, _ := s.(map[string]any); status["name"] == trainer["name"] {
			if granted := containerResources(status); differs(spec.CPU, granted.CPU) || differs(spec.Memory, granted.Memory) {
				return awaitingKubelet
			}
		}
	}
	return ""
}

// differs reports whether a value differs by more than rounding from a known (nonzero) reference.
func differs(value, reference float64) bool {
	return reference > 0 && math.Abs(value-reference) > .001*reference
}

// resizedAt is when a pod was last resized in place, by the cluster's book of who changed
// what; the zero time is never.
func resizedAt(pod *unstructured.Unstructured) (last time.Time) {
	for _, f := range pod.GetManagedFields() {
		if f.Subresource == "resize" && f.Time != nil && f.Time.After(last) {
			last = f.Time.Time
		}
	}
	return last
}

// resizePatch sets requests and limits that a pod's training container has, of what the plan
// changes; nil where it has them already. A request keeps its share of its limit, as a pod
// may not change its class of service.
func resizePatch(pod *unstructured.Unstructured, trainer map[string]any, asked, want elastic.Resources) map[string]any {
	has := containerResources(trainer)
	requests, limits := map[string]any{}, map[string]any{}
	for _, r := range []struct {
		name             string
		asked, has, want float64
		text             func(float64) string
	}{
		{"cpu", asked.CPU, has.CPU, want.CPU, func(v float64) string {
			return resource.NewMilliQuantity(int64(math.Ceil(v*1000-1e-6)), resource.DecimalSI).String()
		}},
		{"memory", asked.Memory, has.Memory, want.Memory, func(v float64) string { return resource.NewQuantity(int64(math.Ceil(v)), resource.BinarySI).String() }},
	} {
		if !differs(r.asked, r.want) || !differs(r.has, r.want) {
			continue
		}
		request, limit := amount(trainer, "requests", r.name), amount(trainer, "limits", r.name)
		if limit > 0 {
			limits[r.name] = r.text(r.want)
		}
		switch {
		case request > 0 && limit > 0:
			requests[r.name] = r.text(r.want * min(request/limit, 1))
		case request > 0:
			requests[r.name] = r.text(r.want)
		}
	}
	resources := map[string]any{}
	if len(requests) > 0 {
		resources["requests"] = requests
	}
	if len(limits) > 0 {
		resources["limits"] = limits
	}
	if len(resources) == 0 {
		return nil
	}
	return map[string]any{
		"metadata": map[string]any{"resourceVersion": pod.GetResourceVersion()},
		"spec":     map[string]any{"containers": []any{map[string]any{"name": trainer["name"], "resources": resources}}},
	}
}

// containerResources is what a container may use, else what it asks for. 0 is unknown.
func containerResources(container any) elastic.Resources {
	c, _ := container.(map[string]any)
	get := func(name string) float64 {
		if v := amount(c, "limits", name); v > 0 {
			return v
		}
		return amount(c, "requests", name)
	}
	return elastic.Resources{CPU: get("cpu"), Memory: get("memory"), GPU: gpus(c)}
}

// gpuResource is how the names of resources end that are GPUs, as the device plugins of their
// makers have them: nvidia.com/gpu, amd.com/gpu.
const gpuResource = ".com/gpu"

// gpus of a container. They stand in its limits, and cannot be resized.
func gpus(container map[string]any) (n int) {
	limits, _, _ := unstructured.NestedMap(container, "resources", "limits")
	for name := range limits {
		if strings.HasSuffix(name, gpuResource) {
			n += int(min(amount(container, "limits", name), elastic.MaxGPUs+1))
		}
	}
	return n
}

// amount of a container's limits or requests, in cores or bytes; 0 is none.
func amount(container map[string]any, sort, name string) float64 {
	v, ok, _ := unstructured.NestedFieldNoCopy(container, "resources", sort, name)
	if !ok {
		return 0
	}
	q, err := resource.ParseQuantity(fmt.Sprint(v))
	if err != nil || q.Sign() <= 0 {
		return 0
	}
	return q.AsApproximateFloat64()
}
