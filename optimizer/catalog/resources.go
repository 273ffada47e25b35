package catalog

import "github.com/karasu-project/karasu/model"

// ResourcesOf returns the size of a machine type, or false if the catalog lacks it.
func (c *Catalog) ResourcesOf(infrastructure, name string) (model.Resources, bool) {
	m, err := c.Lookup(infrastructure, name)
	return m.Resources, err == nil && m.Name != Unspecified
}
