package config

import (
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// Whichever edits of a home run at once, each one that succeeds is stored.
func TestConcurrentEditsOfAHomeAreStored(t *testing.T) {
	const commands = 12
	dir := t.TempDir()
	h := Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir}
	cluster := func(label string, partitions ...string) catalog.Cluster {
		c := catalog.Cluster{Name: label, Infrastructure: label}
		for _, name := range partitions {
			c.Partitions = append(c.Partitions, catalog.Partition{Name: name, VCPUs: 8, MemoryGiB: 8, MinNodes: 1, MaxNodes: 2})
		}
		return c
	}
	var names []string
	for i := range commands {
		names = append(names, fmt.Sprint("m", i))
	}
	if err := h.Init("acme", InitOptions{}); err != nil {
		t.Fatal(err)
	}
	if err := h.SaveCluster(cluster("uni-hpc", names...)); err != nil {
		t.Fatal(err)
	}
	clusters := func() clustersFile { f, _ := h.readClusters(); return f }
	kinds := map[string]struct {
		edit     func(name string) error
		isStored func(name string) bool
	}{
		"machine type": {
			func(name string) error {
				return h.AddMachine(catalog.Added{Infrastructure: "lab", Name: name, VCPUs: 8, MemoryGiB: 8})
			},
			func(name string) bool {
				return slices.ContainsFunc(clusters().Machines, func(m catalog.Added) bool { return m.Name == name })
			},
		},
		"cluster": {
			func(name string) error { return h.SaveCluster(cluster("slurm-"+name, "batch")) },
			func(name string) bool {
				return slices.ContainsFunc(clusters().Clusters, func(c catalog.Cluster) bool { return c.Name == "slurm-"+name })
			},
		},
		"public partition": {
			func(name string) error { return h.DeclarePartitions("uni-hpc", []string{name}, nil) },
			func(name string) bool { p, _ := clusters().Clusters[0].Partition(name); return p.Public },
		},
		"decision": {
			func(name string) error {
				return h.decide(func(d *decisions) { d.KeepUsedIn = append(d.KeepUsedIn, name) })
			},
			func(name string) bool {
				var d decisions
				return statefile.ReadJSON(h.decisionsFile(), &d) == nil && slices.Contains(d.KeepUsedIn, name)
			},
		},
	}
	var running sync.WaitGroup
	for kind, k := range kinds {
		for _, name := range names {
			running.Go(func() {
				if err := k.edit(name); err != nil {
					t.Errorf("%s %s: %v", kind, name, err)
				}
			})
		}
	}
	running.Wait()
	for kind, k := range kinds {
		if lost := slices.DeleteFunc(slices.Clone(names), k.isStored); len(lost) > 0 {
			t.Errorf("%s: %v are lost", kind, lost)
		}
	}
}

// An edit of config.toml follows from what its user was shown, so of those that have read the same text only one is written.
func TestOneOfConcurrentEditsOfTheConfigurationSucceeds(t *testing.T) {
	dir := t.TempDir()
	h := Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir}
	if err := h.Init("acme", InitOptions{}); err != nil {
		t.Fatal(err)
	}
	edits := map[string]*Edit{}
	for i := range 12 {
		name := fmt.Sprint("org", i)
		edit, err := h.PrepareEdit(OrganisationSetting(name))
		if err != nil {
			t.Fatal(err)
		}
		edits[name] = edit
	}
	var running sync.WaitGroup
	written := make(chan string, len(edits))
	for name, edit := range edits {
		running.Go(func() {
			if edit.Write() == nil {
				written <- name
			}
		})
	}
	running.Wait()
	c, err := Load(h)
	if n := len(written); err != nil || n != 1 || <-written != c.Organisation {
		t.Errorf("%d edits succeeded, and the file has %q (%v)", n, c.Organisation, err)
	}
}
