package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/tools/cache"
)

const (
	// pageSize is the maximum number of objects in one list response.
	pageSize = 500
	// maxObjects bounds the cached objects of one resource.
	maxObjects = 50_000
)

var errListExpired = errors.New("the list has expired")

var errTooMany = fmt.Errorf("more than %d objects; select one namespace with --namespace", maxObjects)

// mirror caches all objects of one resource. It is the store of a client-go reflector, and
// adds a size limit, change notifications and error reporting.
type mirror struct {
	client   dynamic.ResourceInterface
	resource schema.GroupVersionResource
	retry    time.Duration
	limit    int
	// changed is signalled, without blocking, whenever the cache changes.
	changed chan<- struct{}
	// say reports an error; nil reports recovery.
	say func(error)

	mu      sync.Mutex
	objects map[types.UID]*unstructured.Unstructured // nil until the first complete list
	relist  context.CancelFunc
}

// all returns the cached objects, oldest first, and whether a list has completed. Callers must
// not modify the objects.
func (m *mirror) all() ([]*unstructured.Unstructured, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.SortedFunc(maps.Values(m.objects), func(a, b *unstructured.Unstructured) int {
		return cmp.Or(a.GetCreationTimestamp().Compare(b.GetCreationTimestamp().Time), cmp.Compare(a.GetUID(), b.GetUID()))
	}), m.objects != nil
}

// run maintains the cache until the context ends. Retrying also picks up a CRD installed later.
func (m *mirror) run(ctx context.Context) {
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		ctx, m.relist = context.WithCancel(ctx)
		defer m.relist()
		// The source reports errors itself, including those that the reflector retries silently.
		_ = cache.NewReflector(m.source(), &unstructured.Unstructured{}, m, 0).ListAndWatchWithContext(ctx)
	}, m.retry)
}

// source lists in pages, so that the limit takes effect before all objects are in memory.
func (m *mirror) source() cache.ListerWatcher {
	report := func(ctx context.Context, name string, err error) error {
		if err != nil && ctx.Err() == nil {
			m.say(explain(verb{name, err}, m.resource))
		}
		return err
	}
	listed := 0
	return cache.ToListWatcherWithWatchListSemantics(&cache.ListWatch{
		ListWithContextFunc: func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) {
			page, err := m.client.List(ctx, metav1.ListOptions{Limit: pageSize, Continue: o.Continue})
			if apierrors.IsResourceExpired(err) {
				// After that error, client-go asks for all objects at once, and would take the first page for them.
				return nil, errListExpired
			}
			if err == nil {
				if listed += len(page.Items); listed > m.limit {
					err = errTooMany
				}
			}
			return page, report(ctx, "list", err)
		},
		WatchFuncWithContext: func(ctx context.Context, o metav1.ListOptions) (watch.Interface, error) {
			w, err := m.client.Watch(ctx, o)
			if err == nil {
				m.say(nil)
			}
			return w, report(ctx, "watch", err)
		},
	}, m)
}

// IsWatchListSemanticsUnSupported turns off streaming lists, which the reflector buffers without a limit.
func (*mirror) IsWatchListSemanticsUnSupported() bool { return true }

// Add implements [cache.ReflectorStore], as do Update, Delete, Replace and Resync.
func (m *mirror) Add(o any) error                   { return m.store(watch.Added, false, o) }
func (m *mirror) Update(o any) error                { return m.store(watch.Modified, false, o) }
func (m *mirror) Delete(o any) error                { return m.store(watch.Deleted, false, o) }
func (m *mirror) Replace(all []any, _ string) error { return m.store(watch.Added, true, all...) }
func (*mirror) Resync() error                       { return nil }

// store applies an event to objects, after emptying the cache if reset is set.
func (m *mirror) store(event watch.EventType, reset bool, objects ...any) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if reset {
		m.objects = make(map[types.UID]*unstructured.Unstructured, len(objects))
	}
	for _, v := range objects {
		switch o, ok := v.(*unstructured.Unstructured); {
		case !ok:
			return fmt.Errorf("unexpected object of type %T", v)
		case event == watch.Deleted:
			delete(m.objects, o.GetUID())
		default:
			m.objects[o.GetUID()] = o
		}
	}
	if len(m.objects) > m.limit {
		m.relist() // which reports the error
	}
	select {
	case m.changed <- struct{}{}:
	default:
	}
	return nil
}

// verb says what was asked of the API server when it failed.
type verb struct {
	name string
	error
}

func (v verb) Unwrap() error { return v.error }

// explain makes one line of an API server's answer: which verb on which resource, and what
// to do.
func explain(err error, r schema.GroupVersionResource) error {
	what, name := r.GroupResource().String(), "read"
	if resource, part, ok := strings.Cut(r.Resource, "/"); ok {
		what = schema.GroupResource{Group: r.Group, Resource: resource}.String() + "/" + part
	}
	var v verb
	if errors.As(err, &v) {
		name = v.name
	}
	switch {
	case apierrors.IsForbidden(err):
		return fmt.Errorf("permission denied to %s %s; grant it, see scripts/kubernetes/rbac.yaml: %w", name, what, err)
	case apierrors.IsUnauthorized(err):
		return fmt.Errorf("authentication failed (%s %s); renew the kubeconfig's credentials: %w", name, what, err)
	case apierrors.IsNotFound(err) && name == "list":
		return fmt.Errorf("the cluster has no %s; skipping them until the CRD is installed", what)
	}
	return fmt.Errorf("%s %s: %w", name, what, err)
}
