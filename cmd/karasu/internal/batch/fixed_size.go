package batch

import (
	"cmp"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// FixedSize is a line that gives the job the same number of ranks, threads, GPUs or nodes on any size.
type FixedSize struct {
	// Quote is the line with its place.
	Quote string
	// Advice says what to do if [Patch] cannot correct the line, and is "" otherwise.
	Advice string

	file   *file
	number int
	// corrected is the line as the patch has it, or "".
	corrected string
}

// quantity is a number that a job can take from Slurm, written as in a shell.
type quantity string

const (
	nodes        quantity = "$SLURM_JOB_NUM_NODES"
	tasks        quantity = "$SLURM_NTASKS"
	cpusPerTask  quantity = "$SLURM_CPUS_PER_TASK"
	gpusPerNode  quantity = "$SLURM_GPUS_ON_NODE"
	allGPUs      quantity = "$((SLURM_JOB_NUM_NODES * SLURM_GPUS_ON_NODE))"
	tasksOneNode quantity = "${SLURM_NTASKS}" // of a job that asks for tasks, but uses them as threads
	// threadsOfRank is cpusPerTask in a search that varies it for each of several tasks.
	threadsOfRank quantity = "${SLURM_CPUS_PER_TASK:-1}"
)

// TasksAndThreads takes the place of the unit in a search that varies both.
const TasksAndThreads = "task and threads"

// growing has the quantities that change with the size, for each unit.
var growing = map[string][]quantity{
	"node": {nodes, tasks, allGPUs},
	"task": {nodes, tasks, tasksOneNode},
	"core": {cpusPerTask},
	"gpu":  {nodes, tasks, gpusPerNode, allGPUs},

	TasksAndThreads: {nodes, tasks, cpusPerTask, threadsOfRank},
}

// own returns a quantity on the script's own size, or 0 if Slurm would not set it.
func (j *Job) own(q quantity) int {
	s := j.script
	switch q {
	case nodes:
		return s.Nodes
	case tasks, tasksOneNode:
		return s.Tasks
	case cpusPerTask:
		return s.CPUsPerTask
	case gpusPerNode:
		return s.GPUs / max(s.Nodes, 1)
	}
	return s.GPUs
}

// sizeOption is a way to state a size in a shell script.
type sizeOption struct {
	// pattern has a number or a variable as its only group.
	pattern *lazyregexp.Regexp
	// meanings are what the number may stand for. It is taken for the first that it equals on the script's own size.
	meanings []quantity
	// isCertain is true if any number there fixes the size. Another option may mean something else, as -t can.
	isCertain bool
	// oneIsFixed is false if 1 is usual there for a helper, as in srun -n 1 mkdir.
	oneIsFixed bool
}

const (
	sizeValue = `"?(\d+|\$\{?\w+\}?)"?(?:[\s;&)']|$)`
	// launcherOptions are those before the launched program, whose own -n means something else.
	launcherOptions = `(?:[ \t]+(?:--?mca[ \t]+\S+[ \t]+\S+|--\S+=\S+|-\w\d+|-[\w-]+(?:[ \t]+[^-\s]\S*)?))*?[ \t]+`
)

func option(before string) *lazyregexp.Regexp { return lazyregexp.New(before + sizeValue) }

var sizeOptions = []sizeOption{
	{
		pattern:  option(`\b(?:srun|mpirun|mpiexec(?:\.hydra)?|ibrun|aprun|horovodrun)` + launcherOptions + `(?:--?np?|--ntasks)[ =]*`),
		meanings: []quantity{tasks, nodes, allGPUs, cpusPerTask}, isCertain: true,
	},
	{pattern: option(`\bsrun` + launcherOptions + `(?:-N|--nodes)[ =]*`), meanings: []quantity{nodes}, isCertain: true},
	{pattern: option(`\bsrun` + launcherOptions + `(?:-c|--cpus-per-task)[ =]*`), meanings: []quantity{cpusPerTask}, isCertain: true},
	{pattern: option(`(?:--nnodes|[-.]num[-_](?:machines|nodes))[ =]+`), meanings: []quantity{nodes}, isCertain: true},
	{pattern: option(`--nproc[-_]per[-_]node[ =]+`), meanings: []quantity{gpusPerNode, cpusPerTask, tasksOneNode}, isCertain: true, oneIsFixed: true},
	{pattern: option(`--num[-_]processes[ =]+`), meanings: []quantity{allGPUs, tasks, cpusPerTask}, isCertain: true, oneIsFixed: true},
	{pattern: option(`(?:--|\.)(?:devices?|n?gpus|num[-_]gpus)[ =]+`), meanings: []quantity{gpusPerNode}},
	{pattern: option(`\b(?:OMP|MKL|OPENBLAS|JULIA|NUMBA)_NUM_THREADS=`), meanings: []quantity{cpusPerTask}, isCertain: true},
	{pattern: option(`\s(?:-[tTp@j]|-nt|-ntomp|\+p|--?(?:n|num[-_])?(?:threads|cores|cpus)|--runThreadN)[ =]*`), meanings: []quantity{cpusPerTask, tasksOneNode}},
}

// sizeLine is a line that fixes a size without being a [sizeOption].
type sizeLine struct {
	pattern *lazyregexp.Regexp
	fixes   quantity
	// replacement is for the pattern's group. If it is "", there is only advice.
	replacement, advice string
}

const setInScript = "set this from the batch script, with "

const listOfGPUs = `$(seq -s, 0 $((SLURM_GPUS_ON_NODE - 1)))`

var shellLines = []sizeLine{
	{lazyregexp.New(`(?:--include[ =]"?localhost:|--gpu_ids[ =]"?)(\d+(?:,\d+)+)`), gpusPerNode, listOfGPUs, ""},
	{lazyregexp.New(`\s--?(?:devices?|gpus)[ =]+["']?(\d+(?:,\d+)+)`), gpusPerNode, "", "if this lists GPUs, replace it with " + listOfGPUs},
	{lazyregexp.New(`\bCUDA_VISIBLE_DEVICES=["']?(\d)`), gpusPerNode, "", "remove this setting, since Slurm makes it for each size"},
	{lazyregexp.New(`\bOMP_NUM_THREADS=["']?(1)\b`), threadsOfRank, "", "set this to " + string(threadsOfRank)},
}

var settingsLines = []sizeLine{
	{lazyregexp.New(`(?m)^\s*numberOfSubdomains\s+(\d+)`), tasks, "", "let the script decompose the case for $SLURM_NTASKS, as the Slurm guide shows for OpenFOAM"},
	{lazyregexp.New(`(?m)^\s*"?(?:num_nodes|num_machines)"? *[:=] *(\d+)`), nodes, "", setInScript + string(nodes)},
	{lazyregexp.New(`(?m)^\s*"?devices"? *[:=] *(\d+)`), gpusPerNode, "", setInScript + string(gpusPerNode)},
	{lazyregexp.New(`(?m)^\s*num_processes: *(\d+)`), allGPUs, "", setInScript + string(allGPUs)},
}

// exclusiveDirective gives a script all GPUs of its node, however many it asks for.
var exclusiveDirective = lazyregexp.New(`(?m)^#SBATCH(?:[ \t].*)?([ \t]--exclusive)(?:\s|$)`)

// deviceIndices matches the options of YOLO and Darknet that list GPUs. Lightning's --devices and --gpus
// get only advice, because they would read the list for one GPU, "0", as a count.
var deviceIndices = lazyregexp.New(`\s(?:--device|-gpus)[ =]+"?(\d+(?:,\d+)+)`)

// edit is a part of a file that fixes a size. It has either a replacement or advice.
type edit struct {
	file                *file
	start, end          int
	replacement, advice string
}

// FixedSizes returns the lines that keep the job from following its size. unit is node, task, core, gpu or [TasksAndThreads].
func (j *Job) FixedSizes(unit string) []FixedSize {
	if !j.mentions(setsSubdomains) && j.mentions(runsDecomposed) {
		j.addFile(filepath.Join(j.workDir, "system", "decomposeParDict"))
	}
	edits := j.fixedOptions(growing[unit])
	if at := exclusiveDirective.FindStringSubmatchIndex(j.script.Text); at != nil && unit == "gpu" && !j.mentions(reachesNodes) {
		edits = append(edits, j.replaceExclusive(at[2], at[3]))
	}
	if slices.Contains(growing[unit], gpusPerNode) {
		edits = append(edits, j.listsOfOwnGPUs()...) // at the same place, the first edit wins
	}
	usesSettings := !j.mentions(overridesSettings)
	for _, f := range j.files {
		if f.isShell {
			edits = append(edits, fixedLines(f, shellLines, growing[unit])...)
		} else if usesSettings {
			edits = append(edits, fixedLines(f, settingsLines, growing[unit])...)
		}
	}
	return byLine(edits)
}

// replaceExclusive has a patch only if that keeps the node's CPUs, which the job would lose together with the option.
func (j *Job) replaceExclusive(start, end int) edit {
	e := edit{file: j.files[0], start: start, end: end}
	if cpus := j.script.ExclusiveCPUsPerGPU; cpus > 0 {
		e.replacement = " --cpus-per-gpu=" + strconv.Itoa(cpus)
	} else {
		e.advice = "--exclusive gives every size all GPUs of the node; replace it with the CPUs and memory that the job needs"
	}
	return e
}

// listsOfOwnGPUs patches the lists that name every GPU of the script's own size.
func (j *Job) listsOfOwnGPUs() (edits []edit) {
	for _, f := range j.files {
		if !f.isShell {
			continue
		}
		for _, at := range deviceIndices.FindAllStringSubmatchIndex(f.commands, -1) {
			e := edit{file: f, start: at[2], end: at[3], replacement: listOfGPUs}
			if countsUpTo(e.text(), j.own(gpusPerNode)) {
				edits = append(edits, e)
			}
		}
	}
	return edits
}

// countsUpTo reports whether a list is 0,1,...,n-1.
func countsUpTo(list string, n int) bool {
	indices := strings.Split(list, ",")
	for i, index := range indices {
		if index != strconv.Itoa(i) {
			return false
		}
	}
	return len(indices) == n
}

var (
	runsDecomposed    = lazyregexp.New(`\s-parallel\b|\brunParallel\b`)
	setsSubdomains    = lazyregexp.New(`Subdomains`)
	overridesSettings = lazyregexp.New(`(?:Subdomains|nodes|machines|devices|processes)\b.*\$`)
	comment           = lazyregexp.New(`(?m)(?:^|[ \t])#.*`)
)

// commandsIn returns a text with spaces for its comments and continued line ends, so that offsets stay valid.
func commandsIn(text string) string {
	text = comment.ReplaceAllStringFunc(text, func(c string) string { return strings.Repeat(" ", len(c)) })
	return strings.ReplaceAll(text, "\\\n", "  ")
}

func (j *Job) mentions(pattern *lazyregexp.Regexp) bool {
	return slices.ContainsFunc(j.files, func(f *file) bool { return f.isShell && pattern.MatchString(f.commands) })
}

func fixedLines(f *file, kinds []sizeLine, grow []quantity) (edits []edit) {
	for _, kind := range kinds {
		if !slices.Contains(grow, kind.fixes) {
			continue
		}
		for _, at := range kind.pattern.FindAllStringSubmatchIndex(f.commands, -1) {
			edits = append(edits, edit{f, at[2], at[3], kind.replacement, kind.advice})
		}
	}
	return edits
}

func (j *Job) fixedOptions(grow []quantity) (edits []edit) {
	index := j.indexSizes()
	for _, use := range index.uses {
		o, e := use.option, cmp.Or(index.definitions[use.variable()], use.edit)
		n, err := strconv.Atoi(e.text())
		if err != nil || n == 0 || n == 1 && !o.oneIsFixed {
			continue
		}
		if index.hasOtherUse[use.variable()] {
			e = use.edit // the variable may also set the size of the problem
		}
		meant := slices.IndexFunc(o.meanings, func(q quantity) bool { return j.own(q) == n })
		switch {
		case meant >= 0 && slices.Contains(grow, o.meanings[meant]):
			e.replacement = string(o.meanings[meant])
		case meant < 0 && o.isCertain && slices.Contains(grow, o.meanings[0]):
			// A patch must not change what the script does on its own size.
			e.advice = "the #SBATCH lines do not state this number; state the job's size there, and compute this from " + string(o.meanings[0])
		default:
			continue
		}
		edits = append(edits, e)
	}
	return edits
}

func (e edit) text() string { return e.file.text[e.start:e.end] }

func (e edit) variable() string { return strings.Trim(e.text(), "${}") }

// byLine combines the edits of each line.
func byLine(edits []edit) (fixed []FixedSize) {
	place := func(a, b edit) int { return cmp.Or(cmp.Compare(a.file.name, b.file.name), a.start-b.start) }
	slices.SortStableFunc(edits, place)
	edits = slices.CompactFunc(edits, func(a, b edit) bool { return place(a, b) == 0 })
	// From the end, an edit leaves the offsets of the remaining ones valid.
	for _, e := range slices.Backward(edits) {
		number, lineStart := e.file.lineAt(e.start)
		line := e.file.line(number)
		if last := len(fixed) - 1; last < 0 || fixed[last].number != number || fixed[last].file != e.file {
			fixed = append(fixed, FixedSize{Quote: e.file.quote(number, Clip(strings.TrimSpace(line))), file: e.file, number: number})
		}
		switch current := &fixed[len(fixed)-1]; {
		case e.advice != "":
			current.prependAdvice(e.advice)
		case !e.file.canBePatched(line):
			current.prependAdvice("replace " + strings.TrimSpace(e.text()) + " with " + e.replacement)
		default:
			line = cmp.Or(current.corrected, line)
			current.corrected = line[:e.start-lineStart] + e.replacement + line[e.end-lineStart:]
		}
	}
	slices.Reverse(fixed)
	return fixed
}

func (f *FixedSize) prependAdvice(advice string) {
	if f.Advice != "" {
		advice += "; " + f.Advice
	}
	f.Advice = advice
}
