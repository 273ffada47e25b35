package definition

import (
	"slices"
	"strings"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// edit replaces the text of a scalar, or of a part of one.
type edit struct {
	old  value
	text string
}

// splice applies edits to the source of documents, and reports those that change it.
func splice(source string, documents []value, edits []edit) (string, []*karasuv1.DefinitionEdit) {
	edits = slices.DeleteFunc(edits, func(e edit) bool { return e.text == e.old.text })
	slices.SortFunc(edits, func(a, b edit) int { return a.old.offset - b.old.offset })
	var out strings.Builder
	var reports []*karasuv1.DefinitionEdit
	end, line := 0, 1
	for _, e := range edits {
		kept := source[end:e.old.offset]
		out.WriteString(kept + e.text)
		end, line = e.old.offset+len(e.old.text), line+strings.Count(kept, "\n")
		reports = append(reports, &karasuv1.DefinitionEdit{
			Path: pathIn(documents, e.old.offset), Line: uint32(line), Offset: uint32(e.old.offset), OldValue: e.old.text, NewValue: e.text,
		})
	}
	return out.String() + source[end:], reports
}

func pathIn(documents []value, offset int) string {
	for _, d := range documents {
		if path, found := d.pathTo(offset); found {
			return strings.TrimPrefix(path, ".")
		}
	}
	return ""
}
