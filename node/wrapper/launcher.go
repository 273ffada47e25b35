package wrapper

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/spark"
)

// submitters hand their job to a service, so it continues when they are killed.
var submitters = []string{"aws", "az", "databricks", "flink", "gcloud", "kubectl", "qsub", "sbatch"}

// Launcher is a command that runs a job on the configurations of a search.
type Launcher struct {
	// Words are the program and its arguments, as they were given.
	Words []string
	// Spark is true for spark-submit, which is sized in executors. Manager is its cluster manager.
	Spark   bool
	Manager string
	// Own is the size that spark-submit asks for by itself. Either part may be unknown.
	Own model.Configuration
	// SetsNodes and SetsMachineType are true if the command applies that part of a configuration.
	SetsNodes, SetsMachineType bool
	// Waits is true if the command's time and exit code are known to be those of its job.
	Waits bool
	// Stoppable is true if ending the command's processes ends its job.
	Stoppable bool

	detached *bool
	command  command
}

// NewLauncher reads a command, and returns an error if trials could not be sized or measured with it.
// detached is as in [Job]. stoppable states whether ending the command ends its job; nil detects it.
func NewLauncher(words []string, detached, stoppable *bool, getenv func(string) string) (*Launcher, error) {
	l := &Launcher{Words: words, detached: detached, command: (&Job{Command: words, Getenv: getenv}).parse()}
	if obstacle := l.command.describe(new(karasuv1.BeginRunRequest)); obstacle != "" {
		return nil, fmt.Errorf("trials cannot be sized, because %s", obstacle)
	}
	returnsEarly, certain := l.command.detaches()
	if detached != nil {
		returnsEarly, certain = *detached, true
	}
	if returnsEarly {
		return nil, errors.New("the command does not return its job's result, so trials cannot be measured; " +
			"make it wait, as with sbatch --wait, or pass --no-detached if it does")
	}
	l.Waits = certain

	_, program := splitPrefix(words)
	submits := slices.Contains(submitters, filepath.Base(program[0]))
	switch c := l.command.(type) {
	case *submit:
		if c.cluster.Manager == "" || c.cluster.Manager == "local" {
			return nil, errors.New("spark-submit has no executors to size, because it runs locally; give it a cluster with --master")
		}
		l.describeSpark(c)
		submits = c.remoteDriver()
		l.Stoppable = !submits // a cluster manager releases the executors of a driver that has ended
	case template:
		if !hasPlaceholders(words) {
			return nil, fmt.Errorf("the command has no placeholder for the size; add %s or %s, or for a script that reads variables, prefix it with: env KARASU_NODES=%[1]s",
				nodesPlaceholder, typePlaceholder)
		}
		l.SetsNodes, l.SetsMachineType = c.hasNodes(), c.hasType()
	}
	if stoppable != nil {
		l.Stoppable = *stoppable
	}
	if l.Stoppable && submits {
		return nil, fmt.Errorf("--stoppable: the job continues when %s is ended; use a script that cancels the job on SIGTERM", filepath.Base(program[0]))
	}
	return l, nil
}

func (l *Launcher) describeSpark(s *submit) {
	l.Spark, l.Manager = true, s.cluster.Manager
	l.SetsNodes, l.SetsMachineType = true, true
	l.Own.ScaleOut = s.cluster.MaxExecutors
	if shape, sized := s.cluster.Shape(); sized {
		l.Own.MachineType = shape.MachineType()
	}
}

// Command returns the command line that runs the job on a configuration, outside a search.
func (l *Launcher) Command(c *karasuv1.Configuration) []string {
	argv, _ := l.build(&karasuv1.FinishRunRequest{Configuration: c}, "")
	return argv
}

func (l *Launcher) build(run *karasuv1.FinishRunRequest, eventDir string) (argv []string, logDir string) {
	s, isSpark := l.command.(*submit)
	if !isSpark {
		return l.command.build(run, eventDir)
	}
	reshaped, name := *s, run.GetConfiguration().GetMachineType()
	if shape, ok := model.ParseExecutorShape(name); ok && name != l.Own.MachineType {
		reshaped.memory = s.shapeSettings(shape)
	}
	argv, logDir = reshaped.build(run, eventDir)
	if s.remoteDriver() { // it writes its log on another machine
		logDir = ""
	}
	return argv, logDir
}

// shapeSettings returns the properties that give each executor a shape. The shape's memory includes
// the overhead, and whatever else the command's own settings add to the heap.
func (s *submit) shapeSettings(shape model.ExecutorShape) map[string]string {
	const mib = 1 << 20
	total := shape.MemoryGiB * 1024
	settings := map[string]string{platform.KeyCores: strconv.Itoa(shape.Cores), platform.KeyMemory: fmt.Sprintf("%.0fm", total)}
	properties := maps.Clone(s.properties)
	maps.Copy(properties, settings)
	request := spark.Requested(properties).ExecutorMemory
	if request.OverheadBytes > 0 { // it would otherwise shrink with the heap
		settings[platform.KeyOverhead] = fmt.Sprintf("%.0fm", request.OverheadBytes/mib)
	}
	besideHeap := (request.TotalBytes() - request.HeapBytes) / mib
	settings[platform.KeyMemory] = fmt.Sprintf("%dm", int(total-besideHeap))
	return settings
}
