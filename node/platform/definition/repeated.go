package definition

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// occurrence selects one of the values of a repeated key.
type occurrence bool

const (
	firstOccurrence occurrence = false
	lastOccurrence  occurrence = true
)

// readUnambiguous reads a document that may repeat keys. Parsers differ in whether the first or
// the last value applies, so the layout is usable only if it is the same either way.
func readUnambiguous(source string, root value, read func(value) *layout) *layout {
	resolved, dropped := root.without(lastOccurrence)
	l := read(resolved)
	if len(dropped) == 0 {
		return l
	}
	resolved, _ = root.without(firstOccurrence)
	other := read(resolved)
	if reflect.DeepEqual(l.withoutPricing(), other.withoutPricing()) {
		if !proto.Equal(l.pricing, other.pricing) {
			l.pricing = &karasuv1.Pricing{UnknownReason: "a repeated key affects the price"}
		}
		return l
	}
	const maxLines = 5
	var lines []string
	for _, v := range dropped[:min(len(dropped), maxLines)] {
		lines = append(lines, strconv.Itoa(lineAt(source, v.start)))
	}
	l.obstacle = ""
	l.unreadable(fmt.Sprintf("a repeated key affects the size; remove the repetition near line %s", strings.Join(slices.Compact(lines), ", ")))
	return l
}

// without returns a copy in which each key occurs once, and the values that were dropped. If
// the last occurrence is unwanted, the first remains, and the other way round.
func (v value) without(unwanted occurrence) (out value, dropped []value) {
	out = v
	out.children = nil
	positions := map[string]int{}
	for _, c := range v.children {
		c, below := c.without(unwanted)
		dropped = append(dropped, below...)
		i, repeated := positions[canonical(c.key)]
		if !repeated || c.key == "" {
			positions[canonical(c.key)] = len(out.children)
			out.children = append(out.children, c)
			continue
		}
		if unwanted == firstOccurrence {
			out.children[i], c = c, out.children[i]
		}
		dropped = append(dropped, c)
	}
	return out, dropped
}
