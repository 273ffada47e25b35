package kubernetes

import (
	"context"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
)

var eventResource = schema.GroupVersionResource{Version: "v1", Resource: "events"}

// eventRenewal is how often unchanged advice is written again. An API server keeps an Event for an hour by default.
const eventRenewal = 20 * time.Minute

// adviceEvent is the latest write of the one Event that has a job's advice.
type adviceEvent struct {
	text string
	at   time.Time
}

func eventName(o *unstructured.Unstructured) string { return "karasu-advice-" + string(o.GetUID()) }

func (c *Controller) eventsBeside(w *workload) dynamic.ResourceInterface {
	return c.client.Resource(eventResource).Namespace(w.object.GetNamespace())
}

// adviceInEvent returns the text of a workload's Event, or "" if that cannot be read.
func (c *Controller) adviceInEvent(ctx context.Context, w *workload) string {
	event, err := c.eventsBeside(w).Get(ctx, eventName(w.object), metav1.GetOptions{})
	if err != nil {
		return ""
	}
	text, _, _ := unstructured.NestedString(event.Object, "message")
	return text
}

// adviseByEvent creates or updates a workload's Event.
func (c *Controller) adviseByEvent(ctx context.Context, w *workload, text string) error {
	if last := c.events[w.job.ID]; last.text == text && time.Since(last.at) < eventRenewal {
		return nil
	}
	o, now := w.object, time.Now()
	event := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "v1", "kind": "Event", "metadata": map[string]any{"name": eventName(o)},
		"involvedObject": map[string]any{
			"apiVersion": o.GetAPIVersion(), "kind": o.GetKind(), "namespace": o.GetNamespace(), "name": o.GetName(), "uid": string(o.GetUID()),
		},
		"type": "Normal", "reason": AdviceCondition, "message": text, "lastTimestamp": now.UTC().Format(time.RFC3339),
		"source": map[string]any{"component": patchOptions.FieldManager},
	}}
	raw, err := event.MarshalJSON()
	if err != nil {
		return err
	}
	request := "patch"
	_, err = c.eventsBeside(w).Patch(ctx, event.GetName(), types.MergePatchType, raw, patchOptions)
	if apierrors.IsNotFound(err) {
		request = "create"
		_, err = c.eventsBeside(w).Create(ctx, event, metav1.CreateOptions{FieldManager: patchOptions.FieldManager})
	}
	if err != nil {
		return explain(verb{request, err}, eventResource)
	}
	c.events[w.job.ID] = adviceEvent{text, now}
	return nil
}
