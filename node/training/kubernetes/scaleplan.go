package kubernetes

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/karasu-project/karasu/optimizer/elastic"
)

// scalePlanResource is how a running DLRover job is scaled: its master ignores the replica counts
// of its ElasticJob. DLRover ships this CRD up to 0.4, and masters watch it up to 0.5.
var scalePlanResource = schema.GroupVersionResource{Group: "elastic.iml.github.io", Version: "v1alpha1", Resource: "scaleplans"}

// scalePlan of a decision. Its name is the decision's, so that there is one however often it
// is created; it goes when the job does.
func scalePlan(w *workload, d elastic.Decision) *unstructured.Unstructured {
	o, specs := w.object, map[string]any{}
	for role, g := range map[elastic.Role]elastic.Group{elastic.Worker: d.Plan.Workers, elastic.Server: d.Plan.Servers} {
		if g.Replicas == 0 || !w.kind.has(o, role) {
			continue
		}
		spec, n := map[string]any{}, g.Replicas
		if role == elastic.Worker {
			n -= w.kind.leaders(o)
		}
		spec["replicas"] = int64(n)
		pod := map[string]any{}
		if g.Pod.CPU > 0 {
			pod["cpu"] = strconv.FormatFloat(g.Pod.CPU, 'f', -1, 64)
		}
		if g.Pod.Memory > 0 {
			pod["memory"] = strconv.FormatInt(int64(math.Ceil(g.Pod.Memory/(1<<20))), 10) + "Mi"
		}
		if len(pod) > 0 {
			spec["resource"] = pod
		}
		specs[w.kind.roles[role]] = spec
	}
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": scalePlanResource.GroupVersion().String(), "kind": "ScalePlan",
		"metadata": map[string]any{
			"name":   fmt.Sprintf("%s-karasu-%d-%d", o.GetName(), d.Time.Unix(), d.Number),
			"labels": map[string]any{w.kind.jobLabel: o.GetName(), "scale-type": "manual"},
			"ownerReferences": []any{map[string]any{
				"apiVersion": o.GetAPIVersion(), "kind": o.GetKind(), "name": o.GetName(), "uid": string(o.GetUID()),
			}},
		},
		"spec": map[string]any{"ownerJob": o.GetName(), "replicaResourceSpecs": specs},
	}}
}

// Reasons why an ElasticJob is not scaled.
const (
	useBrain       = "; use Karasu as the job's Brain instead (docs/guides/dlrover.md)"
	noScalePlans   = "the cluster has no ScalePlan CRD (removed in DLRover 0.5), so the job cannot be scaled through Kubernetes" + useBrain
	unacknowledged = "the job's master has not accepted the ScalePlan; masters of DLRover 0.6 and later never do" + useBrain
)

// askMaster sends a decision to a job's master, and holds a change of replica counts until the
// master accepts it. Installed CRDs prove nothing: the master's version is that of its image.
func (c *Controller) askMaster(ctx context.Context, w *workload, d elastic.Decision, changes []scaling, a *Advice) error {
	scales := false
	for _, g := range changes {
		scales = scales || *g.asked != g.target
		if reason := overridden(g.role, g.before, *g.asked, g.target); reason != "" {
			a.Outcome, a.Standing = Refused, reason
		}
	}
	if a.Outcome != Applied || d.Kind == elastic.Start && !scales {
		return nil
	}
	plans, plan := c.client.Resource(scalePlanResource).Namespace(w.object.GetNamespace()), scalePlan(w, d)
	action := "get"
	stored, err := plans.Get(ctx, plan.GetName(), metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		action = "create"
		stored, err = plans.Create(ctx, plan, createOptions)
	}
	switch {
	case err != nil && !apierrors.IsNotFound(err):
		a.Outcome, a.Standing = Held, failed
		return explain(verb{action, err}, scalePlanResource)
	case !scales: // pods are resized in place, without the master
	case err != nil:
		a.Outcome, a.Standing = Held, noScalePlans
	case !accepted(stored):
		a.Outcome, a.Standing = Held, unacknowledged
	}
	return nil
}

// accepted reports whether a master has read a ScalePlan. Just before executing one, it rewrites
// the owner reference with blockOwnerDeletion (K8sScalePlanWatcher in DLRover's k8s_watcher.py).
func accepted(plan *unstructured.Unstructured) bool {
	return slices.ContainsFunc(plan.GetOwnerReferences(), func(r metav1.OwnerReference) bool {
		return r.BlockOwnerDeletion != nil && *r.BlockOwnerDeletion
	})
}
