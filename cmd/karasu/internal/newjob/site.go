package newjob

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// SlurmLabel is the infrastructure of a Slurm cluster that the user has not named. The cluster's own name
// would be published with its jobs.
const SlurmLabel = "slurm"

// Siting finds the machines on which a command runs.
type Siting struct {
	Command []string
	// Infrastructure is the label that the user or the job's runs have given, or "".
	Infrastructure string
	// DryRun keeps a Slurm cluster out of the home's catalog.
	DryRun bool
}

// Locate returns the command's site. It adds the partitions of a Slurm cluster to the home's catalog,
// unless that describes the infrastructure in another way.
func (s Siting) Locate(a *cmdutil.App) (wrapper.Site, error) {
	site, err := wrapper.ReadSite(a.Ctx, s.Command, a.Getenv)
	site.Infrastructure = model.NormalizeName(s.Infrastructure)
	if errors.Is(err, wrapper.ErrUnanswered) {
		return s.asStored(a, site, err)
	}
	if err != nil {
		return site, err
	}
	if site.Catalog, err = a.Catalog(""); err != nil || site.Cluster == nil {
		return site, err
	}
	if a.IsSiteUser() {
		return findInSiteCatalog(a, site)
	}
	if a.API != "" { // a remote daemon has its own catalog
		return site, nil
	}
	home, err := a.LocateHome()
	if err != nil {
		return site, err
	}
	return s.adopt(a, home, site)
}

// asStored returns the site with the cluster that the home has last seen. If it has none, it returns the error of Slurm.
func (s Siting) asStored(a *cmdutil.App, site wrapper.Site, unanswered error) (wrapper.Site, error) {
	home, err := a.LocateHome()
	if err != nil || a.API != "" {
		return site, unanswered
	}
	stored, err := home.Clusters()
	at := slices.IndexFunc(stored, func(c catalog.Cluster) bool { return c.Infrastructure == site.Infrastructure })
	if err != nil || at < 0 {
		return site, unanswered
	}
	a.Note("warning: %v; its partitions are taken to be as before", unanswered)
	site.Cluster, site.Extensible = &stored[at], !s.DryRun
	site.Catalog, err = a.Catalog("")
	return site, err
}

func (s Siting) adopt(a *cmdutil.App, home config.Home, site wrapper.Site) (wrapper.Site, error) {
	stored, err := home.Clusters()
	if err != nil {
		return site, err
	}
	if site.Infrastructure == "" {
		if site.Infrastructure, err = clusterLabel(site, stored); err != nil {
			return site, err
		}
	}
	site.Cluster.Infrastructure = site.Infrastructure
	at := slices.IndexFunc(stored, func(c catalog.Cluster) bool { return c.Infrastructure == site.Infrastructure })
	if at >= 0 && stored[at].Name != site.Cluster.Name {
		return site, cmdutil.Usagef("the infrastructure %s is the Slurm cluster %s, but this is %s; give it a label of its own with --infrastructure",
			site.Infrastructure, stored[at].Name, site.Cluster.Name)
	}
	isOthers := func(m catalog.MachineType) bool { return m.Source != config.ClustersFileName }
	describedElsewhere := at < 0 && slices.ContainsFunc(site.Catalog.MachineTypes(site.Infrastructure), isOthers)
	if describedElsewhere {
		return site, nil
	}
	site.Extensible = !s.DryRun
	if hidesNodes := len(site.Cluster.Partitions) == 0; hidesNodes {
		return site, nil
	}
	if s.DryRun {
		site.Catalog, err = site.Catalog.WithCluster("sinfo", *site.Cluster)
		return site, err
	}
	if err := home.SaveCluster(*site.Cluster); err != nil {
		return site, fmt.Errorf("add the Slurm cluster to the catalog: %w", err)
	}
	site.Catalog, err = a.Catalog("")
	return site, err
}

// WithNodeType adds the node of a Slurm job to the home's catalog, if that lacks it.
func WithNodeType(a *cmdutil.App, launcher *wrapper.Launcher) (*wrapper.Launcher, error) {
	node, isNew := launcher.NodeType()
	if !isNew || a.IsSiteUser() {
		return launcher, nil
	}
	home, err := a.LocateHome()
	if err != nil {
		return nil, err
	}
	site := launcher.Site()
	cluster := *site.Cluster
	cluster.Partitions = append(slices.Clone(cluster.Partitions), node)
	if err := home.SaveCluster(cluster); err != nil {
		return nil, fmt.Errorf("add the job's nodes to the catalog: %w", err)
	}
	if site.Catalog, err = a.Catalog(""); err != nil {
		return nil, err
	}
	time.Sleep(catalogDelay)
	return launcher.At(site)
}

// catalogDelay is longer than the time for which the daemon does not look at its catalog's files again.
const catalogDelay = 20 * time.Millisecond

// clusterLabel returns the label that the cluster had before, or else that of the only cluster in the
// user's catalog file, or else the default.
func clusterLabel(site wrapper.Site, stored []catalog.Cluster) (string, error) {
	own := site.Catalog.OwnClusters()
	for _, c := range stored {
		if c.Name == site.Cluster.Name {
			return c.Infrastructure, nil
		}
		own = slices.DeleteFunc(own, func(label string) bool { return label == c.Infrastructure })
	}
	if len(own) > 1 {
		return "", &cmdutil.UsageError{Err: errSeveralInfrastructures(own)}
	}
	return cmp.Or(append(own, SlurmLabel)...), nil
}

// InfrastructureOf returns the one that is given, or else that of the job's latest run, or "".
func InfrastructureOf(a *cmdutil.App, job, given string) (string, error) {
	if given != "" || job == "" {
		return given, nil
	}
	latest, err := LatestRun(a, job)
	if namesNoMachines(latest) {
		return "", nil
	}
	return latest.GetWorkload().GetInfrastructure(), err
}
