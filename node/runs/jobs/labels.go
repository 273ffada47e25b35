package jobs

import (
	"maps"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
)

// TagLabel starts the name of a label that is a tag, as in tag:team.
const TagLabel = "tag:"

// Labels are what the spend of an application can be grouped by.
type Labels struct {
	User, Queue, Namespace string
	Tags                   map[string]string
}

// LabelsOf returns the labels of an execution.
func LabelsOf(e *model.Execution) Labels {
	return Labels{e.User, e.Queue, e.Properties["spark.kubernetes.namespace"], e.Tags}
}

func (l Labels) named() map[string]string {
	return map[string]string{"user": l.User, "queue": l.Queue, "namespace": l.Namespace}
}

// IsLabel reports whether [Labels.Get] knows a name.
func IsLabel(name string) bool {
	if key, tag := strings.CutPrefix(name, TagLabel); tag {
		return key != "" && len(key) <= model.MaxName
	}
	_, known := Labels{}.named()[name]
	return known
}

// Get returns the value of a label, or "". A tag's key is matched exactly if possible, and else ignoring case.
func (l Labels) Get(name string) string {
	key, tag := strings.CutPrefix(name, TagLabel)
	if !tag {
		return l.named()[name]
	}
	if value, exact := l.Tags[key]; exact {
		return value
	}
	for _, other := range slices.Sorted(maps.Keys(l.Tags)) {
		if strings.EqualFold(other, key) {
			return l.Tags[other]
		}
	}
	return ""
}
