package newjob

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// findInSiteCatalog labels a Slurm cluster as a site's daemon does. A user adds nothing to its catalog,
// because a machine type gives meaning to all users' runs.
func findInSiteCatalog(a *cmdutil.App, site wrapper.Site) (wrapper.Site, error) {
	const remedy = "ask its operator to run karasu catalog slurm"
	known, err := a.SiteClusters()
	if err != nil {
		return site, err
	}
	fromSlurm := slices.DeleteFunc(known, func(c catalog.Cluster) bool { return c.Name == "" })
	if site.Infrastructure == "" {
		if site.Infrastructure, err = clusterLabel(site, fromSlurm); err != nil {
			return site, err
		}
	}
	site.Cluster.Infrastructure = site.Infrastructure
	at := slices.IndexFunc(fromSlurm, func(c catalog.Cluster) bool { return c.Infrastructure == site.Infrastructure })
	isAnotherCluster := at >= 0 && fromSlurm[at].Name != site.Cluster.Name
	if isAnotherCluster || len(site.Catalog.MachineTypes(site.Infrastructure)) == 0 {
		return site, fmt.Errorf("the site's daemon does not know the Slurm cluster %s as the infrastructure %s; %s", site.Cluster.Name, site.Infrastructure, remedy)
	}
	if at < 0 { // the catalog file need not name machine types after partitions
		return site, nil
	}
	for _, p := range site.Cluster.Partitions {
		if _, isKnown := fromSlurm[at].Partition(p.Name); !isKnown && p.Parent == "" {
			a.Note("the site's daemon does not know the partition %s; to use it, %s", report.Clean(p.Name), remedy)
		}
	}
	return site, nil
}
