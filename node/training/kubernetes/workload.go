package kubernetes

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/throughput"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

const (
	// Annotation of an object whose job is to be decided for: a [Description] in JSON.
	Annotation = "karasu.dev/elastic"
	// AdviceAnnotation holds the [Advice] on Deployments and StatefulSets.
	AdviceAnnotation = "karasu.dev/elastic-advice"
	// AdviceCondition is the type of the condition that says the same of custom objects, and the reason of a
	// TrainJob's Event.
	AdviceCondition = "KarasuAdvice"

	// jobLetters are those that a job's name may have, maxJob how many.
	jobLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_"
	maxJob     = 100
	// maxDescription bounds the annotation in bytes.
	maxDescription = 4 << 10
)

// Description says what an object trains, and within which bounds it may be changed.
type Description struct {
	// Job names the job to whoever reports, instead of the object's name and UID. Then the
	// next object of that name goes on with the job, unless it has ended.
	Job            string          `json:"job,omitempty"`
	Infrastructure string          `json:"infrastructure"`
	Framework      string          `json:"framework"`
	Algorithm      string          `json:"algorithm"`
	Mode           throughput.Mode `json:"mode"`
	MachineType    string          `json:"machine_type,omitempty"`
	Batch          int             `json:"batch,omitempty"`
	GlobalBatch    int             `json:"global_batch,omitempty"`
	TotalSteps     int64           `json:"total_steps,omitempty"`
	TotalSamples   float64         `json:"total_samples,omitempty"`
	// Start is "keep", also without it, where the number of workers that the object asks for
	// is the first; or "choose", where the decider's is.
	Start string `json:"start,omitempty"`
	// MaxPodMemory stands for the one of Bounds.
	MaxPodMemory quantity `json:"max_pod_memory,omitempty"`
	elastic.Bounds
}

// quantity is a number, or one in Kubernetes' form such as "16Gi".
type quantity float64

// UnmarshalJSON implements [json.Unmarshaler].
func (q *quantity) UnmarshalJSON(raw []byte) error {
	v, err := resource.ParseQuantity(strings.Trim(string(raw), `"`))
	if err != nil {
		return fmt.Errorf("max_pod_memory must be a number of bytes, or such as \"16Gi\": %s", model.Clip(string(raw)))
	}
	*q = quantity(v.AsApproximateFloat64())
	return nil
}

// What [Description.Start] may be.
const (
	startKeep   = "keep"
	startChoose = "choose"
)

// ParseDescription reads the annotation, strictly: a misspelt bound would be none. Errors
// wrap elastic.ErrInvalid.
func ParseDescription(text string) (Description, error) {
	var out Description
	if len(text) > maxDescription {
		return out, fmt.Errorf("longer than %d bytes: %w", maxDescription, elastic.ErrInvalid)
	}
	d := json.NewDecoder(bytes.NewReader([]byte(text)))
	d.DisallowUnknownFields()
	if err := d.Decode(&out); err != nil {
		return Description{}, fmt.Errorf("want a JSON object such as {\"infrastructure\":\"on-prem\",\"framework\":\"pytorch\",\"algorithm\":\"bert\",\"mode\":\"allreduce\",\"max_workers\":8}: %w: %w",
			err, elastic.ErrInvalid)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return Description{}, fmt.Errorf("more than one JSON object: %w", elastic.ErrInvalid)
	}
	if err := plainFields(text); err != nil {
		return Description{}, err
	}
	out.Bounds.MaxPodMemory = float64(out.MaxPodMemory)
	if out.MaxWorkers == 0 {
		return Description{}, fmt.Errorf("max_workers is missing; set the maximum number of workers: %w", elastic.ErrInvalid)
	}
	if strings.ContainsFunc(out.Job, func(r rune) bool { return !strings.ContainsRune(jobLetters, r) }) || len(out.Job) > maxJob {
		return Description{}, fmt.Errorf("job must have at most %d letters, digits, dots, dashes and underscores: %q: %w", maxJob, model.Clip(out.Job), elastic.ErrInvalid)
	}
	if out.Start != "" && out.Start != startKeep && out.Start != startChoose {
		return Description{}, fmt.Errorf("start must be %s or %s: %q: %w", startKeep, startChoose, model.Clip(out.Start), elastic.ErrInvalid)
	}
	return out, nil
}

// plainFields refuses what encoding/json takes silently of a JSON object: fields in other
// cases, and twice.
func plainFields(text string) error {
	d := json.NewDecoder(strings.NewReader(text))
	if _, err := d.Token(); err != nil {
		return fmt.Errorf("%w: %w", err, elastic.ErrInvalid)
	}
	seen := map[string]bool{}
	for d.More() {
		token, err := d.Token()
		name, _ := token.(string)
		if err == nil {
			var value json.RawMessage
			err = d.Decode(&value)
		}
		switch {
		case err != nil:
			return fmt.Errorf("%w: %w", err, elastic.ErrInvalid)
		case name != strings.ToLower(name):
			return fmt.Errorf("unknown field %q; names are lowercase: %w", model.Clip(name), elastic.ErrInvalid)
		case seen[name]:
			return fmt.Errorf("%s appears twice: %w", model.Clip(name), elastic.ErrInvalid)
		}
		seen[name] = true
	}
	return nil
}

// workload is an object with what it runs.
type workload struct {
	kind   *kind
	object *unstructured.Unstructured
	job    elastic.Job
	// selector has the labels of all pods of an object that is not custom.
	selector map[string]string
	// choose: the decider chooses the first number of workers.
	choose bool
	// warning names a part of the annotation that has no effect.
	warning error
}

// asked is how many pods of a role the object asks for.
func (w *workload) asked(role elastic.Role) int { return w.kind.count(w.object, role) }

// newWorkload reads an object of a cluster that carries the annotation.
func newWorkload(cluster string, k *kind, o *unstructured.Unstructured) (*workload, error) {
	d, err := ParseDescription(o.GetAnnotations()[Annotation])
	if err != nil {
		return nil, fmt.Errorf("annotation %s: %w", Annotation, err)
	}
	if _, ok, _ := unstructured.NestedInt64(o.Object, k.field(elastic.Worker, "replicas")...); k.trainer && !ok {
		return nil, fmt.Errorf("set spec.trainer.numNodes; the controller does not read the runtime's default: %w", elastic.ErrInvalid)
	}
	w := &workload{kind: k, object: o, choose: d.Start == startChoose, job: elastic.Job{
		ID:    jobID(cluster, k, o, d.Job),
		Topic: model.Topic{Infrastructure: d.Infrastructure, Framework: d.Framework, Algorithm: d.Algorithm},
		Mode:  d.Mode, MachineType: d.MachineType, Batch: d.Batch, GlobalBatch: d.GlobalBatch,
		TotalSteps: d.TotalSteps, TotalSamples: d.TotalSamples, Bounds: d.Bounds,
		Submitted: o.GetCreationTimestamp().UTC(),
	}}
	for role, group := range map[elastic.Role]*elastic.Group{elastic.Worker: &w.job.Current.Workers, elastic.Server: &w.job.Current.Servers} {
		if group.Replicas = k.count(o, role); group.Replicas == 0 {
			continue
		}
		container := k.container(o, role)
		if container == nil {
			return nil, fmt.Errorf("%s: no containers: %w", strings.Join(k.field(role, "template"), "."), elastic.ErrInvalid)
		}
		group.Pod = containerResources(container)
	}
	if !d.Mode.Servers() {
		w.job.Current.Servers = elastic.Group{}
	}
	if !k.custom {
		w.selector, _, _ = unstructured.NestedStringMap(o.Object, "spec", "selector", "matchLabels") // without any it has no pods
	}
	w.narrow()
	return w, w.job.Validate()
}

// narrow keeps the bounds within those of the object itself.
func (w *workload) narrow() {
	b := &w.job.Bounds
	if n := w.kind.leaders(w.object); n > 0 {
		b.MinWorkers = max(b.MinWorkers, n+1)
	}
	if n := w.job.Current.Servers.Replicas; w.kind.fixedServers && n > 0 {
		if b.MinServers > n || b.MaxServers > 0 && b.MaxServers < n {
			w.warning = fmt.Errorf("ignoring min_servers and max_servers: %s", serversFixed)
		}
		b.MinServers, b.MaxServers = n, n
	}
	if w.kind.fixed == nil {
		return
	}
	if n, ok, _ := unstructured.NestedInt64(w.object.Object, "spec", "elasticPolicy", "minReplicas"); ok {
		b.MinWorkers = max(b.MinWorkers, int(min(max(n, 0), elastic.MaxReplicas)))
	}
	if n, ok, _ := unstructured.NestedInt64(w.object.Object, "spec", "elasticPolicy", "maxReplicas"); ok && n > 0 {
		b.MaxWorkers = int(min(int64(b.MaxWorkers), n))
	}
}

// jobID names an object's job. Without a name that its description gives it, another object
// of the same name is another job.
func jobID(cluster string, k *kind, o *unstructured.Unstructured, job string) string {
	if job == "" {
		uid := string(o.GetUID())
		job = o.GetName() + "@" + uid[:min(8, len(uid))]
	}
	if cluster != "" {
		cluster += "/"
	}
	return cluster + o.GetNamespace() + "/" + strings.ToLower(k.name) + "/" + job
}
