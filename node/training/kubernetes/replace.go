package kubernetes

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/karasu-project/karasu/optimizer/elastic"
)

// evictionTimeout bounds an eviction: about a budget that is new, the cluster has the client
// wait and ask again many times.
const evictionTimeout = 5 * time.Second

// replace evicts the pods that a plan says to start again elsewhere, as draining a node does:
// whoever made them makes others, and disruption budgets hold. What a budget keeps is tried
// again as long as the plan stands.
func (c *Controller) replace(ctx context.Context, w *workload, d elastic.Decision, pods []*unstructured.Unstructured, a *Advice) error {
	ctx, cancel := context.WithTimeout(ctx, evictionTimeout)
	defer cancel()
	for _, pod := range pods {
		name := pod.GetName()
		if !slices.Contains(d.Plan.Replace, name) || pod.GetDeletionTimestamp() != nil || pod.GetCreationTimestamp().After(d.Time) {
			continue // one that came since, perhaps of the same name, is not meant
		}
		if reason := w.indispensable(pod); reason != "" {
			a.Outcome, a.Standing = Refused, fmt.Sprintf("straggler %s was not evicted: %s", name, reason)
			continue
		}
		eviction := &unstructured.Unstructured{Object: map[string]any{
			"apiVersion": "policy/v1", "kind": "Eviction",
			"metadata":      map[string]any{"name": name, "namespace": pod.GetNamespace()},
			"deleteOptions": map[string]any{"preconditions": map[string]any{"uid": string(pod.GetUID())}},
		}}
		_, err := c.client.Resource(podResource).Namespace(pod.GetNamespace()).Create(ctx, eviction, createOptions, "eviction")
		switch {
		case apierrors.IsTooManyRequests(err):
			a.Outcome, a.Standing = Held, fmt.Sprintf("a disruption budget blocks eviction of pod %s", name)
		case apierrors.IsNotFound(err), apierrors.IsConflict(err): // it is gone
		case err != nil:
			a.Outcome, a.Standing = Held, failed
			r := podResource
			r.Resource += "/eviction"
			return explain(verb{"create", err}, r)
		default:
			c.Logger.Info("evicted a straggler", "job", a.Job, "pod", name)
		}
	}
	return nil
}

// indispensable returns why a job might not survive the loss of a pod, or "" if it would.
func (w *workload) indispensable(pod *unstructured.Unstructured) string {
	if w.kind.fixed != nil && w.kind.fixed(w.object) != "" {
		return "the job is not elastic"
	}
	role := pod.GetLabels()[w.kind.roleLabel]
	if slices.ContainsFunc(w.kind.leads, func(lead string) bool { return strings.EqualFold(role, lead) }) {
		return "it is the job's " + role
	}
	policy, ok, _ := unstructured.NestedMap(w.object.Object, "spec", "elasticPolicy")
	if ok && policy["rdzvHost"] == nil && pod.GetName() == w.object.GetName()+"-worker-0" {
		return "it hosts the rendezvous" // the operator's default
	}
	return ""
}
