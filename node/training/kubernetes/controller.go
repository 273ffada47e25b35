// Package kubernetes reads training jobs of a cluster, has them decided for, and writes the
// advice to them or carries it out.
//
// It uses the dynamic client on purpose: the typed one compiles hundreds of packages more.
package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/karasu-project/karasu/optimizer/elastic"
)

// Manager is the name under which the cluster keeps what was changed.
const Manager = "karasu-elastic"

// Writes use strict field validation. Otherwise the API server drops fields that a CRD lacks
// and reports success.
var (
	patchOptions  = metav1.PatchOptions{FieldManager: Manager, FieldValidation: metav1.FieldValidationStrict}
	createOptions = metav1.CreateOptions{FieldManager: Manager, FieldValidation: metav1.FieldValidationStrict}
	updateOptions = metav1.UpdateOptions{FieldManager: Manager, FieldValidation: metav1.FieldValidationStrict}
)

// gather collects changes of the cluster that come close together for one look: each asks
// the decider for every job.
const gather = 100 * time.Millisecond

// Decider keeps jobs and decides for them.
type Decider interface {
	// Start keeps a job; one that is kept already stays as it is.
	Start(ctx context.Context, j elastic.Job) error
	// Plan returns what a job should run on within the bounds and for the length that j says, as
	// the last change decided: its number, kind, reason, and what was before. The error wraps
	// elastic.ErrUnknownJob where the job is not kept.
	Plan(ctx context.Context, j elastic.Job) (elastic.Decision, error)
	// Notice takes what happened to jobs that are kept.
	Notice(ctx context.Context, events ...elastic.Event) error
	// Jobs returns the IDs of all jobs that are kept.
	Jobs(ctx context.Context) ([]string, error)
	// Finish ends a job.
	Finish(ctx context.Context, id string) error
}

// Options of a [Controller]. Config and Decider are needed.
type Options struct {
	Config  *rest.Config
	Decider Decider
	// Namespace to look at; empty is all of them.
	Namespace string
	// Cluster names the cluster among those of the decider, in the names of its jobs. With it,
	// jobs whose objects were deleted while no controller ran are ended, too; without, the
	// decider's jobs may be another cluster's.
	Cluster string
	// Apply carries decisions out. Without it they are only written to the objects.
	Apply bool
	// Interval between two looks at decisions, and Retry after an error of the cluster; 0 is
	// 30 s and 5 s.
	Interval, Retry time.Duration
	// Logger is nil for silence.
	Logger *slog.Logger
}

// Controller follows one cluster.
type Controller struct {
	Options
	client dynamic.Interface
	pods   *mirror
	// autoscalers are followed where decisions are carried out.
	autoscalers *mirror
	mirrors     map[*kind]*mirror
	changed     chan struct{}

	// What follows is of Run's goroutine only.
	jobs    map[string]*kind // kept by the decider
	adopted bool             // those that were kept before are among them
	// ids of the jobs of objects, by UID.
	ids map[string]string
	// last is the advice that was given last, by job; resized is the last resize, by pod UID.
	last    map[string]Advice
	resized map[string]resizeAttempt
	events  map[string]adviceEvent // by job
	told    map[elastic.Event]bool
	said    map[string]string // what went wrong, by what it was about
	saidMu  sync.Mutex
}

// New returns a controller. It asks nothing of the cluster yet.
func New(o Options) (*Controller, error) {
	if o.Interval == 0 {
		o.Interval = 30 * time.Second
	}
	if o.Retry == 0 {
		o.Retry = 5 * time.Second
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	client, err := dynamic.NewForConfig(o.Config)
	if err != nil {
		return nil, fmt.Errorf("kubeconfig: %w", err)
	}
	c := &Controller{
		Options: o, client: client, mirrors: map[*kind]*mirror{}, changed: make(chan struct{}, 1),
		jobs: map[string]*kind{}, ids: map[string]string{}, last: map[string]Advice{}, events: map[string]adviceEvent{}, resized: map[string]resizeAttempt{}, told: map[elastic.Event]bool{}, said: map[string]string{},
	}
	follow := func(what string, r schema.GroupVersionResource) *mirror {
		return &mirror{
			client: client.Resource(r).Namespace(o.Namespace), resource: r, retry: o.Retry, limit: maxObjects, changed: c.changed,
			say: func(err error) { c.say("watch "+what, err) },
		}
	}
	for _, k := range kinds {
		c.mirrors[k] = follow(k.name, k.resource)
	}
	c.pods, c.autoscalers = follow("pods", podResource), follow("autoscalers", autoscalerResource)
	return c, nil
}

// say logs what went wrong with something, once until it is something else or nothing.
func (c *Controller) say(about string, err error) {
	c.saidMu.Lock()
	defer c.saidMu.Unlock()
	if err == nil {
		delete(c.said, about)
		return
	}
	if text := err.Error(); c.said[about] != text {
		c.said[about] = text
		c.Logger.Warn(text)
	}
}

// Run follows the cluster until the context ends.
func (c *Controller) Run(ctx context.Context) {
	var watches sync.WaitGroup
	defer watches.Wait()
	for _, m := range c.mirrors {
		watches.Go(func() { m.run(ctx) })
	}
	watches.Go(func() { c.pods.run(ctx) })
	if c.Apply {
		watches.Go(func() { c.autoscalers.run(ctx) })
	}
	tick := time.NewTicker(c.Interval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-c.changed:
			select {
			case <-ctx.Done():
				return
			case <-time.After(gather):
			}
		}
		c.look(ctx)
	}
}

// look brings decider and cluster together once. What fails is said, and tried at the next.
func (c *Controller) look(ctx context.Context) {
	pods, _ := c.pods.all()
	in := map[string][]*unstructured.Unstructured{} // pods by namespace
	for _, pod := range pods {
		in[pod.GetNamespace()] = append(in[pod.GetNamespace()], pod)
	}
	told := map[elastic.Event]bool{}
	c.adopt(ctx)
	for _, k := range kinds {
		objects, listed := c.mirrors[k].all()
		if !listed {
			continue
		}
		here := map[string]bool{}
		for _, o := range objects {
			if _, ok := o.GetAnnotations()[Annotation]; !ok || k.ended(o) || o.GetDeletionTimestamp() != nil {
				continue
			}
			w, err := newWorkload(c.Cluster, k, o)
			id := c.id(k, o, w)
			if err == nil && here[id] {
				err = fmt.Errorf("annotation %s: another %s uses the job name %s; choose a different name", Annotation, k.name, id)
				id += " of " + o.GetName() // as which it is said
			}
			here[id] = true
			if err == nil {
				err = c.drive(ctx, w, w.pods(in[o.GetNamespace()]), told)
			}
			if ctx.Err() != nil {
				return
			}
			if err != nil {
				err = fmt.Errorf("%s %s/%s: %w", k.name, o.GetNamespace(), o.GetName(), err)
			}
			c.say(id, err)
		}
		c.finish(ctx, k, here)
	}
	c.told = told
	here := map[string]bool{}
	for _, pod := range pods {
		here[string(pod.GetUID())] = true
	}
	maps.DeleteFunc(c.ids, func(_, id string) bool { return c.jobs[id] == nil })
	maps.DeleteFunc(c.resized, func(uid string, _ resizeAttempt) bool { return !here[uid] })
}

// id is the job of an object, the one that it had before where the object cannot be read:
// w is nil then.
func (c *Controller) id(k *kind, o *unstructured.Unstructured, w *workload) string {
	uid := string(o.GetUID())
	if w != nil {
		c.ids[uid] = w.job.ID
	}
	if id, ok := c.ids[uid]; ok {
		return id
	}
	return jobID(c.Cluster, k, o, "")
}

// drive tells the decider of one workload with its pods and does what it decided. Events that
// were told are added to told.
func (c *Controller) drive(ctx context.Context, w *workload, pods []*unstructured.Unstructured, told map[elastic.Event]bool) error {
	id := w.job.ID
	if c.jobs[id] == nil {
		if w.kind.paused(w.object) {
			return errors.New(paused + "; waiting until it resumes")
		}
		job := w.job
		if _, known := c.remembered(ctx, w); w.choose && !known { // else it runs already
			job.Current.Workers.Replicas = 0
			job.NoGPU = job.Current.Workers.Pod.GPU == 0 // the pod template requests none
		}
		if err := c.Decider.Start(ctx, job); err != nil {
			return err
		}
		c.jobs[id] = w.kind
	}
	d, err := c.plan(ctx, w.job)
	if err != nil {
		return err
	}
	events, news := w.events(pods, d, time.Now()), []elastic.Event(nil)
	for _, e := range events {
		if !c.told[once(e)] {
			news = append(news, e)
		}
	}
	if len(news) > 0 {
		if err := c.Decider.Notice(ctx, news...); err != nil {
			return err
		}
		if d, err = c.plan(ctx, w.job); err != nil {
			return err
		}
	}
	for _, e := range events {
		told[once(e)] = true
	}
	a, err := c.settle(ctx, w, d, pods)
	if a.Standing != "" && a.Standing != c.last[id].Standing {
		c.Logger.InfoContext(ctx, "plan not applied", "job", id, "outcome", a.Outcome, "reason", a.Standing)
	}
	c.last[id] = a
	unsaid := c.advise(ctx, w, a)
	if err != nil && unsaid != nil {
		return fmt.Errorf("%w; writing the recommendation also failed: %w", err, unsaid)
	}
	return errors.Join(err, unsaid, w.warning)
}

// plan asks for the last decision. A job that was ended from elsewhere is started again at
// the next look.
func (c *Controller) plan(ctx context.Context, j elastic.Job) (elastic.Decision, error) {
	d, err := c.Decider.Plan(ctx, j)
	if errors.Is(err, elastic.ErrUnknownJob) {
		delete(c.jobs, j.ID)
	}
	return d, err
}

// once is what makes an event the same: the limit of its pod may have changed since.
func once(e elastic.Event) elastic.Event {
	e.Memory = 0
	return e
}

// finish ends the jobs of a kind that are no longer here.
func (c *Controller) finish(ctx context.Context, k *kind, here map[string]bool) {
	for id, of := range c.jobs {
		if of != k || here[id] {
			continue
		}
		if err := c.Decider.Finish(ctx, id); err != nil && !errors.Is(err, elastic.ErrUnknownJob) {
			c.say(id, fmt.Errorf("job %s: %w", id, err))
			continue
		}
		c.say(id, nil)
		delete(c.jobs, id)
		delete(c.last, id)
		delete(c.events, id)
	}
}
