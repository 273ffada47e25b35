package platform

import (
	"cmp"
	"fmt"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
)

// targetOf returns the platform that will read a format: the one that the format belongs to, or else the job's.
func (p *Plan) targetOf(format string) cluster.Platform {
	own := cluster.PlatformOf(p.Infrastructure)
	switch {
	case format == "spark-conf", format == "env":
		return own
	case format == "spark-operator":
		return cluster.PlatformOf(cluster.Kubernetes)
	case format == "dataproc" && own.Name == cluster.DataprocServerless && !p.onNodes:
		return own
	}
	return cluster.PlatformOf(format)
}

// checkFormat rejects the format of another platform for a first size in workers or in one process.
func (p *Plan) checkFormat(name string) error {
	native := NativeFormat(p.Infrastructure)
	hasOneFormat := p.analysis == nil && !p.onNodes && (native == "glue" || p.Infrastructure == catalog.Local)
	if hasOneFormat && name != native && name != "env" {
		return fmt.Errorf("%s cannot be sized with --format %s; use --format %s", p.Infrastructure, name, native)
	}
	return nil
}

// checkLimits rejects a size that the target platform would refuse.
func (p *Plan) checkLimits(format string) error {
	if p.keepsLimits {
		return nil
	}
	c := model.Configuration{MachineType: p.configuration.GetMachineType(), ScaleOut: int(p.configuration.GetScaleOut())}
	if minimum := p.target.MinWorkers(c); c.ScaleOut < minimum {
		return fmt.Errorf("%s is recommended, but %s needs at least %d workers; list the allowed sizes with --nodes", c, p.target.Title, minimum)
	}
	if shape, isShape := model.ParseExecutorShape(c.MachineType); isShape {
		return p.checkShape(shape)
	}
	if err := p.checkMachineType(); err != nil {
		return err
	}
	return p.checkExecutorFits(format)
}

// checkExecutorFits rejects nodes for Spark that are too small for an executor, also if the format
// leaves the executors to the platform. Advice from the job's logs brings its own executors.
func (p *Plan) checkExecutorFits(format string) error {
	describesCluster := format != "env" && format != "sbatch"
	runsSpark := p.Framework == "" || model.FrameworkOf(p.Framework).IsSpark()
	isAdvised := len(p.advised()) > 0
	m, err := p.machine(p.machines.Clouds()...)
	memoryKnown := err == nil && m.MemoryGiB > 0
	if !describesCluster || !runsSpark || isAdvised || !memoryKnown {
		return nil
	}
	_, err = p.nodeExecutor(m)
	return err
}

// nodeExecutor returns the largest executor that the target platform fits on a node.
func (p *Plan) nodeExecutor(m catalog.MachineType) (model.ExecutorShape, error) {
	shape, fits := p.target.NodeExecutor(m)
	if !fits {
		return shape, fmt.Errorf("a node of type %s is too small for a Spark executor beside the system's own processes; choose larger ones with --machine-types", m.Name)
	}
	return shape, nil
}

func (p *Plan) checkShape(shape model.ExecutorShape) error {
	limits := p.target.ShapeLimits()
	// The engine has applied the limits of the job's own platform to its advice.
	vouchedFor := p.onOwnPlatform() && (p.keepsShape || p.analysis != nil)
	if limits == "" || vouchedFor || p.target.Offers(shape) {
		return nil
	}
	return fmt.Errorf("%s is not known to offer %s, because its usual executors have %s; pass its --infrastructure, or choose with --machine-types",
		p.target.Title, shape.MachineType(), limits)
}

// checkMachineType only warns on the job's own platform. There, the daemon proposes a type that is not
// known to be offered only if the user listed it or has used it, and services add types.
func (p *Plan) checkMachineType() error {
	m, err := p.machine(p.machines.Clouds()...)
	inCatalog := err == nil // a format that needs the catalog's entry reports its absence
	switch {
	case !inCatalog, p.target.OffersMachine(m):
	case !p.onOwnPlatform():
		return fmt.Errorf("%s is not known to offer %s, which was chosen for %s; choose another format or --infrastructure",
			p.target.Title, m.Name, cmp.Or(p.Infrastructure, "another platform"))
	case !p.keepsShape:
		p.note("%s is not known to offer %s; check that before you start a cluster", p.target.Title, m.Name)
	}
	return nil
}

func (p *Plan) onOwnPlatform() bool {
	return p.target.Name == cluster.PlatformOf(p.Infrastructure).Name
}

// Databricks accepts volumes from 100 GiB.
const volumeGiB = 100

// databricksVolume returns the aws_attributes that give a node the storage that Databricks requires,
// or nil if it has local disks or the job's cluster must already have a volume.
func (p *Plan) databricksVolume(m catalog.MachineType) object {
	present, err := p.machines.Lookup(p.Infrastructure, p.presentType)
	hasVolume := err == nil && p.onOwnPlatform() && p.target.NeedsVolume(present)
	if hasVolume || !p.target.NeedsVolume(m) {
		return nil
	}
	p.note("%s has no local disk, so Databricks requires a volume; %d GiB per node are assumed to be enough, and their price is not included", m.Name, volumeGiB)
	return object{"ebs_volume_type": "GENERAL_PURPOSE_SSD", "ebs_volume_count": 1, "ebs_volume_size": volumeGiB}
}
