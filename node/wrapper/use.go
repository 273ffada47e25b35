package wrapper

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/meter"
	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// clients start a job's work in a service, whatever CPU time they need themselves.
var clients = slices.Concat(submitters, []string{"docker", "psql", "ssh"})

// mayWorkHere reports whether nothing but a measurement can show that a command does its job elsewhere.
func (j *Job) mayWorkHere(c command) bool {
	plain, isPlain := c.(plainCommand)
	if !isPlain || plain.hidesSlurm || plain.hasType() {
		return false
	}
	_, program := splitPrefix(plain.template)
	isClient := slices.Contains(clients, filepath.Base(program[0])) || slices.ContainsFunc(program, isSubmit)
	return !isClient && !meter.HasOtherHosts(program, j.Getenv, j.dir)
}

// MayWorkHere reports whether the command's sizes may be ranks or threads of a program on this machine. They are taken to be, until
// a trial has shown otherwise.
func (l *Launcher) MayWorkHere() bool {
	return l.CountsRanks() && !l.worksElsewhere && l.job.mayWorkHere(l.command)
}

// Elsewhere returns the launcher of a command that is known to do its job on other machines.
func (l *Launcher) Elsewhere() *Launcher {
	known := *l
	known.worksElsewhere = true
	return &known
}

// Here reverses [Launcher.Elsewhere].
func (l *Launcher) Here() *Launcher {
	known := *l
	known.worksElsewhere = false
	return &known
}

// Seconds returns the runtime of a trial's job, without regard to its logs.
func (e Ending) Seconds() float64 { return cmp.Or(e.StatedSeconds, e.WallSeconds) }

// Place returns where the trial's job was done.
func (e Ending) Place() meter.Place {
	if e.Local == nil {
		return meter.Unknown
	}
	return e.Local.PlaceOf(e.Seconds())
}

// WasDisturbed reports whether other work on this machine has slowed the job of a completed trial.
func (e Ending) WasDisturbed() bool {
	return e.Kind == Completed && e.Place() == meter.Here && e.Local.WasDisturbed(e.WallSeconds)
}

// Use returns what a job has consumed on a size. That is unknown if only a part of it was measured, or only its client.
func (e Ending) Use(size model.Configuration) model.Use {
	fitsOneMachine := size.ScaleOut <= 1 || catalog.IsUnit(size.MachineType) || catalog.IsPart(size.MachineType)
	switch {
	case e.Timing == model.TimingExtrapolated, e.Timing.Partial():
	case e.Slurm != nil:
		return useOf(e.Slurm)
	case e.Place() == meter.Here && fitsOneMachine:
		return model.Use{CPUSeconds: e.Local.CPUSeconds, PeakBytes: e.Local.PeakBytes, IsPartial: e.Local.IsPartial}
	}
	return model.Use{}
}

func useOf(r *slurm.Record) model.Use {
	const bytesPerMiB = 1 << 20
	return model.Use{CPUSeconds: r.CPUSeconds, PeakBytes: bytesPerMiB * float64(r.PeakMiB), HadSeveralNodes: r.Nodes > 1}
}

// meterFor returns nil unless a production run of a command is measured. marker is as in [meter.OfProduction].
func (j *Job) meterFor(c command, marker string) *meter.Meter {
	if !j.OwnsProcess || !j.mayWorkHere(c) {
		return nil
	}
	return meter.OfProduction(marker)
}

// addUse completes a report that has its runtime.
func addUse(r *karasuv1.FinishRunRequest, end ending) {
	measured := cmp.Or(end.onSlurm, &Ending{WallSeconds: r.GetRuntimeSeconds(), StatedSeconds: r.GetBilledSeconds(), Timing: model.Timing(r.GetTiming()), Local: end.local})
	size := model.Configuration{MachineType: r.GetConfiguration().GetMachineType(), ScaleOut: int(r.GetConfiguration().GetScaleOut())}
	r.Use = wire.FromUse(measured.Use(size))
}
