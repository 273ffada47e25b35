package kubernetes

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/karasu-project/karasu/node/training/kubernetes/kubetest"
)

// testObjectLimit: a mirror reports when it exceeds its limit, and recovers below it.
func testObjectLimit(t *testing.T, c *kubetest.Cluster) {
	var exceeded atomic.Bool
	m := &mirror{
		client: c.Admin.Resource(podResource).Namespace(c.Namespace), resource: podResource, retry: 50 * time.Millisecond, limit: 1,
		say: func(err error) { exceeded.Store(errors.Is(err, errTooMany)) },
	}
	var running sync.WaitGroup
	running.Go(func() { m.run(t.Context()) })
	t.Cleanup(running.Wait)
	only := func(name string) func() bool {
		return func() bool {
			all, _ := m.all()
			return len(all) == 1 && all[0].GetName() == name && !exceeded.Load()
		}
	}
	c.Create(named(pod, "a"))
	c.Until("one pod is cached", only("a-0"))
	c.Create(named(pod, "b"))
	c.Until("the limit is reported", exceeded.Load)
	c.Delete(podResource, "a-0")
	c.Until("the mirror recovers", only("b-0"))
}
