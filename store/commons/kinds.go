package commons

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model/runtime/bellamy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// decoders lists every kind of record that has a body.
var decoders = map[karasuv1.RecordKind]struct {
	// message is an empty protobuf message of the body's type.
	message proto.Message
	// validate checks the body. It is nil for membership lists and delegations. The rules for those kinds
	// depend on the record's key, and validateControl applies them.
	validate func(*Record) error
}{
	karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY:     {&karasuv1.RunSummary{}, validateSummary},
	karasuv1.RecordKind_RECORD_KIND_SUPPORT_MODEL:   {&karasuv1.SupportModel{}, validateModel},
	karasuv1.RecordKind_RECORD_KIND_RUNTIME_MODEL:   {&karasuv1.RuntimeModel{}, validateRuntime},
	karasuv1.RecordKind_RECORD_KIND_STAGE_MODEL:     {&karasuv1.StageModel{}, validateStage},
	karasuv1.RecordKind_RECORD_KIND_THROUGHPUT:      {&karasuv1.Throughput{}, validateThroughput},
	karasuv1.RecordKind_RECORD_KIND_TRAINING_SPEEDS: {&karasuv1.TrainingSpeeds{}, validateSpeeds},
	karasuv1.RecordKind_RECORD_KIND_ANNOUNCEMENT:    {&karasuv1.Announcement{}, validateAnnouncement},
	karasuv1.RecordKind_RECORD_KIND_EXCLUSION:       {&karasuv1.HubExclusion{}, validateHubDecision},
	karasuv1.RecordKind_RECORD_KIND_MEMBERSHIP:      {&karasuv1.Membership{}, nil},
	karasuv1.RecordKind_RECORD_KIND_DELEGATION:      {&karasuv1.OrganisationKeys{}, nil},
}

// ValidateBody checks that a record's body can be decoded, is within the limits for its kind and matches
// the record's key. It accepts unknown record kinds and unknown model families, so that they can be
// forwarded to nodes that understand them.
//
// The error wraps [ErrDelegation] if the host is not authorised to sign the record, and [ErrMalformed]
// otherwise.
func ValidateBody(r *Record) error {
	if err := validateControl(r); err != nil {
		return err
	}
	if validate := decoders[r.Kind].validate; validate != nil {
		return validate(r)
	}
	return nil
}

// RelayedUnchecked reports whether older Karasu versions store and forward r without validating its body,
// because they do not know r's kind or model family. If so, an invalid body does not mean that the sender
// misbehaved or that the database is damaged.
func RelayedUnchecked(r *Record) bool {
	newFamily := r.Kind == karasuv1.RecordKind_RECORD_KIND_RUNTIME_MODEL && r.Key == RuntimeKey(bellamy.RoundedFamily)
	return newFamily || r.Kind == kindSpeeds || r.Kind == karasuv1.RecordKind_RECORD_KIND_EXCLUSION
}

// ParseBody parses a record body into its protobuf message. It does not check that the values are in
// range. The error wraps [ErrKind] for a retraction or an unknown kind, and [ErrMalformed] otherwise.
func ParseBody(kind karasuv1.RecordKind, body []byte) (proto.Message, error) {
	d, ok := decoders[kind]
	if !ok {
		return nil, fmt.Errorf("%w: %s has no known body", ErrKind, kind)
	}
	m := d.message.ProtoReflect().New().Interface()
	return m, decode(&Record{Kind: kind, Body: body}, kind, m)
}
