package ingest

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

// machineCheck looks up the machine types of tables, and collects the unknown ones.
type machineCheck struct {
	catalog *catalog.Catalog
	unknown []machineName
	// gpuNodes has the answers of [machineCheck.withGPUs].
	gpuNodes map[[3]string]string
	// nodes has the known machine types that rows have had.
	nodes map[machineName]runtable.NodeSize
	// file is the value of --catalog. Then own is the home's catalog, and needsFile is set once that lacks a machine type.
	file      string
	own       *catalog.Catalog
	needsFile bool
}

type machineName struct{ infrastructure, machineType string }

func newMachineCheck(a *cmdutil.App, file string) (*machineCheck, error) {
	known, err := a.Catalog(file)
	m := &machineCheck{catalog: known, file: file, gpuNodes: map[[3]string]string{}, nodes: map[machineName]runtable.NodeSize{}}
	if err == nil && file != "" && a.API == "" {
		m.own, _ = a.Catalog("") // the daemon reports a configuration that it cannot use
	}
	return m, err
}

func (m *machineCheck) check(infrastructure, machineType string) error {
	_, err := m.catalog.Lookup(infrastructure, machineType)
	if err == nil && m.own != nil && !m.needsFile {
		_, missing := m.own.Lookup(infrastructure, machineType)
		m.needsFile = missing != nil
	}
	unknown := errors.Is(err, catalog.ErrUnknownMachineType) || errors.Is(err, catalog.ErrUnknownInfrastructure)
	machine := machineName{infrastructure, machineType}
	if unknown && len(m.unknown) < maxShownProblems && !slices.Contains(m.unknown, machine) {
		m.unknown = append(m.unknown, machine)
	}
	return catalog.WithoutAddCommand(err)
}

// nodeSize is zero for an unknown machine type, which check reports.
func (m *machineCheck) nodeSize(infrastructure, machineType string) runtable.NodeSize {
	key := machineName{infrastructure, machineType}
	if size, isKnown := m.nodes[key]; isKnown {
		return size
	}
	machine, err := m.catalog.Lookup(infrastructure, machineType)
	if err != nil {
		return runtable.NodeSize{}
	}
	m.nodes[key] = runtable.NodeSize{Cores: machine.VCPUs, GPUs: float64(machine.GPUs), Threads: catalog.CountsThreads(infrastructure, machine), GPUModel: machine.GPUModel}
	return m.nodes[key]
}

// withGPUs is [runtable.Options.WithGPUs]. The rows of a long table repeat a few questions.
func (m *machineCheck) withGPUs(infrastructure, partition, gpuType string) string {
	const maxRemembered = 1000
	question := [3]string{infrastructure, partition, gpuType}
	name, isRemembered := m.gpuNodes[question]
	if isRemembered {
		return name
	}
	name = partition
	if node, found := m.catalog.WithGPUs(infrastructure, catalog.NodeOf(partition), gpuType); found {
		name = catalog.OnNode(partition, node.Name)
	}
	if len(m.gpuNodes) < maxRemembered {
		m.gpuNodes[question] = name
	}
	return name
}

// note prints the commands that add the machine types which were collected since the last call.
func (m *machineCheck) note(a *cmdutil.App) {
	var commands []string
	for _, u := range m.unknown {
		if command := m.catalog.AddCommand(u.infrastructure, u.machineType); !slices.Contains(commands, command) { // infrastructures may share a cloud
			commands = append(commands, command)
		}
	}
	m.unknown = nil
	switch lines := strings.Join(commands, "\n  "); {
	case lines == "":
	case a.API != "" && !a.IsSiteUser():
		a.Note("to add the machine types, have the daemon's operator fill in and run these, and name a catalog file that has them with --catalog:\n  %s", lines)
	case a.IsSiteUser():
		a.Note("to add the machine types, have the site's operator fill in and run:\n  %s", lines)
	default:
		a.Note("to add the machine types, fill in and run:\n  %s", lines)
	}
}

// ownCatalogName is the name of a home's catalog file, unless the user has chosen another.
const ownCatalogName = "machines.csv"

func loadHome(a *cmdutil.App) (config.Home, config.Config, error) {
	home, err := a.LocateHome()
	if err != nil {
		return home, config.Config{}, err
	}
	settings, err := config.Load(home)
	return home, settings, err
}

// provideToDaemon makes --catalog the file of a personal home that has none, if the daemon would otherwise reject the table.
func (m *machineCheck) provideToDaemon(a *cmdutil.App) error {
	if !m.needsFile {
		return nil
	}
	if _, err := a.Client(); err != nil { // this creates a newcomer's home
		return err
	}
	home, settings, err := loadHome(a)
	switch {
	case err != nil:
		return nil //nolint:nilerr // the request reports a missing home, and a daemon may have another configuration
	case settings.Catalog.File != "" || !settings.Daemon.OnDemand:
		a.Note("the daemon does not use --catalog; if it rejects a machine type of %s, add that with karasu catalog add", report.Clean(m.file))
		return nil
	}
	copied, err := adoptCatalog(home, m.file)
	if err != nil {
		return fmt.Errorf("adding %s to the home: %w", report.Clean(m.file), err)
	}
	a.Note("copied the machine types to %s, which this home uses from now on", report.Clean(copied))
	m.own, m.needsFile = nil, false
	return nil
}

// adoptCatalog copies a catalog file into a home, and returns the copy's path. It overwrites no other content.
func adoptCatalog(home config.Home, file string) (string, error) {
	name := strings.TrimSuffix(ownCatalogName, ".csv") + filepath.Ext(file)
	path := filepath.Join(home.ConfigDir, name)
	rows, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	err = statefile.Edit(path, func(present []byte) ([]byte, error) {
		if present != nil && !bytes.Equal(present, rows) {
			return nil, fmt.Errorf("%s exists and differs; add the rows to it, and set file = %q under [catalog] in %s", path, name, home.ConfigFile())
		}
		return rows, nil
	})
	if err != nil {
		return "", err
	}
	edit, err := home.PrepareEdit(config.Setting{Table: "catalog", Key: "file", Value: name})
	if err != nil {
		return "", err
	}
	return path, edit.Write()
}
