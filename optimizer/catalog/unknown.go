package catalog

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/gpu"
)

// unknownError looks for names that may be meant only where it is read: that takes a
// millisecond, and thousands of jobs may be on machine types that are no provider's.
type unknownError struct {
	catalog              *Catalog
	infrastructure, name string
	omitsCommand         bool
}

func (e *unknownError) Unwrap() error {
	if len(e.catalog.cloudsOf(e.infrastructure)) == 0 {
		return ErrUnknownInfrastructure
	}
	return ErrUnknownMachineType
}

func (e *unknownError) Error() string {
	text := fmt.Sprintf("%v %q for %s", ErrUnknownMachineType, model.Clip(e.name), e.infrastructure)
	remedy := "; to add it: "
	if errors.Is(e, ErrUnknownInfrastructure) {
		text = fmt.Sprintf("%v %q (known: %s)", ErrUnknownInfrastructure, model.Clip(e.infrastructure), strings.Join(e.catalog.clouds, ", "))
		remedy = "; to add one: "
	} else if near := e.catalog.Suggest(e.infrastructure, e.name); len(near) > 0 {
		text += "; did you mean " + strings.Join(near, " or ") + "?"
		remedy = " If not, add it: "
	}
	if e.omitsCommand {
		return text
	}
	return text + remedy + e.catalog.AddCommand(e.infrastructure, e.name)
}

// WithoutAddCommand shortens an error of [Catalog.Lookup], for a caller that prints [Catalog.AddCommand] once after many of them.
func WithoutAddCommand(err error) error {
	unknown, isUnknown := errors.AsType[*unknownError](err)
	if !isUnknown {
		return err
	}
	shortened := *unknown
	shortened.omitsCommand = true
	return &shortened
}

// AddCommand returns the command that adds a machine type to an infrastructure, or the node of a [Part]. It has
// placeholders for the resources, and for a name or a label that cannot be used.
func (c *Catalog) AddCommand(infrastructure, machineType string) string {
	c = c.current()
	if _, hasNode := c.base(infrastructure, NodeOf(machineType)); !hasNode {
		machineType = NodeOf(machineType)
	}
	if model.ValidateMachineType(machineType) != nil || strings.HasPrefix(machineType, "-") {
		machineType = "NAME"
	}
	cloud := cmp.Or(c.providerOf(infrastructure), infrastructure)
	if checkOwnInfrastructure(cloud) != nil {
		cloud = "SLUG"
	}
	command := fmt.Sprintf("karasu catalog add %s --infrastructure %s --vcpus N --memory SIZE", machineType, cloud)
	if spec, namesGPU := gpu.Lookup(gpu.Parse(machineType)); namesGPU {
		command += " --gpus N --gpu-model " + spec.Name
	}
	return command
}

// noDefaults says what an infrastructure without machine types needs for a default space.
func (c *Catalog) noDefaults(infrastructure, framework string) error {
	err := error(&unknownError{catalog: c, infrastructure: infrastructure})
	if framework != "" && !model.FrameworkOf(framework).Executors {
		return err
	}
	return fmt.Errorf("%w; for Spark, you can instead pass a shape such as --machine-types %s, or use --infrastructure %s (YARN or standalone) or %s",
		err, defaultShapes[1], onPremises, kubernetes)
}
