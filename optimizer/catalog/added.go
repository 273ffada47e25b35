package catalog

import (
	"cmp"
	"fmt"

	"github.com/karasu-project/karasu/model"
)

// SourceAdded is the source of the rows of [Catalog.WithAdded].
const SourceAdded = "catalog add"

// Added is a machine type that the user has described with karasu catalog add.
type Added struct {
	Infrastructure string  `toml:"infrastructure"`
	Name           string  `toml:"name"`
	VCPUs          int     `toml:"vcpus"`
	MemoryGiB      float64 `toml:"memory_gib"`
	GPUs           int     `toml:"gpus,omitzero"`
	GPUModel       string  `toml:"gpu_model,omitempty"`
	// USDPerHour is 0 if the price is unknown.
	USDPerHour float64 `toml:"usd_per_hour,omitzero"`
}

// Cloud returns the name under which the machine type's row stands. One for a cloud's service, such as aws-emr,
// joins the cloud's types. Under its own name, it would replace them as that service's default candidates.
func (a Added) Cloud() string {
	return cmp.Or(Builtin().providerOf(a.Infrastructure), a.Infrastructure)
}

// WithAdded returns the catalog with at least one further machine type.
func (c *Catalog) WithAdded(machines []Added) (*Catalog, error) {
	var rows []row
	for _, m := range machines {
		if err := checkOwnInfrastructure(m.Infrastructure); err != nil {
			return nil, err
		}
		r := row{
			cloud: m.Cloud(), name: m.Name, ownSpelling: true, gpuModel: m.GPUModel,
			vcpus: new(float64(m.VCPUs)), memory: new(m.MemoryGiB), gpus: new(float64(m.GPUs)),
			where: func(string) string { return "machine type " + model.Clip(m.Name) },
		}
		if m.USDPerHour != 0 {
			r.price = new(m.USDPerHour)
		}
		rows = append(rows, r)
	}
	return c.current().with(SourceAdded, rows)
}

// checkOwnInfrastructure returns an error unless a user may describe machines under a label.
func checkOwnInfrastructure(name string) error {
	if name == Hosts || name == model.Unlabelled {
		return fmt.Errorf("the infrastructure %s is reserved; choose another label", name)
	}
	return model.Topic{Infrastructure: name, Framework: "x", Algorithm: "x"}.Validate()
}
