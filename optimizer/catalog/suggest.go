package catalog

import (
	"strings"

	"github.com/karasu-project/karasu/model/spelling"
)

// azurePrefix begins every Azure size, so it must not make two sizes seem similar.
const azurePrefix = "Standard_"

// Suggest returns the names of an infrastructure's machine types that are nearest
// to a mistyped one by edit distance, at most three that are equally near. A name that
// differs in more than a third of its letters is not offered.
func (c *Catalog) Suggest(infrastructure, name string) []string {
	prefix := ""
	if len(name) > len(azurePrefix) && strings.EqualFold(name[:len(azurePrefix)], azurePrefix) {
		prefix = azurePrefix
	}
	var sizes []string
	for _, m := range c.MachineTypes(infrastructure) {
		if size, ok := strings.CutPrefix(m.Name, prefix); ok {
			sizes = append(sizes, size)
		}
	}
	near := spelling.Nearest(name[len(prefix):], sizes)
	for i, size := range near {
		near[i] = prefix + size
	}
	return near
}
