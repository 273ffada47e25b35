package catalog

import (
	"cmp"
	"strings"
)

// TemplateHeader is the header of a CSV catalog file with rows from [Catalog.TemplateRow].
const TemplateHeader = fieldCloud + "," + fieldName + "," + fieldVCPUs + "," + fieldMemory + "," + fieldPrice

// TemplateRow returns a row that adds a machine type to an infrastructure, once the user has
// replaced VCPUS and GIB. The price is left empty. The names must be valid, so need no quotes.
func (c *Catalog) TemplateRow(infrastructure, machineType string) string {
	cloud := cmp.Or(c.current().providerOf(infrastructure), infrastructure)
	return strings.Join([]string{cloud, machineType, "VCPUS", "GIB", ""}, ",")
}
