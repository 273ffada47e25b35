package sharing

import (
	"errors"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// explainers interpret the kinds whose bodies have families. They return a description of
// what the body reveals, if it needs one, and fail for a family that this version only relays.
var explainers = map[karasuv1.RecordKind]func(*commons.Record) (proto.Message, error){
	karasuv1.RecordKind_RECORD_KIND_RUNTIME_MODEL: func(r *commons.Record) (proto.Message, error) { return runtimeExtent(r) },
	karasuv1.RecordKind_RECORD_KIND_STAGE_MODEL:   func(r *commons.Record) (proto.Message, error) { return stageExtent(r) },
	karasuv1.RecordKind_RECORD_KIND_THROUGHPUT: func(r *commons.Record) (proto.Message, error) {
		_, err := commons.DecodeThroughput(r)
		return nil, err
	},
}

// decodeBody puts the decoded body of a record into a response. The preview uses it too, so
// it shows the signed bytes and not what they were made from.
func decodeBody(response proto.Message, r *commons.Record) error {
	body, err := commons.ParseBody(r.Kind, r.Body)
	if errors.Is(err, commons.ErrKind) {
		return nil
	} else if err != nil {
		return err
	}
	setByType(response, body)
	if explain := explainers[r.Kind]; explain != nil {
		extent, err := explain(r)
		if err != nil || extent == nil {
			return err
		}
		setByType(response, extent)
	}
	return nil
}

// setByType sets the field of parent that has the type of value, if there is one.
func setByType(parent, value proto.Message) {
	p, v := parent.ProtoReflect(), value.ProtoReflect()
	fields := p.Descriptor().Fields()
	for i := range fields.Len() {
		if f := fields.Get(i); f.Message() == v.Descriptor() {
			p.Set(f, protoreflect.ValueOfMessage(v))
		}
	}
}

// runtimeExtent says what a runtime model's values tell.
func runtimeExtent(r *commons.Record) (*karasuv1.RuntimeExtent, error) {
	w, err := commons.DecodeRuntimeModel(r)
	if err != nil {
		return nil, err
	}
	e, err := commons.RuntimeExtent(w)
	if err != nil {
		return nil, err
	}
	out := &karasuv1.RuntimeExtent{
		Points:          uint32(e.Points),
		LeastInputBytes: e.InputBytes.Least, LargestInputBytes: e.InputBytes.Largest,
		LeastScaleOut: e.ScaleOuts.Least, LargestScaleOut: e.ScaleOuts.Largest,
		LeastRuntimeSeconds: e.Seconds.Least, LargestRuntimeSeconds: e.Seconds.Largest,
	}
	for _, a := range e.Arguments {
		out.Arguments = append(out.Arguments, &karasuv1.ArgumentExtent{Name: a.Name, Least: a.Least, Largest: a.Largest})
	}
	return out, nil
}
