package config

import (
	"reflect"
)

// ChangedIn says whether a home's config.toml, and what it says of sharing, differs from a running node's
// configuration. The rules that name executions do not count: they can be read anew. Neither
// does a file with a mistake, which is told elsewhere.
func (c Config) ChangedIn(home Home) (changed, share bool) {
	now, err := Load(home)
	if err != nil {
		return false, false
	}
	then := c
	now.Workloads, then.Workloads = nil, nil
	now.Catalog, now.Cost = then.Catalog, then.Cost // reloaded automatically
	return !reflect.DeepEqual(now, then), !reflect.DeepEqual(now.Share, then.Share)
}
