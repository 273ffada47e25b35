package sharing

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// MachineLookup resolves machine types; [catalog.Catalog.Public] decides which names are published.
func MachineLookup(c *catalog.Catalog) share.MachineLookup {
	return func(infrastructure, name string) (model.Resources, bool, bool) {
		m, err := c.Lookup(infrastructure, name)
		if err != nil || m.Name == catalog.Unspecified { // a record describes a machine by its resources
			return model.Resources{}, false, false
		}
		return m.Resources, c.Public(infrastructure, m), true
	}
}
