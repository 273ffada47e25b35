package site

import "google.golang.org/protobuf/reflect/protoreflect"

// eachMessage visits a message and then those in its fields and lists, up to the first error.
func eachMessage(m protoreflect.Message, visit func(protoreflect.Message) error) error {
	if err := visit(m); err != nil {
		return err
	}
	for _, child := range children(m) {
		if err := eachMessage(child, visit); err != nil {
			return err
		}
	}
	return nil
}

func children(m protoreflect.Message) (found []protoreflect.Message) {
	for field, value := range m.Range {
		switch {
		case field.Message() == nil, field.IsMap():
		case field.IsList():
			for i := range value.List().Len() {
				found = append(found, value.List().Get(i).Message())
			}
		default:
			found = append(found, value.Message())
		}
	}
	return found
}

// jobField returns the field with the name of a message's job, or nil.
func jobField(m protoreflect.Message) protoreflect.FieldDescriptor {
	field := m.Descriptor().Fields().ByName("job")
	if field == nil || field.Kind() != protoreflect.StringKind {
		return nil
	}
	return field
}

// changeStrings replaces the strings in a message's own fields and lists.
func changeStrings(m protoreflect.Message, change func(field protoreflect.Name, text string) string) {
	for field, value := range m.Range {
		switch {
		case field.Kind() != protoreflect.StringKind:
		case field.IsList():
			list := value.List()
			for i := range list.Len() {
				list.Set(i, protoreflect.ValueOfString(change(field.Name(), list.Get(i).String())))
			}
		default:
			m.Set(field, protoreflect.ValueOfString(change(field.Name(), value.String())))
		}
	}
}
