package wrapper

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/spark"
	"github.com/karasu-project/karasu/store/wire"
)

// Launcher is a command that runs a job on the configurations of a search.
type Launcher struct {
	// Words are the program and its arguments, as they were given.
	Words []string
	// Spark is true for spark-submit, which is sized in executors. Manager is its cluster manager.
	Spark   bool
	Manager string
	// Own is the size that a command of Spark or Slurm asks for by itself. Either part may be unknown.
	Own model.Configuration
	// SetsNodes and SetsMachineType are true if the command applies that part of a configuration.
	SetsNodes, SetsMachineType bool
	// Waits is true if a trial's time and exit code are known to be those of its job.
	Waits bool
	// Stoppable is true if a trial can be stopped: by cancelling its Slurm job, or because its job ends with its command.
	Stoppable bool
	// OutlivesCommand is true if the job certainly continues when its command is ended.
	OutlivesCommand bool
	// Slurm is true for sbatch, srun and salloc. HidesSlurm is true for another command that calls one
	// of them, and whose time therefore includes the wait in the queue.
	Slurm, HidesSlurm bool

	// job has the command and its surroundings.
	job       Job
	stoppable *bool
	command   command
	// hasWorkerPerGPU is set by [Launcher.WithWorkerPerGPU].
	hasWorkerPerGPU bool
	// worksElsewhere is set by [Launcher.Elsewhere].
	worksElsewhere bool
}

// NewLauncher reads a command, and returns an error if trials could not be sized or measured with it.
// detached is as in [Job]. stoppable states whether a trial can be stopped; nil detects it.
func NewLauncher(words []string, detached, stoppable *bool, getenv func(string) string) (*Launcher, error) {
	return newLauncher(Job{Command: words, Detached: detached, Getenv: getenv, inSearch: true}, stoppable)
}

// At returns the launcher for a site, if the command can run there. See [NeedsSite].
func (l *Launcher) At(site Site) (*Launcher, error) {
	job := l.job
	job.Site = site
	return newLauncher(job, l.stoppable)
}

func newLauncher(job Job, stoppable *bool) (*Launcher, error) {
	l := &Launcher{Words: job.Command, job: job, stoppable: stoppable, command: job.parse()}
	if obstacle := l.command.describe(new(karasuv1.BeginRunRequest)); obstacle != "" {
		return nil, fmt.Errorf("trials cannot be sized, because %s", obstacle)
	}
	returnsEarly, certain := job.detaches(l.command)
	if returnsEarly {
		return nil, errors.New("the command does not return its job's result, so trials cannot be measured; " +
			"make it wait until the job has ended and fail if the job does, or pass --no-detached if it does both")
	}
	outlivesCommand, err := l.command.equip(l)
	if err != nil {
		return nil, err
	}
	l.Waits, l.OutlivesCommand = certain, outlivesCommand
	if stoppable != nil {
		l.Stoppable = *stoppable
	}
	if l.Stoppable && outlivesCommand {
		_, program := splitPrefix(l.Words)
		return nil, fmt.Errorf("--stoppable: the job continues when %s is ended; use a script that cancels the job on SIGTERM", filepath.Base(program[0]))
	}
	return l, nil
}

// Trusted reports whether the user has stated that the command's time and exit code are those of its job.
func (l *Launcher) Trusted() bool { return l.job.trusted() }

func (s *submit) equip(l *Launcher) (outlivesCommand bool, err error) {
	if s.cluster.Manager == "" || s.cluster.Manager == "local" {
		return false, errors.New("spark-submit has no executors to size, because it runs locally; give it a cluster with --master")
	}
	l.Spark, l.Manager = true, s.cluster.Manager
	l.SetsNodes, l.SetsMachineType = true, true
	l.Own.ScaleOut = s.cluster.MaxExecutors
	if shape, sized := s.cluster.Shape(); sized {
		l.Own.MachineType = shape.MachineType()
	}
	l.Stoppable = !s.remoteDriver() // a cluster manager releases the executors of a driver that has ended
	return s.remoteDriver(), nil
}

// Refusal returns why Slurm would never start the job on a configuration, or "" if no reason is known.
func (l *Launcher) Refusal(c model.Configuration) string {
	return refusalOf(l.command, wire.FromConfiguration(c))
}

// TimeLimitSeconds returns the time limit that a Slurm job states, or 0.
func (l *Launcher) TimeLimitSeconds() float64 {
	if c, onSlurm := l.command.(*slurmCommand); onSlurm {
		return c.own.TimeLimitSeconds()
	}
	return 0
}

// CanSelect reports whether a command of Slurm can be made to run on a machine type.
func (l *Launcher) CanSelect(machineType string) bool {
	node, _ := l.job.Site.nodeOf(machineType)
	_, isPartition := l.job.Site.partition(cmp.Or(node.Name, machineType))
	return isPartition || template(l.Words).hasType() || slices.Contains(l.GoneTypes(), machineType) // the search skips it
}

// CountsRanks reports whether the command takes its size as a number of ranks or threads.
func (l *Launcher) CountsRanks() bool { return template(l.Words).has(ranksPlaceholder) }

// TakesOnlyNodes reports whether a command of neither Spark nor Slurm gets a number of nodes without their type.
func (l *Launcher) TakesOnlyNodes() bool {
	return !l.Slurm && !l.Spark && template(l.Words).takesOnlyNodes()
}

// NamesTrial reports whether the command has {trial}, with which each trial writes output of its own.
func (l *Launcher) NamesTrial() bool { return template(l.Words).has(trialPlaceholder) }

// Site returns what [Launcher.At] was given.
func (l *Launcher) Site() Site { return l.job.Site }

// Command returns the command line that runs the job on a configuration, outside a search.
func (l *Launcher) Command(c *karasuv1.Configuration) []string {
	return l.build(&karasuv1.FinishRunRequest{Configuration: c}, "").Argv
}

func (l *Launcher) build(run *karasuv1.FinishRunRequest, eventDir string) invocation {
	s, isSpark := l.command.(*submit)
	if !isSpark {
		return l.command.build(run, eventDir)
	}
	reshaped, name := *s, run.GetConfiguration().GetMachineType()
	if shape, ok := model.ParseExecutorShape(name); ok && name != l.Own.MachineType {
		reshaped.memory = s.shapeSettings(shape)
	}
	call := reshaped.build(run, eventDir)
	if s.remoteDriver() { // it writes its log on another machine
		call.LogDir = ""
	}
	return call
}

// shapeSettings returns the properties that give each executor a shape. The shape's memory includes
// the overhead, and whatever else the command's own settings add to the heap. The overhead is
// Spark's own 10% of the heap, and at least 384 MiB, unless the command or Spark's defaults file
// states another. A standalone cluster has none.
func (s *submit) shapeSettings(shape model.ExecutorShape) map[string]string {
	const mib, gib = 1 << 20, 1 << 30
	properties := maps.Clone(s.properties)
	properties[platform.KeyMemory] = fmt.Sprintf("%.0fm", shape.MemoryGiB*gib/mib)
	own := spark.Requested(properties).ExecutorMemory

	jvm := shape
	jvm.MemoryGiB -= (own.OffHeapBytes + own.PythonBytes) / gib
	heapMiB, overheadMiB := cluster.Platform{}.SplitMemory(jvm)
	addsNoOverhead := own.OverheadBytes == 0 // a standalone cluster has no containers
	if addsNoOverhead || s.statesOverhead() {
		overheadMiB = int(math.Round(own.OverheadBytes / mib))
		heapMiB = int(jvm.MemoryGiB*gib/mib - own.OverheadBytes/mib)
	}

	settings := map[string]string{platform.KeyCores: strconv.Itoa(shape.Cores), platform.KeyMemory: fmt.Sprintf("%dm", heapMiB)}
	if overheadMiB > 0 { // it would otherwise shrink with the heap
		settings[platform.KeyOverhead] = fmt.Sprintf("%dm", overheadMiB)
	}
	return settings
}

// overheadKey matches the properties that set an executor's overhead, its factor or its minimum.
var overheadKey = lazyregexp.New(`^spark\.(executor|yarn\.executor|kubernetes|emr-serverless)\.(memoryOverhead(Factor)?|minMemoryOverhead)$`)

// statesOverhead reports whether the command or Spark's defaults file has chosen the overhead.
func (s *submit) statesOverhead() bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(s.properties)), overheadKey.MatchString)
}

// StatesOtherSize reports whether karasu run would take a size other than c from the command, and not the result of a search.
func (l *Launcher) StatesOtherSize(c *karasuv1.Configuration) bool {
	r := new(karasuv1.BeginRunRequest)
	l.command.describe(r)
	own := r.GetBaseline()
	isSame := own.GetMachineType() == c.GetMachineType() && own.GetScaleOut() == c.GetScaleOut()
	return own != nil && !r.GetSizeUnstated() && !isSame
}
