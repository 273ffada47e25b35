package ingest

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model/gpu"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

// machineCheck looks up the machine types of tables, and collects catalog rows for unknown ones.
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

// gpuModel returns "" unless the machine type has the name of a model.
func (u machineName) gpuModel() string {
	spec, _ := gpu.Lookup(gpu.Parse(u.machineType))
	return spec.Name
}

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
	if !unknown || len(m.unknown) == maxShownProblems {
		return err
	}
	if machine := (machineName{infrastructure, machineType}); !slices.Contains(m.unknown, machine) {
		m.unknown = append(m.unknown, machine)
	}
	return err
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

// note prints the rows that were collected since the last call.
func (m *machineCheck) note(a *cmdutil.App) {
	if len(m.unknown) == 0 {
		return
	}
	hasGPUs := slices.ContainsFunc(m.unknown, func(u machineName) bool { return u.gpuModel() != "" })
	rows := []string{catalog.TemplateHeader}
	if hasGPUs {
		rows[0] = catalog.GPUTemplateHeader
	}
	for _, u := range m.unknown {
		row := m.catalog.TemplateRow(u.infrastructure, u.machineType)
		if hasGPUs {
			row = m.catalog.GPUTemplateRow(u.infrastructure, u.machineType, u.gpuModel())
		}
		if row = report.Clean(row); !slices.Contains(rows, row) { // infrastructures may share a cloud
			rows = append(rows, row)
		}
	}
	lines := "  " + strings.Join(rows, "\n  ")
	a.Note("to add machine types, fill in these rows (the price is optional), and %s:\n%s", report.Clean(m.whereRowsGo(a)), lines)
	m.unknown = nil
}

// ownCatalogName is the name of a home's catalog file, unless the user has chosen another.
const ownCatalogName = "machines.csv"

// whereRowsGo completes "fill in these rows, and".
func (m *machineCheck) whereRowsGo(a *cmdutil.App) string {
	home, settings, err := loadHome(a)
	switch {
	case a.API != "":
		return "have the daemon's operator add them to its catalog file; --catalog names your copy of that file"
	case err == nil && settings.Catalog.File != "":
		return "add them to " + catalogPath(home, settings)
	case err == nil && !settings.Daemon.OnDemand:
		return fmt.Sprintf("save them as %s, with file = %q under [catalog] in %s", filepath.Join(home.ConfigDir, ownCatalogName), ownCatalogName, home.ConfigFile())
	case m.file != "":
		return "add them to " + m.file
	}
	return "save them as " + ownCatalogName + "; then import again with --catalog " + ownCatalogName
}

func loadHome(a *cmdutil.App) (config.Home, config.Config, error) {
	home, err := a.LocateHome()
	if err != nil {
		return home, config.Config{}, err
	}
	settings, err := config.Load(home)
	return home, settings, err
}

func catalogPath(home config.Home, settings config.Config) string {
	if filepath.IsAbs(settings.Catalog.File) {
		return settings.Catalog.File
	}
	return filepath.Join(home.ConfigDir, settings.Catalog.File)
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
		a.Note("the daemon does not use --catalog; if it rejects a machine type, copy the rows of %s, and %s", report.Clean(m.file), report.Clean(m.whereRowsGo(a)))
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
	switch present, err := os.ReadFile(path); {
	case err == nil && !bytes.Equal(present, rows):
		return "", fmt.Errorf("%s exists and differs; add the rows to it, and set file = %q under [catalog] in %s", path, name, home.ConfigFile())
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return "", err
	}
	if err := os.WriteFile(path, rows, 0o600); err != nil { //nolint:gosec // the path is in the user's own home
		return "", err
	}
	edit, err := home.PrepareEdit(config.Setting{Table: "catalog", Key: "file", Value: name})
	if err != nil {
		return "", err
	}
	return path, edit.Write()
}
