package ingest

import (
	"errors"
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

// machineCheck looks up the machine types of tables, and collects catalog rows for unknown ones.
type machineCheck struct {
	catalog *catalog.Catalog
	rows    []string
}

func (m *machineCheck) check(infrastructure, machineType string) error {
	_, err := m.catalog.Lookup(infrastructure, machineType)
	unknown := errors.Is(err, catalog.ErrUnknownMachineType) || errors.Is(err, catalog.ErrUnknownInfrastructure)
	if !unknown || len(m.rows) == maxShownProblems {
		return err
	}
	if row := m.catalog.TemplateRow(infrastructure, machineType); !slices.Contains(m.rows, row) {
		m.rows = append(m.rows, row)
	}
	return err
}

// nodeSize is zero for an unknown machine type, which check reports.
func (m *machineCheck) nodeSize(infrastructure, machineType string) runtable.NodeSize {
	machine, err := m.catalog.Lookup(infrastructure, machineType)
	if err != nil {
		return runtable.NodeSize{}
	}
	return runtable.NodeSize{Cores: machine.VCPUs, GPUs: float64(machine.GPUs)}
}

// note prints the rows that were collected since the last call.
func (m *machineCheck) note(a *cmdutil.App) {
	if len(m.rows) == 0 {
		return
	}
	lines := "  " + catalog.TemplateHeader
	for _, row := range m.rows {
		lines += "\n  " + report.Clean(row)
	}
	a.Note("to add machine types, fill in these rows (the price is optional), save them as machines.csv beside config.toml, "+
		"set file = \"machines.csv\" under [catalog] there, and restart the daemon:\n%s", lines)
	m.rows = nil
}
