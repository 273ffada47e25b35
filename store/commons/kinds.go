package commons

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model/runtime/bellamy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// decoders lists every kind of record that has a body.
var decoders = map[karasuv1.RecordKind]struct {
	// message has the type of the body.
	message proto.Message
	// validate is nil where validateControl checks the body, as its rules depend on the key.
	validate func(*Record) error
}{
	karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY:     {&karasuv1.RunSummary{}, validateSummary},
	karasuv1.RecordKind_RECORD_KIND_SUPPORT_MODEL:   {&karasuv1.SupportModel{}, validateModel},
	karasuv1.RecordKind_RECORD_KIND_RUNTIME_MODEL:   {&karasuv1.RuntimeModel{}, validateRuntime},
	karasuv1.RecordKind_RECORD_KIND_STAGE_MODEL:     {&karasuv1.StageModel{}, validateStage},
	karasuv1.RecordKind_RECORD_KIND_THROUGHPUT:      {&karasuv1.Throughput{}, validateThroughput},
	karasuv1.RecordKind_RECORD_KIND_TRAINING_SPEEDS: {&karasuv1.TrainingSpeeds{}, validateSpeeds},
	karasuv1.RecordKind_RECORD_KIND_ANNOUNCEMENT:    {&karasuv1.Announcement{}, validateAnnouncement},
	karasuv1.RecordKind_RECORD_KIND_MEMBERSHIP:      {&karasuv1.Membership{}, nil},
	karasuv1.RecordKind_RECORD_KIND_DELEGATION:      {&karasuv1.OrganisationKeys{}, nil},
}

// ValidateBody checks that a record's body decodes, satisfies the limits of its
// kind and matches its key. A body of an unknown kind, or a model of an unknown
// family, passes, so that it is forwarded to nodes that know it. The error
// wraps [ErrMalformed], or [ErrDelegation] if the host may not sign such a
// record.
func ValidateBody(r *Record) error {
	if err := validateControl(r); err != nil {
		return err
	}
	if validate := decoders[r.Kind].validate; validate != nil {
		return validate(r)
	}
	return nil
}

// RelayedUnchecked reports whether some release stores and forwards a record without validating its
// body, because it does not know the kind or family. An invalid body is then no fault of the node
// that sent it, and no sign of damage in a store.
func RelayedUnchecked(r *Record) bool {
	newFamily := r.Kind == karasuv1.RecordKind_RECORD_KIND_RUNTIME_MODEL && r.Key == RuntimeKey(bellamy.RoundedFamily)
	return newFamily || r.Kind == kindSpeeds
}

// ParseBody returns a body as its protobuf message, without checking its bounds. The error
// wraps [ErrKind] for a retraction or an unknown kind, and otherwise [ErrMalformed].
func ParseBody(kind karasuv1.RecordKind, body []byte) (proto.Message, error) {
	d, ok := decoders[kind]
	if !ok {
		return nil, fmt.Errorf("%w: %s has no known body", ErrKind, kind)
	}
	m := d.message.ProtoReflect().New().Interface()
	return m, decode(&Record{Kind: kind, Body: body}, kind, m)
}
