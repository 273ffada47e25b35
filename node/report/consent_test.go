package report

import (
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestEveryOptInIsStated(t *testing.T) {
	fields, stated := new(karasuv1.SharePolicy).ProtoReflect().Descriptor().Fields(), map[string]bool{"": true}
	for i := range fields.Len() {
		field := fields.Get(i)
		if field.Kind() != protoreflect.BoolKind || field.Name() == "lasting" { // the lifetime has its own sentence
			continue
		}
		policy := new(karasuv1.SharePolicy)
		policy.ProtoReflect().Set(field, protoreflect.ValueOfBool(true))
		if text := OptIns(policy); stated[text] {
			t.Errorf("%s has no words of its own: %q", field.Name(), text)
		} else {
			stated[text] = true
		}
	}
}
