package catalog_test

import (
	"testing"

	"github.com/karasu-project/karasu/optimizer/catalog"
)

func TestWhichVCPUsAreThreads(t *testing.T) {
	for cloud, types := range map[string]map[string]bool{
		"aws":   {"m8azn.xlarge": false, "m5zn.xlarge": true, "g7.2xlarge": false, "g7e.2xlarge": true},
		"gcp":   {"c4a-standard-32": false, "n4a-standard-32": false, "n4-standard-32": true},
		"azure": {"Standard_F8as_v7": false, "Standard_E8pds_v6": false, "Standard_D8as_v7": true},
	} {
		for name, want := range types {
			m, err := catalog.Builtin().Lookup(cloud, name)
			if got := catalog.CountsThreads(cloud, m); err != nil || got != want {
				t.Errorf("%s: got %t, want %t (%v)", name, got, want, err)
			}
		}
	}
}
