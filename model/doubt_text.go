package model

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// doubtText has the templates of a reason. Each placeholder is one of [doubtFields].
type doubtText struct {
	// key identifies a doubt in approvals, holds and exports, so it must never change. Give a new reason its own name as its key.
	key string
	// sentence follows "because". It is "" while the key reads well enough.
	sentence string
}

const (
	tableChecksum = " (table checksum {checksum})"
	oneKindOfNode = "; keep the job on one kind of node, as with --constraint"
)

var doubtTexts = map[DoubtReason]doubtText{
	DoubtStated:         {key: "{subject}"},
	DoubtGuessedReading: {key: "they come from an unconfirmed reading of {quoted} (checksum {checksum})"},
	DoubtAdoptedLabels:  {key: "some were stored without labels, and have taken those of a later command"},
	DoubtOnlyMeasured: {
		key:      "Karasu has only measured a Slurm job that states no number of nodes",
		sentence: "they were measured while the Slurm job stated no number of nodes",
	},

	DoubtEarlierVersion:  {key: "some runs belong to an earlier version of the job"},
	DoubtReplaced:        {key: "some runs were replaced by other measurements"},
	DoubtJoinedVersions:  {key: "two versions of the job that disagree were joined with --undo-version"},
	DoubtMovedToOtherGPU: {key: "they were given a machine type with another model of GPU than they had"},
	DoubtMergedGPUs:      {key: "they were given sizes that each stand for several numbers of GPUs"},
	DoubtUncountedGPUs:   {key: "they count GPUs, but other runs of the job count whole nodes, of whose GPUs they may have had only some"},

	DoubtOtherRuntime: {key: "the column {quoted} may not be their runtime" + tableChecksum},
	DoubtIncludedWait: {key: "the column {quoted} may include the wait in a queue" + tableChecksum},
	DoubtOtherSize:    {key: "the column {quoted} may not be their size" + tableChecksum},
	DoubtTotalThreads: {key: "the column {quoted} may count the threads of all ranks" + tableChecksum},

	DoubtUnequalWork:    {key: "the column {quoted} shows that they do unequal work"},
	DoubtWeakScaling:    {key: "the column {quoted} calls them weak scaling, so they do unequal work"},
	DoubtHiddenSize:     {key: "the column {quoted} may be their size"},
	DoubtUnsuccessful:   {key: "the column {quoted} calls runs unsuccessful that are stored as successes"},
	DoubtPhysicalCores:  {key: "the column {quoted} may count either physical cores or vCPUs"},
	DoubtMaximumWorkers: {key: "the column {quoted} shows that the number of workers was only a maximum"},
	DoubtMixedGPUs:      {key: "the column {quoted} has several models of GPU for one machine type"},
	DoubtOtherGPU:       {key: "the column {quoted} names another model of GPU than the catalog"},
	DoubtGPUsPerNode:    {key: "the column {quoted} may count the GPUs of each node or of all nodes"},
	DoubtRunWithoutGPU:  {key: "the column {quoted} has a run without a GPU on a machine type with GPUs"},
	DoubtLostGPUs:       {key: "the column {quoted} names no GPU, although the job had some before"},
	DoubtVaryingGPUs:    {key: "the column {quoted} has several numbers of GPUs for one size"},
	DoubtVaryingCPUs:    {key: "the column {quoted} has several numbers of CPUs for one size"},

	DoubtChangedCommand: {key: "the trials ran different commands or scripts"},
	DoubtSuspectedCrash: {key: "a trial succeeded, but its output ends with signs of a crash"},
	DoubtBusyMachine:    {key: "busy-machine", sentence: "other work slowed the trials, so they show the job on a busy machine; once it is idle, search again with --restart"},
	DoubtKeptWork:       {key: "kept-work", sentence: "the first trial needed over three times the CPU time of its repeat"},
	DoubtQueueInRuntime: {key: "the command's time includes the wait in Slurm's queue; " +
		"put sbatch, srun or salloc directly after --, or write the job's runtime to $KARASU_RUNTIME_FILE"},
	DoubtTrialGPUs:  {key: "the trials ran on different models of GPU; name one, as in --gres=gpu:MODEL:1"},
	DoubtMixedNodes: {key: "a trial ran on several kinds of node" + oneKindOfNode},
	DoubtOtherNode:  {key: "a trial of {subject} ran on {other}" + oneKindOfNode},
	DoubtOtherCPUs:  {key: "a trial of {subject} got {count} CPU{s} for each; make the job's tasks per node fit that machine type, or start again without it"},
	DoubtAddedCPUs: {key: "Slurm gave a trial {count} CPUs per task instead of {asked}, as it does to cover a job's memory; " +
		"ask for less memory, or list larger sizes with --nodes"},
	DoubtFixedTasks: {key: "the job's longest step has {count} task{s} on any size; state the ranks with #SBATCH --ntasks-per-node or --ntasks, and give srun no number"},
	DoubtEqualFirstSizes: {key: "the first sizes differ by only a second, " +
		"as they would if the program failed without an exit code below the script's own size, {count}"},
	DoubtPlateauAtOwnSize: {key: "the runtime stops changing exactly at the script's own size, {count}, " +
		"as it would if the script fixed that number of threads, ranks or GPUs"},
	DoubtIdleNode: {key: "a second node does not change the runtime, so the program may use only one; list sizes within a node with --unit {subject} and --nodes"},

	DoubtIdleCores: {key: "idle-cores", sentence: "the job seems to use less than a quarter of the cores of its machine type, and peers would assume that it uses all; " +
		"check its numbers of ranks and threads, and state them with --ntasks-per-node and --cpus-per-task"},
	DoubtIdlePlateau: {key: "idle-plateau", sentence: "the runtime stops changing at some size, and Slurm does not show that larger sizes were used; " +
		"check that the script does not fix its number of threads, ranks or GPUs"},
	DoubtUnprovenGPUs: {key: "unproven-gpus", sentence: "Slurm does not show that the job uses more than one GPU, " +
		"so its speed-up may come from the CPUs that are added with them; check the program's output, or nvidia-smi during a run"},

	DoubtDrift:          {key: "the job's speed changes as it runs, so its beginning may not show how it scales; start from a later checkpoint, or raise --trial-time"},
	DoubtOtherStages:    {key: "the short trials measured different stages of the job; study its longest stage alone, or give --progress a pattern that only that stage prints"},
	DoubtEarlyEnd:       {key: "the job ended early on some size, as it would after a crash without an exit code; see the output of the trials, and if its work was done, state that with --work"},
	DoubtCountedRanks:   {key: "the counted lines multiply faster than the size, as they would if every rank printed them; give --progress a pattern with a counter, or for the lines of one rank"},
	DoubtStepsDoNotGrow: {key: "with --step-grows, the speed-up is better than linear, as it would be if the job had a fixed global batch; repeat the command with --no-step-grows"},
	DoubtFixedWorkers:   {key: "the script seems to fix its size, and --step-grows would then show a speed-up that does not exist; correct the script, and add --restart"},
	DoubtUnseenWorkers:  {key: "with --step-grows, GPUs that are idle or train separately would seem to scale perfectly, and nothing shows that they work together; check nvidia-smi and the number of workers in the log"},
	DoubtOtherTotal:     {key: "the first trial misjudged how the steps of --work depend on the size; repeat the command, which corrects the runtimes without a new trial"},
}

// doubtField writes and reads one placeholder of a template.
type doubtField struct {
	pattern string
	write   func(Doubt) string
	// read need not report an error, because [ParseDoubt] writes its result again and compares.
	read func(*Doubt, string)
}

var doubtFields = map[string]doubtField{
	"{subject}": {`.*`, func(d Doubt) string { return d.Subject }, func(d *Doubt, s string) { d.Subject = s }},
	"{quoted}":  {`".*"`, func(d Doubt) string { return strconv.Quote(d.Subject) }, func(d *Doubt, s string) { d.Subject, _ = strconv.Unquote(s) }},
	"{other}":   {`.*`, func(d Doubt) string { return d.Other }, func(d *Doubt, s string) { d.Other = s }},
	"{count}":   {`\d{1,9}`, func(d Doubt) string { return strconv.Itoa(d.Count) }, func(d *Doubt, s string) { d.Count, _ = strconv.Atoi(s) }},
	"{asked}":   {`\d{1,9}`, func(d Doubt) string { return strconv.Itoa(d.Asked) }, func(d *Doubt, s string) { d.Asked, _ = strconv.Atoi(s) }},
	"{checksum}": {`[0-9a-f]{8}`, func(d Doubt) string { return fmt.Sprintf("%08x", d.Checksum) }, func(d *Doubt, s string) {
		checksum, _ := strconv.ParseUint(s, 16, 32)
		d.Checksum = uint32(checksum)
	}},
	"{s}": {`s?`, func(d Doubt) string {
		if d.Count == 1 {
			return ""
		}
		return "s"
	}, func(*Doubt, string) {}},
}

var placeholder = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\{[a-z]+\}`) })

func (d Doubt) fill(template string) string {
	if !strings.Contains(template, "{") {
		return template
	}
	return placeholder().ReplaceAllStringFunc(template, func(name string) string { return doubtFields[name].write(d) })
}

// Key returns the text that identifies the doubt in approvals, holds and exports. It is "" for the zero value.
func (d Doubt) Key() string { return d.fill(doubtTexts[d.Reason].key) }

// String returns the doubt in words that can follow "because".
func (d Doubt) String() string {
	text := doubtTexts[d.Reason]
	return d.fill(cmp.Or(text.sentence, text.key))
}

// keyPattern matches the keys of one reason, with a group for each of its fields.
type keyPattern struct {
	reason DoubtReason
	*regexp.Regexp
	fields []string
}

var keyPatterns = sync.OnceValue(func() (patterns []keyPattern) {
	for _, reason := range slices.Sorted(maps.Keys(doubtTexts)) {
		if reason == DoubtStated { // it would match any text
			continue
		}
		key := doubtTexts[reason].key
		fields, literals := placeholder().FindAllString(key, -1), placeholder().Split(key, -1)
		expression := "^" + regexp.QuoteMeta(literals[0])
		for i, name := range fields {
			expression += "(" + doubtFields[name].pattern + ")" + regexp.QuoteMeta(literals[i+1])
		}
		patterns = append(patterns, keyPattern{reason, regexp.MustCompile(expression + "$"), fields})
	}
	return patterns
})

// ParseDoubt reverses [Doubt.Key]. Any other text is a [DoubtStated], so the result's key always equals the text.
func ParseDoubt(key string) Doubt {
	if key == "" {
		return Doubt{}
	}
	for _, p := range keyPatterns() {
		values := p.FindStringSubmatch(key)
		if values == nil {
			continue
		}
		d := Doubt{Reason: p.reason}
		for i, name := range p.fields {
			doubtFields[name].read(&d, values[i+1])
		}
		if d.Key() == key && d.Validate() == nil {
			return d
		}
	}
	return Doubt{Reason: DoubtStated, Subject: key}
}

const keySeparator = " | "

// Key joins the keys of all doubts, as for the cell of a table.
func (all Doubts) Key() string {
	keys := make([]string, len(all))
	for i, d := range all {
		keys[i] = d.Key()
	}
	return strings.Join(keys, keySeparator)
}

// ParseDoubts reverses [Doubts.Key]. A user's text that merely contains the separator stays one doubt.
func ParseDoubts(key string) (all Doubts) {
	if key == "" {
		return nil
	}
	for part := range strings.SplitSeq(key, keySeparator) {
		all = all.With(ParseDoubt(part))
	}
	if all.Key() != key {
		return Doubts{ParseDoubt(key)}
	}
	return all
}
