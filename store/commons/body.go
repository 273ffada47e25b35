package commons

import (
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/gp"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/internal/measure"
)

// ErrKind means that a record is not of the requested kind.
var ErrKind = errors.New("wrong record kind")

// Model is a decoded support model.
type Model struct {
	Topic     model.Topic
	Pseudonym string
	// InputSizeLog2 is the rounded base-2 logarithm of the input size in bytes, or 0 if the size is
	// unknown.
	InputSizeLog2 int
	// ExactInputBytes is the exact input size, or 0 if it is not shared.
	ExactInputBytes float64
	Weights         *gp.Weights
	// Accelerators are those of every node that the model was trained on, or nil if they are unknown.
	Accelerators *karasuv1.Accelerators
	// NoiseScale is as in [model.Summary]. It is 0 unless the weights state their spread.
	NoiseScale float64
}

// EncodeAccelerators returns what a record states of a node's accelerators. It never includes a model's name
// that is not in the built-in table, because that may be private.
func EncodeAccelerators(node model.Resources) *karasuv1.Accelerators {
	spec, _ := node.GPU()
	return &karasuv1.Accelerators{Present: node.Accelerated, Count: uint32(node.Accelerators), Model: spec.Name}
}

// WithAccelerators returns a node with the accelerators that a record states, which may be nil. It ignores a model
// that is not in the built-in table. That must not make the record invalid, because other releases forward it unchecked.
func WithAccelerators(node model.Resources, stated *karasuv1.Accelerators) model.Resources {
	node.Accelerated, node.Accelerators, node.AcceleratorsUnknown = stated.GetPresent(), int(stated.GetCount()), stated == nil
	node.GPUModel = stated.GetModel()
	if _, isKnown := node.GPU(); !isKnown {
		node.GPUModel = ""
	}
	return node
}

// SummaryKey is the key under which a workload's summary is shared.
func SummaryKey(pseudonym string) string { return pseudonym + "/summary" }

// ModelKey is the key under which a workload's support model is shared.
func ModelKey(pseudonym string) string { return pseudonym + "/model" }

// EncodeSummary returns the record body for a summary. The body omits s.Topic, which is stored in the
// enclosing record.
func EncodeSummary(s model.Summary) *karasuv1.RunSummary {
	m := &karasuv1.RunSummary{
		Workload:       s.Pseudonym,
		InputSizeLog2:  uint32(s.InputSizeLog2),
		Configurations: make([]*karasuv1.ConfigurationSummary, 0, len(s.Points)),
		NoiseScale:     s.NoiseScale,
	}
	if s.Absolute {
		m.Level = proto.Float64(s.Level)
	}
	if s.ExactInputBytes > 0 {
		m.InputBytes = proto.Float64(s.ExactInputBytes)
	}
	for _, p := range s.Points {
		c := &karasuv1.ConfigurationSummary{
			MachineType: p.Configuration.MachineType, ScaleOut: uint32(p.Configuration.ScaleOut),
			Vcpus: p.Resources.VCPUs, MemoryGib: p.Resources.MemoryGiB, LogRuntime: p.LogRuntime,
			OkRuns: uint32(p.OK), FailedRuns: uint32(p.Failed), TimeoutRuns: uint32(p.Timeout),
			Metrics: measure.ToProto(p.Metrics), PublicName: p.PublicName,
		}
		if s.StatesAccelerators {
			c.Accelerators = EncodeAccelerators(p.Resources)
		}
		m.Configurations = append(m.Configurations, c)
	}
	if addedBytes(m) > maxUnknown {
		omitGPUModels(m)
	}
	return m
}

// addedBytes returns the size of the fields in a summary's configurations that the first release does not know.
// Every release refuses a body with more than maxUnknown bytes of such fields.
func addedBytes(m *karasuv1.RunSummary) (n int) {
	for _, c := range m.GetConfigurations() {
		n += proto.Size(&karasuv1.ConfigurationSummary{Accelerators: c.GetAccelerators(), PublicName: c.GetPublicName()})
	}
	return n
}

func omitGPUModels(m *karasuv1.RunSummary) {
	for _, c := range m.GetConfigurations() {
		if a := c.GetAccelerators(); a != nil {
			a.Model = ""
		}
	}
}

// DecodeSummary returns the summary in a record's body. The error wraps [ErrKind] or [ErrMalformed]. If a
// number is out of range, the error also wraps model.ErrInvalid.
func DecodeSummary(r *Record) (model.Summary, error) {
	var m karasuv1.RunSummary
	if err := decode(r, karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY, &m); err != nil {
		return model.Summary{}, err
	}
	s := model.Summary{
		Topic: r.Topic, Pseudonym: m.GetWorkload(), InputSizeLog2: int(m.GetInputSizeLog2()), ExactInputBytes: m.GetInputBytes(),
		Absolute: m.Level != nil, Level: m.GetLevel(), NoiseScale: m.GetNoiseScale(),
	}
	if n := len(m.GetConfigurations()); n > model.MaxPoints {
		return model.Summary{}, fmt.Errorf("%w: %d configurations, at most %d", ErrMalformed, n, model.MaxPoints)
	}
	omitsAccelerators := func(c *karasuv1.ConfigurationSummary) bool { return c.GetAccelerators() == nil }
	s.StatesAccelerators = !slices.ContainsFunc(m.GetConfigurations(), omitsAccelerators)
	for _, c := range m.GetConfigurations() {
		node := model.Resources{VCPUs: c.GetVcpus(), MemoryGiB: c.GetMemoryGib()}
		if s.StatesAccelerators {
			node = WithAccelerators(node, c.GetAccelerators())
		}
		s.Points = append(s.Points, model.Point{
			Configuration: model.Configuration{MachineType: c.GetMachineType(), ScaleOut: int(c.GetScaleOut())},
			Resources:     node,
			LogRuntime:    c.GetLogRuntime(),
			OK:            int(c.GetOkRuns()), Failed: int(c.GetFailedRuns()), Timeout: int(c.GetTimeoutRuns()),
			Metrics: measure.FromProto(c.GetMetrics()), PublicName: c.GetPublicName(),
		})
	}
	if err := s.Validate(); err != nil {
		return model.Summary{}, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return s, nil
}

// EncodeModel returns the record body for a support model. The body omits the topic, which is stored in
// the enclosing record. Pass 0 for inputBytes to keep the exact input size private.
func EncodeModel(pseudonym string, inputSizeLog2 int, inputBytes float64, w *gp.Weights) *karasuv1.SupportModel {
	m := &karasuv1.SupportModel{
		Workload: pseudonym, Family: gp.Family,
		InputSizeLog2: uint32(inputSizeLog2), Dimensions: uint32(w.Dimensions),
		Inputs: w.Inputs, Targets: w.Targets, LengthScales: w.LengthScales,
		SignalSd: w.SignalSD, NoiseSd: w.NoiseSD, Spread: w.Spread,
	}
	if inputBytes > 0 {
		m.InputBytes = proto.Float64(inputBytes)
	}
	return m
}

// DecodeModel returns the support model in a record's body.
//
// The error wraps [ErrKind], [ErrMalformed] or [ErrFamily]. If the weights are invalid, the error wraps
// both ErrMalformed and gp.ErrWeights.
func DecodeModel(r *Record) (Model, error) {
	var m karasuv1.SupportModel
	if err := decode(r, karasuv1.RecordKind_RECORD_KIND_SUPPORT_MODEL, &m); err != nil {
		return Model{}, err
	}
	if err := model.ValidatePseudonym(m.GetWorkload()); err != nil {
		return Model{}, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	if err := model.ValidateSharedSize(int(m.GetInputSizeLog2()), m.GetInputBytes()); err != nil {
		return Model{}, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	if m.GetFamily() != gp.Family {
		return Model{}, fmt.Errorf("%w: %q, expected %q", ErrFamily, model.Clip(m.GetFamily()), gp.Family)
	}
	w := &gp.Weights{
		Dimensions: int(m.GetDimensions()), Inputs: m.GetInputs(), Targets: m.GetTargets(),
		LengthScales: m.GetLengthScales(), SignalSD: m.GetSignalSd(), NoiseSD: m.GetNoiseSd(),
	}
	if err := w.Validate(); err != nil {
		return Model{}, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	if err := WithAccelerators(model.Resources{VCPUs: 1, MemoryGiB: 1}, m.GetAccelerators()).Validate(); err != nil {
		return Model{}, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	out := Model{
		Topic: r.Topic, Pseudonym: m.GetWorkload(), InputSizeLog2: int(m.GetInputSizeLog2()), ExactInputBytes: m.GetInputBytes(), Weights: w,
		Accelerators: m.GetAccelerators(),
	}
	w.Spread, out.NoiseScale = statedScales(&m)
	return out, nil
}

// statedScales returns zeros if either value is out of range. That must not make the record invalid, because
// older releases forward these fields unchecked, and would be penalised for it.
func statedScales(m *karasuv1.SupportModel) (spread, noiseScale float64) {
	const maxNoiseScale = 10 // as in a summary
	spread, noiseScale = m.GetSpread(), m.GetNoiseScale()
	isSpreadValid := spread > 0 && spread <= gp.MaxSpread
	isNoiseValid := noiseScale >= 0 && noiseScale <= maxNoiseScale
	if !isSpreadValid || !isNoiseValid {
		return 0, 0
	}
	return spread, noiseScale
}

// ErrFamily means that this version of Karasu does not know a model's family, that is, its type and
// encoding. The sender is not at fault. The record is stored and forwarded, but not used.
var ErrFamily = errors.New("unknown model family")

func validateSummary(r *Record) error {
	s, err := DecodeSummary(r)
	if err != nil {
		return err
	}
	return matchKey(r, SummaryKey(s.Pseudonym))
}

func validateModel(r *Record) error {
	m, err := DecodeModel(r)
	switch {
	case errors.Is(err, ErrFamily):
		return nil
	case err != nil:
		return err
	}
	return matchKey(r, ModelKey(m.Pseudonym))
}

func matchKey(r *Record, want string) error {
	if r.Key != want {
		return fmt.Errorf("%w: key is %q, but the body belongs to %q", ErrMalformed, model.Clip(r.Key), want)
	}
	return nil
}

// decode parses r's body into m. It fails if r is not of the given kind, or if the body contains more than
// maxUnknown bytes of unknown protobuf fields.
func decode(r *Record, kind karasuv1.RecordKind, m proto.Message) error {
	if r.Kind != kind {
		return fmt.Errorf("%w: %s, want %s", ErrKind, r.Kind, kind)
	}
	if err := proto.Unmarshal(r.Body, m); err != nil {
		return fmt.Errorf("%w: body: %w", ErrMalformed, err)
	}
	if n := unknownBytes(m.ProtoReflect()); n > maxUnknown {
		return fmt.Errorf("%w: body contains %d bytes of unknown fields, at most %d", ErrMalformed, n, maxUnknown)
	}
	return nil
}

// unknownBytes counts the bytes of unknown fields in a message and its nested
// messages.
func unknownBytes(m protoreflect.Message) int {
	n := len(m.GetUnknown())
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case f.Message() == nil || f.IsMap():
		case f.IsList():
			for i := range v.List().Len() {
				n += unknownBytes(v.List().Get(i).Message())
			}
		default:
			n += unknownBytes(v.Message())
		}
		return true
	})
	return n
}
