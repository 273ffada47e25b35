package slurm

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Program is a command that submits a job.
type Program string

// The programs. A job of srun or salloc needs their process, and one of sbatch does not.
const (
	Sbatch Program = "sbatch"
	Srun   Program = "srun"
	Salloc Program = "salloc"
)

// ProgramOf returns the program that a path names, if it is one of the three.
func ProgramOf(path string) (_ Program, ok bool) {
	p := Program(filepath.Base(path))
	return p, p == Sbatch || p == Srun || p == Salloc
}

// variables maps the environment variables of each program to the options that they set.
var variables = map[Program]map[string]string{
	Sbatch: {
		"SBATCH_ARRAY_INX": "array", "SBATCH_CLUSTERS": "clusters", "SLURM_CLUSTERS": "clusters", "SBATCH_GPUS": "gpus", "SBATCH_PARTITION": "partition",
		"SBATCH_EXCLUSIVE": "exclusive", "SBATCH_EXPORT": "export", "SBATCH_GPUS_PER_NODE": "gpus-per-node", "SBATCH_GRES": "gres", "SBATCH_WAIT": "wait",
		"SBATCH_TIMELIMIT": "time", "SBATCH_ACCOUNT": "account", "SBATCH_QOS": "qos",
		"SBATCH_MEM_PER_NODE": "mem", "SBATCH_MEM_PER_CPU": "mem-per-cpu", "SBATCH_MEM_PER_GPU": "mem-per-gpu",
	},
	Salloc: {
		"SALLOC_CLUSTERS": "clusters", "SLURM_CLUSTERS": "clusters", "SALLOC_EXCLUSIVE": "exclusive", "SALLOC_GPUS": "gpus", "SALLOC_PARTITION": "partition",
		"SALLOC_TIMELIMIT": "time", "SALLOC_ACCOUNT": "account", "SALLOC_QOS": "qos",
		"SALLOC_MEM_PER_NODE": "mem", "SALLOC_MEM_PER_CPU": "mem-per-cpu", "SALLOC_MEM_PER_GPU": "mem-per-gpu",
	},
	Srun: {
		"SLURM_CLUSTERS": "clusters", "SLURM_GPUS": "gpus", "SLURM_JOB_ID": "jobid", "SLURM_JOB_NUM_NODES": "nodes", "SLURM_NTASKS": "ntasks",
		"SLURM_NTASKS_PER_NODE": "ntasks-per-node", "SLURM_PARTITION": "partition", "SLURM_EXCLUSIVE": "exclusive", "SLURM_TIMELIMIT": "time",
		"SLURM_ACCOUNT": "account", "SLURM_QOS": "qos", "SLURM_MEM_PER_NODE": "mem", "SLURM_MEM_PER_CPU": "mem-per-cpu", "SLURM_MEM_PER_GPU": "mem-per-gpu",
	},
}

// totals are the options that count something over all nodes. Each has a counterpart NAME-per-node.
var totals = []string{"ntasks", "gpus"}

// Command is a command line of sbatch, srun or salloc. Its methods do not change it.
type Command struct {
	Program Program
	// Unread is why some of the job's options are unknown, or nil.
	Unread error

	path string
	// script is the text of the batch script, if it has been read.
	script string
	// inherited are the options of the script and then of the environment. typed override them.
	inherited, typed []option
	// rest is the script or program with its arguments, which are never changed.
	rest []string
	// unsupported is why the command is not one job of one size, or nil.
	unsupported error
	// allowsArray is set by [Command.ForTrials].
	allowsArray bool
}

// Parse reads a command line whose first word is one of the programs, and the batch script that it names.
func Parse(argv []string, getenv func(string) string) *Command {
	c := &Command{path: argv[0]}
	c.Program, _ = ProgramOf(argv[0])
	c.typed, c.rest, c.unsupported = readOptions(c.Program, argv[1:])
	if c.unsupported != nil {
		c.typed, c.rest = nil, argv[1:]
	} else if c.Program == Sbatch && !c.has("wrap") {
		c.readDirectives()
	}
	for _, variable := range slices.Sorted(maps.Keys(variables[c.Program])) {
		if value := getenv(variable); value != "" {
			c.inherited = append(c.inherited, option{name: variables[c.Program][variable], value: value})
		}
	}
	return c
}

// operands returns the script or program with its arguments.
func (c *Command) operands() []string {
	if len(c.rest) > 0 && c.rest[0] == "--" {
		return c.rest[1:]
	}
	return c.rest
}

func (c *Command) readDirectives() {
	if len(c.operands()) == 0 {
		c.Unread = errors.New("sbatch reads its script from standard input; name the script as an argument")
		return
	}
	if c.script, c.Unread = readScript(c.operands()[0]); c.Unread == nil {
		c.inherited, c.unsupported = directives(c.script)
	}
}

func last(options []option, name string) (value string, found bool) {
	for _, o := range slices.Backward(options) {
		if o.name == name {
			return o.value, true
		}
	}
	return "", false
}

func (c *Command) has(name string) bool {
	_, found := last(slices.Concat(c.inherited, c.typed), name)
	return found
}

// value returns the value of an option that takes effect, or "".
func (c *Command) value(name string) string {
	value, _ := last(slices.Concat(c.inherited, c.typed), name)
	return value
}

// count returns the value of an option, or 0 unless that is a positive number.
func (c *Command) count(name string) int { return positive(c.value(name)) }

func positive(text string) int {
	n, err := strconv.ParseInt(text, 10, 32)
	if err != nil {
		return 0
	}
	return int(max(n, 0))
}

// IsStep reports whether the command runs in an existing job, so that it submits nothing.
func (c *Command) IsStep() bool { return c.Program == Srun && c.has("jobid") }

// Nodes returns the number of nodes that the job asks for, or 0 unless that is one number.
func (c *Command) Nodes() int { return c.count("nodes") }

// RunsAsWritten is the reason that users read if a job has no size, because [Command.Nodes] is 0.
const RunsAsWritten = "the job states no number of nodes, so it runs as it is written; to have it sized, use karasu search run"

// StatesNodes reports whether the command line itself, and not just the script, sets the number of nodes.
func (c *Command) StatesNodes() bool {
	_, found := last(c.typed, "nodes")
	return found
}

// Waits reports whether the command returns only when its job has ended.
func (c *Command) Waits() bool { return c.Program != Sbatch || c.has("wait") }

// IsHeld reports whether the job starts only after somebody has released it.
func (c *Command) IsHeld() bool { return c.has("hold") }

// IsDeferred reports whether the job waits for a time or for another job.
func (c *Command) IsDeferred() bool { return c.has("begin") || c.has("dependency") }

// HasDeadline reports whether Slurm gives the job up if it cannot end by some time.
func (c *Command) HasDeadline() bool { return c.has("deadline") }

// Partitions returns those in which the job may run. None is the cluster's default.
func (c *Command) Partitions() []string {
	return strings.FieldsFunc(c.value("partition"), func(r rune) bool { return r == ',' })
}

var errArray = errors.New("a job array has no single runtime; for advice on its request, submit it with sbatch, and afterwards run: " +
	"sacct -P -j JOBID -o JobID,JobName,State,Start,Elapsed,Timelimit,NNodes,NCPUS,AllocTRES,ExitCode,NTasks,TotalCPU,MaxRSS >tasks.txt; " +
	"karasu import csv tasks.txt; karasu recommend --job JOBNAME; or measure only its largest task, as in sbatch --wait --array=7")

// Unsupported returns why the command does not run one job that can be followed, or nil.
func (c *Command) Unsupported() error {
	separator := slices.Index(c.rest, ":")
	clusters := c.value("clusters")
	switch {
	case separator == 0, separator > 0 && c.Program == Srun:
		return errHeterogeneous
	case c.unsupported != nil:
		return c.unsupported
	case c.has("array") && !c.allowsArray:
		return errArray
	case c.has("test-only"):
		return errors.New("--test-only runs no job")
	case c.Program == Salloc && len(c.operands()) == 0:
		return errors.New("salloc has no command to run")
	case clusters == "all" || strings.Contains(clusters, ","):
		return errors.New("the job may run on several clusters; name one with --clusters")
	}
	return nil
}

// Unscalable returns why the job would not use more of its nodes' processors on more nodes, or nil.
func (c *Command) Unscalable() error {
	for _, name := range totals {
		if _, perNode := c.perNode(name); c.has(name) && perNode == 0 {
			return fmt.Errorf("--%s=%s does not say how many there are on each node; add --%[1]s-per-node=N after %[3]s", name, c.value(name), c.Program)
		}
	}
	return nil
}

// perNode returns each node's share of a total, or 0 if that is unknown. kind is a prefix such as "a100:".
func (c *Command) perNode(name string) (kind string, share int) {
	kind, total := splitKind(c.value(name))
	if nodes := c.Nodes(); nodes > 0 && total%nodes == 0 {
		share = total / nodes
	}
	_, stated := splitKind(c.value(name + "-per-node"))
	if _, typed := last(c.typed, name+"-per-node"); typed || share == 0 {
		share = stated
	}
	if strings.Contains(kind, ",") { // several kinds of GPU
		return "", 0
	}
	return kind, share
}

func splitKind(value string) (kind string, count int) {
	at := strings.LastIndex(value, ":") + 1
	return value[:at], positive(value[at:])
}

// with returns the command with an option that overrides all others of its name.
func (c *Command) with(name, value string) *Command {
	changed := c.without(name)
	changed.typed = append(changed.typed, option{name, value, []string{"--" + name, value}})
	return changed
}

func (c *Command) without(name string) *Command {
	changed := *c
	changed.typed = slices.DeleteFunc(slices.Clone(c.typed), func(o option) bool { return o.name == name })
	return &changed
}

// OnNodes returns the command with a number of nodes. Its totals of tasks and GPUs stay as they are.
func (c *Command) OnNodes(nodes int) *Command { return c.with("nodes", strconv.Itoa(nodes)) }

// ScaledTo returns the command with the options of a size.
func (c *Command) ScaledTo(l Layout, size int) *Command {
	for _, o := range l.options(size) {
		c = c.with(o.name, o.value)
	}
	return c
}

// InPartition returns the command for one partition.
func (c *Command) InPartition(name string) *Command { return c.with("partition", name) }

// Exporting returns the command with those of some variables that its script mentions, and that --export would hide.
func (c *Command) Exporting(variables []string) *Command {
	mentioned := slices.DeleteFunc(slices.Clone(variables), func(name string) bool { return !strings.Contains(c.script, name) })
	exported := c.Exported()
	has := func(word string) bool {
		return slices.ContainsFunc(exported, func(name string) bool { return strings.EqualFold(name, word) })
	}
	if len(mentioned) == 0 || !c.has("export") || has("ALL") {
		return c
	}
	if has("NONE") || has("NIL") {
		exported = nil
	}
	return c.with("export", strings.Join(append(exported, mentioned...), ","))
}

// scheduling are the options that say when a job runs and who hears of it, but not what it does.
var scheduling = strings.Fields("account begin comment deadline dependency error hold job-name mail-type mail-user nice output parsable qos quiet reservation time time-min wait")

// Work returns all that decides what the job does: its other options, its arguments, and its script without comments.
func (c *Command) Work() []string {
	var work []string
	for _, o := range slices.Concat(c.inherited, c.typed) {
		if !slices.Contains(scheduling, o.name) {
			work = append(work, o.name+"="+o.value)
		}
	}
	return slices.Concat(work, c.ScriptLines(), c.rest)
}

// ScriptLines returns the batch script without its comments and directives.
func (c *Command) ScriptLines() (lines []string) {
	for line := range strings.Lines(c.script) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			lines = append(lines, line)
		}
	}
	return lines
}

// RequestWords returns a command line that asks for the same resources from any folder and environment, or nil if the
// job has no script file. It omits the arguments and the options that may hold secrets.
func (c *Command) RequestWords() []string {
	script, err := filepath.Abs(c.ScriptPath())
	if c.script == "" || err != nil {
		return nil
	}
	var words []string
	for _, variable := range slices.Sorted(maps.Keys(variables[c.Program])) {
		isItsValue := func(o option) bool { return o.words == nil && o.name == variables[c.Program][variable] }
		if at := slices.IndexFunc(c.inherited, isItsValue); at >= 0 && c.inherited[at].name != "export" {
			words = append(words, variable+"="+c.inherited[at].value)
		}
	}
	request := c.without("export").without("comment")
	request.rest = []string{script}
	return slices.Concat([]string{"env"}, words, request.Words())
}

// Words returns the command line.
func (c *Command) Words() []string {
	words := []string{c.path}
	for _, o := range c.typed {
		words = append(words, o.words...)
	}
	return append(words, c.rest...)
}

// Client returns one for the command's installation and cluster. env are further variables, as NAME=VALUE.
func (c *Command) Client(env []string) Client {
	dir, _ := filepath.Split(c.path)
	return Client{Dir: dir, Env: env, Cluster: c.value("clusters")}
}

// Identifiable returns the command in a form whose job can be found, and that job before its submission.
// tag must be unique to the job.
func (c *Command) Identifiable(client Client, tag string) (*Command, *Job) {
	if c.Program == Sbatch { // it prints the ID unless it is quiet, and need not poll beside Karasu
		return c.without("quiet").without("wait"), &Job{Client: client, GPUType: c.OnlyGPUType()}
	}
	comment := strings.TrimSpace(c.value("comment") + " " + tag)
	return c.with("comment", comment), &Job{Client: client, Tag: tag, GPUType: c.OnlyGPUType()}
}
