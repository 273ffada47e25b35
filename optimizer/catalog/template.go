package catalog

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/model"
)

// TemplateHeader is the header of a CSV catalog file with rows from [Catalog.TemplateRow].
const TemplateHeader = fieldCloud + "," + fieldName + "," + fieldVCPUs + "," + fieldMemory + "," + fieldPrice

// TemplateRow returns a row that adds a machine type to an infrastructure, once the user has
// replaced VCPUS and GIB. The price is left empty. The names must be valid, so need no quotes.
func (c *Catalog) TemplateRow(infrastructure, machineType string) string {
	cloud := cmp.Or(c.current().providerOf(infrastructure), infrastructure)
	return strings.Join([]string{cloud, machineType, "VCPUS", "GIB", ""}, ",")
}

// GPUTemplateHeader is [TemplateHeader] for rows from [Catalog.GPUTemplateRow].
const GPUTemplateHeader = TemplateHeader + "," + fieldGPUs + "," + fieldGPUModel

// GPUTemplateRow is [Catalog.TemplateRow] for a machine with GPUs of a model, as gpu.Parse names it. With the model "",
// it is that for a machine without any.
func (c *Catalog) GPUTemplateRow(infrastructure, machineType, gpuModel string) string {
	if gpuModel == "" {
		return c.TemplateRow(infrastructure, machineType) + ",,"
	}
	return c.TemplateRow(infrastructure, machineType) + ",GPUS," + gpuModel
}

// noDefaults says what an infrastructure without machine types needs for a default space.
func (c *Catalog) noDefaults(infrastructure, framework string) error {
	var forSpark string
	if framework == "" || model.FrameworkOf(framework).Executors {
		forSpark = fmt.Sprintf("; for Spark, you can instead pass a shape such as --machine-types %s, or use --infrastructure %s (YARN or standalone) or %s",
			defaultShapes[1], onPremises, kubernetes)
	}
	return fmt.Errorf("%w %q (known: %s); for your own cluster, fill in the lines %q and %q, save them as machines.csv beside config.toml "+
		"(karasu init --personal creates one), and set file = \"machines.csv\" under [catalog] there%s",
		ErrUnknownInfrastructure, model.Clip(infrastructure), strings.Join(c.clouds, ", "),
		TemplateHeader, c.TemplateRow(model.Clip(infrastructure), "NAME"), forSpark)
}
