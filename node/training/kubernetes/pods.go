package kubernetes

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/karasu-project/karasu/optimizer/elastic"
)

// pods are those of a namespace that are the workload's.
func (w *workload) pods(all []*unstructured.Unstructured) (out []*unstructured.Unstructured) {
	for _, pod := range all {
		if _, ok := w.role(pod); ok {
			out = append(out, pod)
		}
	}
	return out
}

// role of a pod in a workload; not ok if it is none of its pods.
func (w *workload) role(pod *unstructured.Unstructured) (role elastic.Role, ok bool) {
	labels := pod.GetLabels()
	if pod.GetNamespace() != w.object.GetNamespace() {
		return "", false
	}
	if w.kind.custom {
		if labels[w.kind.jobLabel] != w.object.GetName() {
			return "", false
		}
		is := func(name string) bool { return strings.EqualFold(labels[w.kind.roleLabel], name) }
		for role, name := range w.kind.roles {
			if is(name) {
				return role, true
			}
		}
		return elastic.Worker, slices.ContainsFunc(w.kind.leads, is)
	}
	for name, value := range w.selector {
		if labels[name] != value {
			return "", false
		}
	}
	return elastic.Worker, len(w.selector) > 0
}

// events is what pods' statuses tell of their job, in the order of the times that they tell,
// so that the same status read twice is the same event. Where pods of the plan that was
// decided last have no room, that is one event a role.
func (w *workload) events(pods []*unstructured.Unstructured, d elastic.Decision, now time.Time) (out []elastic.Event) {
	waiting := map[elastic.Role]elastic.Event{}
	placed := map[elastic.Role]int{}
	for _, pod := range pods {
		role, ok := w.role(pod)
		if !ok {
			continue
		}
		out = append(out, w.troubles(pod, role, now)...)
		if pod.GetDeletionTimestamp() != nil {
			continue // it neither runs nor waits
		}
		phase, _, _ := unstructured.NestedString(pod.Object, "status", "phase")
		since, scheduled := condition(pod, "PodScheduled")
		switch {
		case phase == "Pending" && scheduled["status"] == "False" && scheduled["reason"] == "Unschedulable":
			e, at := waiting[role], timeOf(since, pod, now)
			first := cmp.Or(at.Compare(e.Time), cmp.Compare(pod.GetName(), e.Pod)) < 0
			if e.Pods++; e.Pods == 1 || first {
				e.Pod, e.Time = pod.GetName(), at
			}
			waiting[role] = e
		case phase != "Succeeded" && phase != "Failed":
			placed[role]++
		}
	}
	for role, e := range waiting {
		planned := d.Plan.Workers.Replicas
		if role == elastic.Server {
			planned = d.Plan.Servers.Replicas
		}
		if placed[role] >= planned {
			continue // they wait for more than was planned
		}
		// Of this plan they can tell since it was made only.
		if made := d.Time.Add(time.Millisecond); e.Time.Before(made) {
			e.Time = made
		}
		e.Job, e.Role, e.Kind = w.job.ID, role, elastic.Pending
		out = append(out, e)
	}
	out = slices.DeleteFunc(out, func(e elastic.Event) bool { return e.Validate() != nil })
	slices.SortFunc(out, func(a, b elastic.Event) int {
		return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.Role, b.Role), cmp.Compare(a.Pod, b.Pod))
	})
	return out
}

// troubles are what happened to one pod.
func (w *workload) troubles(pod *unstructured.Unstructured, role elastic.Role, now time.Time) (out []elastic.Event) {
	event := elastic.Event{Job: w.job.ID, Role: role, Pod: pod.GetName()}
	trainer := w.trainerIn(pod, role)
	statuses, _, _ := unstructured.NestedSlice(pod.Object, "status", "containerStatuses")
	for _, s := range statuses {
		status, _ := s.(map[string]any)
		if status["name"] != trainer["name"] {
			continue // more memory for the trainer would not help a sidecar
		}
		for _, state := range []string{"lastState", "state"} {
			ended, _, _ := unstructured.NestedMap(status, state, "terminated")
			if ended["reason"] != "OOMKilled" {
				continue
			}
			at, _ := ended["finishedAt"].(string)
			e := event
			e.Kind, e.Time, e.Memory = elastic.OutOfMemory, timeOf(at, pod, now), containerResources(trainer).Memory
			if granted := containerResources(status).Memory; differs(e.Memory, granted) {
				e.Memory = granted // a resize has not taken effect
			} else if resizedAt(pod).After(e.Time) {
				e.Memory = 0 // it had another limit then
			}
			out = append(out, e)
		}
	}
	reason, _, _ := unstructured.NestedString(pod.Object, "status", "reason")
	since, disruption := condition(pod, "DisruptionTarget")
	if reason == "Evicted" || disruption["status"] == "True" {
		e := event
		e.Kind, e.Time, e.Pods = elastic.Evicted, timeOf(since, pod, now), 1
		out = append(out, e)
	}
	return out
}

// condition of a pod, and since when it is so.
func condition(pod *unstructured.Unstructured, kind string) (since string, c map[string]any) {
	conditions, _, _ := unstructured.NestedSlice(pod.Object, "status", "conditions")
	for _, v := range conditions {
		if c, ok := v.(map[string]any); ok && c["type"] == kind {
			since, _ = c["lastTransitionTime"].(string)
			return since, c
		}
	}
	return "", nil
}

// maxSkew is how far the cluster's clock may be ahead: half of what deciders take.
const maxSkew = 5 * time.Minute

// timeOf is a time that a status tells, else the pod's creation. It is not far ahead of now.
func timeOf(at string, pod *unstructured.Unstructured, now time.Time) time.Time {
	t, err := time.Parse(time.RFC3339, at)
	if err != nil {
		t = pod.GetCreationTimestamp().Time
	}
	if t.Sub(now) > maxSkew {
		t = now
	}
	return t.UTC()
}
