package config

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"github.com/karasu-project/karasu/model/tomllimit"
	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// ClustersFileName is the file beside config.toml that holds what Slurm has reported of its clusters, and the
// machine types of karasu catalog add.
const ClustersFileName = "clusters.toml"

const clustersHeading = "# Written by Karasu from sinfo and karasu catalog add. To set prices or correct a value, use the catalog file of config.toml.\n\n"

type clustersFile struct {
	Clusters []catalog.Cluster `toml:"cluster"`
	Machines []catalog.Added   `toml:"machine,omitempty"`
}

func (h Home) clustersFile() string { return filepath.Join(h.ConfigDir, ClustersFileName) }

// Clusters returns the clusters that [Home.SaveCluster] has stored.
func (h Home) Clusters() ([]catalog.Cluster, error) {
	f, err := h.readClusters()
	return f.Clusters, err
}

func (h Home) readClusters() (f clustersFile, _ error) {
	if h.ConfigDir == "" {
		return f, nil
	}
	data, err := os.ReadFile(h.clustersFile())
	if errors.Is(err, fs.ErrNotExist) {
		return f, nil
	}
	if err != nil {
		return f, err
	}
	return h.parseClusters(data)
}

func (h Home) parseClusters(data []byte) (f clustersFile, _ error) {
	err := tomllimit.Check(data)
	if err == nil {
		err = toml.Unmarshal(data, &f)
	}
	if err != nil {
		return clustersFile{}, fmt.Errorf("%s is damaged (%w); delete it, and run karasu catalog slurm or karasu catalog add again", h.clustersFile(), err)
	}
	return f, nil
}

// editClusters changes the file under its lock.
func (h Home) editClusters(change func(*clustersFile) error) error {
	return statefile.Edit(h.clustersFile(), func(data []byte) ([]byte, error) {
		f, err := h.parseClusters(data)
		if err != nil {
			return nil, err
		}
		if err := change(&f); err != nil {
			return nil, err
		}
		text := bytes.NewBufferString(clustersHeading)
		err = toml.NewEncoder(text).Encode(f)
		return text.Bytes(), err
	})
}

// AddMachine adds a machine type to the home's catalog, or replaces one that was added under the same name.
func (h Home) AddMachine(m catalog.Added) error {
	return h.editClusters(func(f *clustersFile) error {
		isReplaced := func(old catalog.Added) bool { return old.Cloud() == m.Cloud() && strings.EqualFold(old.Name, m.Name) }
		f.Machines = append(slices.DeleteFunc(f.Machines, isReplaced), m)
		_, err := catalog.Builtin().WithAdded(f.Machines) // the daemon must be able to start with it
		return err
	})
}

// SaveCluster adds a cluster to the home's catalog, or updates the one with its label. Partitions that
// the cluster no longer has are kept, because runs may name them. So are the names that were declared public.
func (h Home) SaveCluster(c catalog.Cluster) error {
	// Jobs save their cluster each time, and must not need a writable folder when it is unchanged.
	if f, err := h.readClusters(); err != nil || !f.update(c) {
		return err
	}
	return h.editClusters(func(f *clustersFile) error {
		f.update(c)
		_, err := catalog.Builtin().WithCluster("sinfo", f.Clusters[f.index(c.Infrastructure)]) // the daemon must be able to start with it
		return err
	})
}

func (f *clustersFile) index(infrastructure string) int {
	return slices.IndexFunc(f.Clusters, func(c catalog.Cluster) bool { return c.Infrastructure == infrastructure })
}

// update merges what Slurm reports of a cluster into the file, and reports whether that changes it.
func (f *clustersFile) update(c catalog.Cluster) (changed bool) {
	at := f.index(c.Infrastructure)
	if at < 0 {
		at, f.Clusters = len(f.Clusters), append(f.Clusters, catalog.Cluster{})
	}
	stored := f.Clusters[at]
	c.Partitions = slices.Clone(c.Partitions)
	for i, p := range c.Partitions {
		before, _ := stored.Partition(p.Name)
		c.Partitions[i].Public = before.Public
	}
	for _, p := range stored.Partitions {
		if _, remains := c.Partition(p.Name); !remains {
			p.Default = false
			c.Partitions = append(c.Partitions, p)
		}
	}
	f.Clusters[at] = c
	return c.Name != stored.Name || !slices.Equal(c.Partitions, stored.Partitions)
}

// DeclarePartitions makes the names of some partitions of a stored cluster public, and hides those of others.
func (h Home) DeclarePartitions(infrastructure string, public, hidden []string) error {
	return h.editClusters(func(f *clustersFile) error {
		at := f.index(infrastructure)
		if at < 0 {
			return fmt.Errorf("the machine types of %s are not from Slurm; declare their names in the column public of the catalog file", infrastructure)
		}
		partitions := f.Clusters[at].Partitions
		for n, name := range slices.Concat(public, hidden) {
			i := slices.IndexFunc(partitions, func(p catalog.Partition) bool { return strings.EqualFold(p.Name, name) })
			if i < 0 {
				return fmt.Errorf("%s has no partition %.100q; karasu catalog slurm lists them", infrastructure, name)
			}
			partitions[i].Public = n < len(public)
		}
		_, err := catalog.Builtin().WithCluster(infrastructure, f.Clusters[at])
		return err
	})
}

// withClusters returns a catalog with the partitions of the home's clusters, and its added machine types.
func (h Home) withClusters(machines *catalog.Catalog) (*catalog.Catalog, error) {
	f, err := h.readClusters()
	if err != nil {
		return nil, err
	}
	for _, c := range f.Clusters {
		if machines, err = machines.WithCluster(ClustersFileName, c); err != nil {
			return nil, err
		}
	}
	if len(f.Machines) == 0 {
		return machines, nil
	}
	return machines.WithAdded(f.Machines)
}
