package kubernetes

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/karasu-project/karasu/optimizer/elastic"
)

func podOf(t *testing.T, text string) *unstructured.Unstructured {
	t.Helper()
	o := &unstructured.Unstructured{}
	if err := json.Unmarshal([]byte(text), &o.Object); err != nil {
		t.Fatal(err)
	}
	return o
}

// TestResizeKeepsTheClass: who asks for half of a limit still does, as a pod's class of
// service may not change.
func TestResizeKeepsTheClass(t *testing.T) {
	for _, tt := range []struct {
		name, resources string
		asked, want     elastic.Resources
		requests        map[string]any
		limits          map[string]any
	}{
		{"guaranteed", `{"requests":{"memory":"1Gi"},"limits":{"memory":"1Gi"}}`, elastic.Resources{Memory: 1 << 30}, elastic.Resources{Memory: 3 << 29},
			map[string]any{"memory": "1536Mi"}, map[string]any{"memory": "1536Mi"}},
		{"burstable", `{"requests":{"memory":"1Gi"},"limits":{"memory":"2Gi"}}`, elastic.Resources{Memory: 2 << 30}, elastic.Resources{Memory: 4 << 30},
			map[string]any{"memory": "2Gi"}, map[string]any{"memory": "4Gi"}},
		{"request only", `{"requests":{"cpu":"2"}}`, elastic.Resources{CPU: 2}, elastic.Resources{CPU: 3},
			map[string]any{"cpu": "3"}, nil},
		{"limit only", `{"limits":{"cpu":"2"}}`, elastic.Resources{CPU: 2}, elastic.Resources{CPU: 2.5}, nil, map[string]any{"cpu": "2500m"}},
		{"as it is", `{"limits":{"cpu":"3"}}`, elastic.Resources{CPU: 2}, elastic.Resources{CPU: 3}, nil, nil},
		{"no change asked", `{"limits":{"cpu":"5"}}`, elastic.Resources{CPU: 2}, elastic.Resources{CPU: 2}, nil, nil},
		{"nothing bounded", `{}`, elastic.Resources{}, elastic.Resources{CPU: 3, Memory: 1 << 30}, nil, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			o := podOf(t, `{"metadata":{"resourceVersion":"7"},"spec":{"containers":[{"name":"a","resources":`+tt.resources+`},{"name":"b"}]}}`)
			patch := resizePatch(o, containerNamed(o.Object), tt.asked, tt.want)
			if tt.requests == nil && tt.limits == nil {
				if patch != nil {
					t.Errorf("patched with %v", patch)
				}
				return
			}
			resources := map[string]any{}
			if tt.requests != nil {
				resources["requests"] = tt.requests
			}
			if tt.limits != nil {
				resources["limits"] = tt.limits
			}
			want := map[string]any{
				"metadata": map[string]any{"resourceVersion": "7"},
				"spec":     map[string]any{"containers": []any{map[string]any{"name": "a", "resources": resources}}},
			}
			if diff := cmp.Diff(want, patch); diff != "" {
				t.Error(diff)
			}
		})
	}
}

// TestLimitOfAnOldOutOfMemory: after a resize nobody knows the limit that did not suffice
// before; told the new one, the decider would raise it once more.
// TestGPUsAreReadAndNotResized: whoever makes them, from the limits, where devices stand.
func TestGPUsAreReadAndNotResized(t *testing.T) {
	for name, want := range map[string]int{"nvidia.com/gpu": 8, "amd.com/gpu": 8, "example.com/fpga": 0} {
		o := podOf(t, `{"spec":{"containers":[{"name":"a","resources":{"requests":{"cpu":"96"},"limits":{"memory":"488Gi","`+name+`":"8"}}}]}}`)
		containers, _, _ := unstructured.NestedSlice(o.Object, "spec", "containers")
		has := containerResources(containers[0])
		if has != (elastic.Resources{CPU: 96, Memory: 488 << 30, GPU: want}) {
			t.Errorf("%s: %+v", name, has)
		}
		more := has
		more.GPU = 16
		if patch := resizePatch(o, containerNamed(o.Object), has, more); patch != nil {
			t.Errorf("%s: resized by %v", name, patch)
		}
	}
}

func TestLimitOfAnOldOutOfMemory(t *testing.T) {
	o := podOf(t, `{"metadata":{"name":"p-0","managedFields":[{"subresource":"resize","time":"2026-03-01T12:05:00Z"}]},
  "spec":{"containers":[{"name":"a","resources":{"limits":{"memory":"2Gi"}}}]},
  "status":{"containerStatuses":[{"name":"a","lastState":{"terminated":{"reason":"OOMKilled","finishedAt":"2026-03-01T12:00:00Z"}},
    "state":{"terminated":{"reason":"OOMKilled","finishedAt":"2026-03-01T12:10:00Z"}}}]}}`)
	w := &workload{kind: kinds[0], object: &unstructured.Unstructured{}, job: elastic.Job{ID: "j"}}
	events := w.troubles(o, elastic.Worker, time.Date(2026, 3, 1, 13, 0, 0, 0, time.UTC))
	if len(events) != 2 || events[0].Memory != 0 || events[1].Memory != 2<<30 {
		t.Errorf("got %+v, want the first without a limit, the second with 2 GiB", events)
	}
}

// TestSettles: what is not to be tried again, also where a decider begins anew.
func TestSettles(t *testing.T) {
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for _, tt := range []struct {
		name    string
		outcome Outcome
		number  int
		time    time.Time
		want    bool
	}{
		{"the same", Applied, 5, at.Add(300 * time.Millisecond), true},
		{"the same, refused", Refused, 5, at, true},
		{"the same, advised", Advised, 5, at, false},
		{"the same, held", Held, 5, at, false},
		{"the next in the same second", Applied, 6, at, false},
		{"a later one", Applied, 6, at.Add(time.Minute), false},
		{"an earlier one", Applied, 4, at.Add(-time.Minute), true},
		{"the first of a decider without memory", Applied, 1, at.Add(time.Hour), false},
	} {
		if got := (Advice{Number: 5, Time: at, Outcome: tt.outcome}).settles(elastic.Decision{Number: tt.number, Time: tt.time}); got != tt.want {
			t.Errorf("%s: %t", tt.name, got)
		}
	}
}

func TestParseDescription(t *testing.T) {
	const base = `{"infrastructure":"on-prem","framework":"pytorch","algorithm":"bert","mode":"allreduce","max_workers":8`
	for _, tt := range []struct{ more, problem string }{
		{`,"max_pod_memory":"16Gi","start":"choose","job":"nightly.1"}`, ""},
		{`,"max_pod_memory":17179869184}`, ""},
		{`,"max_pod_memory":"much"}`, `max_pod_memory must be a number of bytes`},
		{`,"MIN_WORKERS":2}`, `unknown field "MIN_WORKERS"`},
		{`,"max_workers":80}`, "max_workers appears twice"},
		{`,"max_worker":2}`, `unknown field "max_worker"`},
		{`,"start":"guess"}`, "start must be keep or choose"},
		{`,"job":"a/b"}`, "job must have at most 100 letters"},
		{`}{}`, "more than one JSON object"},
	} {
		d, err := ParseDescription(base + tt.more)
		switch {
		case tt.problem == "" && err != nil, tt.problem != "" && (!errors.Is(err, elastic.ErrInvalid) || !strings.Contains(err.Error(), tt.problem)):
			t.Errorf("%s: %v, want %q", tt.more, err, tt.problem)
		case strings.Contains(tt.more, "memory") && err == nil && d.Bounds.MaxPodMemory != 16<<30:
			t.Errorf("%s: %g bytes, want 16 GiB", tt.more, d.Bounds.MaxPodMemory)
		}
	}
}

func FuzzParseDescription(f *testing.F) {
	f.Add(`{"infrastructure":"on-prem","framework":"pytorch","algorithm":"bert","mode":"allreduce","max_workers":8}`)
	f.Add(`{"max_workers":8,"start":"choose"}`)
	f.Add(`{"max_workers":8}{}`)
	f.Add(`{"max_workers":8,"max_pod_memory":"1e3Gi"}`)
	f.Add(`{"max_workers":-1,"batch":1e99}`)
	f.Fuzz(func(t *testing.T, text string) {
		d, err := ParseDescription(text)
		if err != nil && !errors.Is(err, elastic.ErrInvalid) {
			t.Errorf("%q: %v is not ErrInvalid", text, err)
		}
		if err == nil && d.MaxWorkers == 0 {
			t.Errorf("%q: no bound", text)
		}
	})
}

func FuzzParseAdvice(f *testing.F) {
	f.Add(`{"job":"j","number":2,"kind":"grow","time":"2026-03-01T12:00:00Z","plan":{"workers":{"replicas":4,"pod":{}},"servers":{"replicas":0,"pod":{}}},"reason":"r","outcome":"applied","asked_workers":4}`)
	f.Add(`{"job":"j","number":-2,"outcome":"applied"}`)
	f.Add(`{"job":"j","number":1,"outcome":"held","asked_workers":-4}`)
	f.Add(`null`)
	f.Fuzz(func(t *testing.T, text string) {
		a, ok := parseAdvice("j", text)
		if !ok {
			return
		}
		raw, err := json.Marshal(a)
		if err != nil {
			t.Fatal(err)
		}
		if b, ok := parseAdvice("j", string(raw)); !ok || b.Number != a.Number || b.Outcome != a.Outcome || !b.Time.Equal(a.Time) {
			t.Errorf("%q: %+v does not come back: %+v", text, a, b)
		}
	})
}

// FuzzObject reads objects and pods that may be anything.
func FuzzObject(f *testing.F) {
	f.Add(`{"metadata":{"name":"a","uid":"12345678-9","annotations":{"karasu.dev/elastic":"{\"infrastructure\":\"o\",\"framework\":\"f\",\"algorithm\":\"a\",\"mode\":\"allreduce\",\"max_workers\":8}"}},
 "spec":{"replicas":2,"elasticPolicy":{"minReplicas":-5,"maxReplicas":1e9},"selector":{"matchLabels":{"app":"a"}},"template":{"spec":{"containers":[{"resources":{"limits":{"cpu":"4","memory":8}}}]}},
 "pytorchReplicaSpecs":{"Master":{"template":{}},"Worker":{"replicas":3,"template":{"spec":{"containers":[{}]}}}}}}`,
		`{"metadata":{"name":"a-0","labels":{"app":"a","training.kubeflow.org/job-name":"a","training.kubeflow.org/replica-type":"worker"},"managedFields":[{"subresource":"resize","time":"2026-03-01T12:05:00Z"}]},
 "spec":{"containers":[{"name":"t","resources":{"limits":{"memory":"1Gi"}}}]},
 "status":{"phase":"Pending","reason":"Evicted","conditions":[{"type":"PodScheduled","status":"False","reason":"Unschedulable","lastTransitionTime":"x"}],
 "containerStatuses":[{"name":"t","state":{"terminated":{"reason":"OOMKilled"}}}]}}`)
	f.Add(`{"spec":{"replicas":-1,"template":[]}}`, `{"spec":{"containers":[[]]}}`)
	f.Fuzz(func(t *testing.T, object, pod string) {
		o, p := &unstructured.Unstructured{}, &unstructured.Unstructured{}
		if o.UnmarshalJSON([]byte(object)) != nil || p.UnmarshalJSON([]byte(pod)) != nil {
			return
		}
		now := time.Date(2026, 3, 1, 13, 0, 0, 0, time.UTC)
		for _, k := range kinds {
			k.ended(o)
			adviceOn(k, o)
			w, err := newWorkload("c", k, o)
			if err != nil {
				continue
			}
			d := elastic.Decision{Number: 1, Time: now, Plan: w.job.Current}
			for _, e := range w.events([]*unstructured.Unstructured{p}, d, now) {
				if err := e.Validate(); err != nil {
					t.Errorf("tells %v", err)
				}
			}
			scalePlan(w, d)
			resizePatch(p, w.trainerIn(p, elastic.Worker), elastic.Resources{CPU: 1}, elastic.Resources{CPU: 2, Memory: 1})
		}
	})
}
