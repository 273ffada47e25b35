package kubernetes

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"github.com/karasu-project/karasu/optimizer/elastic"
)

// attempts at a write, each after a fresh read, before the next look tries again.
const attempts = 5

// Outcome of a decision.
type Outcome string

// Outcomes.
const (
	// Advised: nobody asked to carry it out.
	Advised Outcome = "advised"
	// Applied: it was carried out.
	Applied Outcome = "applied"
	// Refused: it was not carried out and is not tried again; the next decision is.
	Refused Outcome = "refused"
	// Held: it is carried out as soon as what keeps it from that is gone.
	Held Outcome = "held"
)

// Advice is what is written to an object, in JSON. It is also all that a controller that
// starts again needs to remember of an object.
type Advice struct {
	// Job is the name that the decider has for it.
	Job string `json:"job"`
	// Number of the decision, Kind and Time as in elastic.Decision.
	Number  int          `json:"number"`
	Kind    elastic.Kind `json:"kind"`
	Time    time.Time    `json:"time"`
	Plan    elastic.Plan `json:"plan"`
	Reason  string       `json:"reason"`
	Outcome Outcome      `json:"outcome"`
	// Standing is why the plan was refused or held.
	Standing string `json:"not_applied,omitempty"`
	// Workers and Servers are how many the object asked for when this was written: who finds
	// others later knows that somebody else set them.
	Workers int `json:"asked_workers"`
	Servers int `json:"asked_servers,omitempty"`
	// ResizePending is set if the outcome is [Held] only because pods do not have the planned
	// CPU or memory yet.
	ResizePending bool `json:"resize_pending,omitempty"`
}

// awaitResize holds otherwise applied advice while there is a reason, and releases it afterwards.
func (a *Advice) awaitResize(reason string) {
	if a.Outcome != Applied && !a.ResizePending {
		return
	}
	a.Outcome, a.Standing, a.ResizePending = Applied, reason, reason != ""
	if a.ResizePending {
		a.Outcome = Held
	}
}

// newAdvice is advice to a workload, nothing of which is carried out.
func newAdvice(w *workload, d elastic.Decision) Advice {
	return Advice{
		Job: w.job.ID, Number: d.Number, Kind: d.Kind, Time: d.Time.UTC().Truncate(time.Second), Plan: d.Plan, Reason: d.Reason, Outcome: Advised,
		Workers: w.asked(elastic.Worker), Servers: w.asked(elastic.Server),
	}
}

// tried tells that the advice was carried out or refused, and is not to be tried again.
func (a Advice) tried() bool { return a.Outcome == Applied || a.Outcome == Refused || a.ResizePending }

// settles tells that a decision is the advice's, or an older one, and not to be tried again.
// A decider that lost its memory counts from 1 again, so times come first.
func (a Advice) settles(d elastic.Decision) bool {
	if !a.tried() {
		return false
	}
	at := d.Time.UTC().Truncate(time.Second)
	return at.Before(a.Time) || at.Equal(a.Time) && d.Number <= a.Number
}

// planned is how many pods of a role were advised.
func (a Advice) planned(role elastic.Role) int {
	if role == elastic.Server {
		return a.Plan.Servers.Replicas
	}
	return a.Plan.Workers.Replicas
}

// count is how many pods of a role the object asked for.
func (a Advice) count(role elastic.Role) int {
	if role == elastic.Server {
		return a.Servers
	}
	return a.Workers
}

// parseAdvice reads the advice to a job; not ok where there is none that can be one, or it
// was copied from another object.
func parseAdvice(job, text string) (a Advice, ok bool) {
	if len(text) > maxAdvice || json.Unmarshal([]byte(text), &a) != nil {
		return Advice{}, false
	}
	switch a.Outcome {
	case Advised, Applied, Refused, Held:
	default:
		return Advice{}, false
	}
	if a.Job != job || a.Number < 1 || a.Workers < 0 || a.Servers < 0 || a.Plan.Validate() != nil {
		return Advice{}, false
	}
	return a, true
}

// maxAdvice bounds advice in bytes: all annotations of an object may be as long together.
const maxAdvice = 256 << 10

// adviceOn is the text of the advice on an object of a kind.
func adviceOn(k *kind, o *unstructured.Unstructured) string {
	if !k.custom {
		return o.GetAnnotations()[AdviceAnnotation]
	}
	for _, v := range k.conditions(o) {
		if m, ok := v.(map[string]any); ok && m["type"] == AdviceCondition {
			text, _ := m["message"].(string)
			return text
		}
	}
	return ""
}

// resource is where objects like a workload's are kept.
func (c *Controller) resource(w *workload) dynamic.ResourceInterface {
	return c.client.Resource(w.kind.resource).Namespace(w.object.GetNamespace())
}

// advise writes advice to the object, if it is not there. It uses the status or an Event,
// so that whoever may advise need not be allowed to change what runs.
func (c *Controller) advise(ctx context.Context, w *workload, a Advice) error {
	raw, err := json.Marshal(a)
	if err != nil {
		return err
	}
	text := string(raw)
	if w.kind.advisedByEvent {
		return c.adviseByEvent(ctx, w, text)
	}
	if !w.kind.custom {
		if adviceOn(w.kind, w.object) == text {
			return nil
		}
		return c.patchStatus(ctx, w, map[string]any{"metadata": map[string]any{"annotations": map[string]any{AdviceAnnotation: text}}})
	}
	conditions := w.kind.conditions(w.object)
	if adviceOn(w.kind, w.object) == text && isAdvice(conditions[0]) {
		return nil
	}
	// The advice goes first, because kubectl shows the last condition as a Kubeflow job's state.
	status := map[string]any{"conditions": append([]any{map[string]any{
		"type": AdviceCondition, "status": "True", "reason": conditionReason(a.Outcome), "message": text,
		"lastTransitionTime": a.Time.Format(time.RFC3339),
	}}, slices.DeleteFunc(conditions, isAdvice)...)}
	if w.kind.nestedStatus {
		status["replicaStatuses"] = map[string]any{} // required; merging it keeps the operator's entries
		status = map[string]any{"status": status}
	}
	err = c.patchStatus(ctx, w, map[string]any{"metadata": map[string]any{"resourceVersion": w.object.GetResourceVersion()}, "status": status})
	if apierrors.IsConflict(err) {
		return nil // the watch delivers the newer object, which triggers another attempt
	}
	return err
}

func isAdvice(condition any) bool {
	m, ok := condition.(map[string]any)
	return ok && m["type"] == AdviceCondition
}

// conditionReason is an outcome in the form that reasons of conditions have.
func conditionReason(o Outcome) string {
	switch o {
	case Applied:
		return "Applied"
	case Refused:
		return "Refused"
	case Held:
		return "Held"
	}
	return "Advised"
}

func (c *Controller) patchStatus(ctx context.Context, w *workload, patch map[string]any) error {
	raw, err := json.Marshal(patch)
	if err != nil {
		return err
	}
	_, err = c.resource(w).Patch(ctx, w.object.GetName(), types.MergePatchType, raw, patchOptions, "status")
	return subresource(err, "patch", w.kind, "status")
}

// subresource says which verb on which part of an object failed. Conflicts stay as they are.
func subresource(err error, name string, k *kind, part string) error {
	if err == nil || apierrors.IsConflict(err) {
		return err
	}
	r := k.resource
	if part != "" {
		r.Resource += "/" + part
	}
	return explain(verb{name, err}, r)
}
