package ingest

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/newjob"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/runtable"
	"github.com/karasu-project/karasu/store/wire"
)

// siteMove brings one table from a user's own home to a site's daemon: its runs get the site's label for the
// cluster, and its studies continue there.
type siteMove struct {
	catalog *catalog.Catalog
	// given is the value of --infrastructure.
	given string
	// clusters are the site's, and homeClusters those of the user's own home.
	clusters, homeClusters []catalog.Cluster
	// spool is the user's for the site, and homeSpool that of the own home.
	spool, homeSpool wrapper.Spool

	// labels has the site's label by that of the table, and offered those that --infrastructure could give instead.
	labels, offered map[string]string
	studies         map[string]*karasuv1.SearchSettings
}

func newSiteMove(a *cmdutil.App, machines *catalog.Catalog, infrastructure string) (*siteMove, error) {
	m := &siteMove{
		catalog: machines, given: model.NormalizeName(infrastructure),
		labels: map[string]string{}, offered: map[string]string{}, studies: map[string]*karasuv1.SearchSettings{},
	}
	var err error
	if m.clusters, err = a.SiteClusters(); err != nil {
		return nil, err
	}
	if home, missing := a.LocateHome(); missing == nil { // a site's user needs none
		m.spool, m.homeSpool = a.OpenSpool(home.DataDir, a.API), a.OpenSpool(home.DataDir, "")
		m.homeClusters, err = home.Clusters()
	}
	return m, err
}

// follow makes a table's reader report to the move.
func (m *siteMove) follow(o *runtable.Options) { o.Relabel, o.OnStudy = m.relabel, m.addStudy }

// relabel replaces a label that the site does not know with that of its one cluster that has the machine type.
func (m *siteMove) relabel(label, machineType string) string {
	if _, err := m.catalog.Lookup(label, machineType); !errors.Is(err, catalog.ErrUnknownInfrastructure) {
		return label
	}
	var matches []string
	for _, c := range m.clusters {
		if _, err := m.catalog.Lookup(c.Infrastructure, machineType); err != nil {
			continue
		}
		m.offered[label] = c.Infrastructure
		if m.isSameCluster(label, c) {
			matches = append(matches, c.Infrastructure)
		}
	}
	if len(matches) != 1 {
		return label
	}
	m.labels[label] = matches[0]
	return matches[0]
}

// isSameCluster needs more than a machine type, because many clusters have a partition named batch.
func (m *siteMove) isSameCluster(label string, site catalog.Cluster) bool {
	if m.given != "" {
		return m.given == site.Infrastructure
	}
	at := slices.IndexFunc(m.homeClusters, func(c catalog.Cluster) bool { return c.Infrastructure == label })
	if bothAreNamed := at >= 0 && site.Name != ""; bothAreNamed {
		return m.homeClusters[at].Name == site.Name
	}
	return label == newjob.SlurmLabel
}

func (m *siteMove) addStudy(trial model.Run, study string) error {
	if m.studies[trial.Workload.Job] != nil {
		return nil
	}
	settings, err := report.ParseStudy(study)
	if err != nil {
		return err
	}
	settings.Workload = wire.FromWorkload(trial.Workload)
	m.studies[trial.Workload.Job] = settings
	return nil
}

// noteLabels says which labels were replaced, and which could be.
func (m *siteMove) noteLabels(a *cmdutil.App) {
	for _, label := range slices.Sorted(maps.Keys(m.offered)) {
		if site := m.labels[label]; site != "" {
			a.Note("the runs on %s are imported as %s, which is the site's label for that cluster", report.Clean(label), report.Clean(site))
		} else {
			a.Note("if %s is the site's cluster %s, add --infrastructure %[2]s", report.Clean(label), report.Clean(m.offered[label]))
		}
	}
}

// continueStudies starts the table's studies at the site, once their runs are stored. A job that has a search keeps it.
func (m *siteMove) continueStudies(a *cmdutil.App) error {
	for _, job := range slices.Sorted(maps.Keys(m.studies)) {
		if err := m.continueStudy(a, job); err != nil {
			return fmt.Errorf("the runs are stored, but the study of %s was not moved; import the table again: %w", report.Clean(job), err)
		}
	}
	return nil
}

func (m *siteMove) continueStudy(a *cmdutil.App, job string) error {
	_, err := cmdutil.Call(a, cmdutil.Daemon.GetSearch, &karasuv1.GetSearchRequest{Job: job})
	if connect.CodeOf(err) != connect.CodeNotFound {
		return err
	}
	if _, err := m.spool.AdoptSearch(m.homeSpool, job); err != nil {
		return err
	}
	searched, err := a.Searched(job) // this passes the adopted copy on to the site
	if err != nil {
		return err
	}
	settings := m.studies[job]
	started, err := cmdutil.Call(a, cmdutil.Daemon.StartSearch, &karasuv1.StartSearchRequest{Settings: settings})
	if err != nil {
		return err
	}
	if !started.GetState().GetNext().GetStop() { // an open study would not be published
		if _, err := cmdutil.Call(a, cmdutil.Daemon.NextConfiguration, &karasuv1.NextConfigurationRequest{Job: job, AtLimit: true}); err != nil {
			return err
		}
	}
	a.Note("moved the study of %s, whose goal is an efficiency of %s", report.Clean(job), report.Percent(settings.GetMinEfficiency()))
	if !searched.IsKnown() && slices.ContainsFunc(settings.GetMachineTypes(), catalog.IsPart) {
		a.Note("the old home's folder was not found, so it is unknown whether the sizes of %s count tasks or cores; to move that too, "+
			"run karasu search delete --job %s, and import the table with the old home's --home", report.Clean(job), terminal.ShellWord(job))
	}
	return nil
}
