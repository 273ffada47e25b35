package kubernetes

import (
	"context"
	"encoding/json"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/karasu-project/karasu/optimizer/elastic"
)

// anything is the number before a change where any will do.
const anything = -1

// remembered is the last advice to a workload: this controller's, or what one before it
// wrote to the object.
func (c *Controller) remembered(ctx context.Context, w *workload) (Advice, bool) {
	if a, ok := c.last[w.job.ID]; ok {
		return a, true
	}
	if w.kind.advisedByEvent {
		return parseAdvice(w.job.ID, c.adviceInEvent(ctx, w))
	}
	return parseAdvice(w.job.ID, adviceOn(w.kind, w.object))
}

// settle decides what becomes of a decision and returns the advice that says so. Where it
// is carried out, a workload goes from what it asked for to what the plan says; where somebody
// else has set another number meanwhile, it stays. An error is one that may pass.
func (c *Controller) settle(ctx context.Context, w *workload, d elastic.Decision, pods []*unstructured.Unstructured) (Advice, error) {
	last, known := c.remembered(ctx, w)
	if known && last.settles(d) {
		if c.Apply && last.Number == d.Number && c.left(w) == "" {
			last.awaitResize(c.resize(ctx, w, d, pods)) // including pods started since
		}
		return last, nil
	}
	a := newAdvice(w, d)
	if !c.Apply {
		return a, nil
	}
	var resizing string
	if a.Standing = c.left(w); a.Standing == "" {
		resizing = c.resize(ctx, w, d, pods)
		a.Standing = w.rigid(d)
	}
	var err error
	if a.Outcome = Held; a.Standing == "" {
		a.Outcome = Applied
		err = c.carryOut(ctx, w, d, last, &a)
	}
	if a.Outcome == Held && known { // what it was before stays what it should be later
		a.Workers, a.Servers = last.Workers, last.Servers
	}
	if a.Outcome == Applied {
		err = c.replace(ctx, w, d, pods, &a)
	}
	a.awaitResize(resizing)
	return a, err
}

// scaling is a change of one role's replica count.
type scaling struct {
	role           elastic.Role
	before, target int
	least, most    int
	// asked points to the count that the advice records.
	asked *int
}

// carryOut scales a workload and records the outcome in the advice. The last advice is the
// zero value if there is none.
func (c *Controller) carryOut(ctx context.Context, w *workload, d elastic.Decision, last Advice, a *Advice) error {
	changes := w.scalings(d, last, a)
	if w.kind.scalePlans {
		if err := c.askMaster(ctx, w, d, changes, a); err != nil || a.Outcome != Applied {
			return err
		}
	}
	for _, g := range changes {
		now, standing, err := c.scale(ctx, w, g.role, g.before, g.target)
		if err != nil {
			a.Outcome, a.Standing = Held, failed
			return err
		}
		if standing == paused {
			a.Outcome, a.Standing = Held, standing
			return nil
		}
		if *g.asked = now; standing != "" {
			a.Outcome, a.Standing = Refused, standing
		}
	}
	return nil
}

// scalings returns the changes that a decision calls for, and records refusals in the advice.
func (w *workload) scalings(d elastic.Decision, last Advice, a *Advice) (changes []scaling) {
	for _, g := range []scaling{
		{elastic.Worker, d.Before.Workers.Replicas, d.Plan.Workers.Replicas, max(1, w.job.Bounds.MinWorkers), w.job.Bounds.MaxWorkers, &a.Workers},
		{elastic.Server, d.Before.Servers.Replicas, d.Plan.Servers.Replicas, max(1, w.job.Bounds.MinServers), w.job.Bounds.MaxServers, &a.Servers},
	} {
		switch {
		case w.kind.trainer || !w.kind.has(w.object, g.role) || g.role == elastic.Server && g.target == 0:
			continue
		case g.target < g.least || g.most > 0 && g.target > g.most:
			a.Outcome, a.Standing = Refused, fmt.Sprintf("%d %s replicas are not between %d and %d", g.target, g.role, g.least, g.most)
			continue
		case last.tried() && last.planned(g.role) == g.target:
			// Only another number is a reason to change what somebody else has set since.
			if now := *g.asked; now != g.target {
				a.Outcome, a.Standing = Refused, fmt.Sprintf("another client set %d %s replicas, and the planned count is still %d", now, g.role, g.target)
				*g.asked = last.count(g.role)
			}
			continue
		case last.count(g.role) > 0:
			g.before = last.count(g.role)
		case w.choose && d.Kind == elastic.Start, g.most > 0 && *g.asked > g.most:
			g.before = anything
		case d.Kind == elastic.Start:
			g.before = g.target // it is kept
		}
		changes = append(changes, g)
	}
	return changes
}

// Why a plan is held.
const (
	paused       = "the job is paused (suspended or scaled to 0 workers)"
	failed       = "a request failed; see the controller's log"
	underKueue   = "Kueue manages the job, and would queue it again after a change"
	serversFixed = "the parameter servers of a running TFJob cannot be scaled"
)

// kueueLabel names the queue of a job that Kueue manages.
const kueueLabel = "kueue.x-k8s.io/queue-name"

// left says why a workload is left alone altogether; empty if it is not.
func (c *Controller) left(w *workload) string {
	if w.kind.paused(w.object) {
		return paused
	}
	if w.object.GetLabels()[kueueLabel] != "" {
		return underKueue
	}
	return c.autoscaled(w)
}

// rigid returns why a workload cannot take the plan's replica counts, or "" if it can.
func (w *workload) rigid(d elastic.Decision) string {
	planned, servers := d.Plan.Servers.Replicas, w.asked(elastic.Server)
	switch {
	case w.kind.fixedServers && planned > 0 && servers > 0 && planned != servers:
		return serversFixed
	case w.kind.fixed != nil && d.Plan.Workers.Replicas != w.asked(elastic.Worker):
		return w.kind.fixed(w.object)
	}
	return ""
}

// overridden describes a replica count that another writer changed, or returns "" if none did.
func overridden(role elastic.Role, before, now, target int) string {
	if before == anything || now == before || now == target {
		return ""
	}
	return fmt.Sprintf("another client set %d %s replicas; the plan was to scale from %d to %d", now, role, before, target)
}

// scale sets the number of pods of a role to the target if it is what it was before, and
// returns what it is then.
func (c *Controller) scale(ctx context.Context, w *workload, role elastic.Role, before, target int) (now int, standing string, err error) {
	parts, part := []string{"scale"}, "scale"
	if w.kind.custom {
		parts, part = nil, ""
	}
	name := w.object.GetName()
	for try := 1; ; try++ {
		o, err := c.resource(w).Get(ctx, name, metav1.GetOptions{}, parts...)
		if err != nil {
			return 0, "", subresource(err, "get", w.kind, part)
		}
		if w.kind.custom {
			now = w.kind.count(o, role)
		} else {
			n, _, _ := unstructured.NestedInt64(o.Object, "spec", "replicas") // absent is 0
			now = int(n)
		}
		switch {
		case now == target:
			return now, "", nil
		case now == 0 && role == elastic.Worker, w.kind.custom && w.kind.paused(o): // a moment ago
			return now, paused, nil
		}
		if reason := overridden(role, before, now, target); reason != "" {
			return now, reason, nil
		}
		if w.kind.custom {
			n := target
			if role == elastic.Worker {
				n -= w.kind.leaders(o)
			}
			err = c.patchReplicas(ctx, w, o.GetResourceVersion(), role, n)
		} else {
			if err := unstructured.SetNestedField(o.Object, int64(target), "spec", "replicas"); err != nil {
				return now, "", fmt.Errorf("scale: %w", err)
			}
			_, err = c.resource(w).Update(ctx, o, updateOptions, parts...)
			err = subresource(err, "update", w.kind, part)
		}
		if err == nil {
			c.Logger.Info("scaled", "job", w.job.ID, "role", role, "from", now, "to", target)
			return target, "", nil
		}
		if !apierrors.IsConflict(err) || try == attempts {
			return now, "", err
		}
	}
}

// patchReplicas changes the number of a role in a custom object of that version only.
func (c *Controller) patchReplicas(ctx context.Context, w *workload, version string, role elastic.Role, n int) error {
	patch := map[string]any{"metadata": map[string]any{"resourceVersion": version}}
	if err := unstructured.SetNestedField(patch, int64(n), w.kind.field(role, "replicas")...); err != nil {
		return err
	}
	raw, err := json.Marshal(patch)
	if err != nil {
		return err
	}
	_, err = c.resource(w).Patch(ctx, w.object.GetName(), types.MergePatchType, raw, patchOptions)
	return subresource(err, "patch", w.kind, "")
}
