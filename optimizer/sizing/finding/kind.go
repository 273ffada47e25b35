package finding

// Kind identifies a finding. The values are part of the API.
type Kind string

// The kinds that the engine finds, each with the meaning of its figures.
const (
	DriverTime         Kind = "driver-time" // share, seconds
	IdleSlots          Kind = "idle-slots"  // share, slots
	FewTasks           Kind = "few-tasks"   // tasks, slots, seconds
	Skew               Kind = "skew"        // seconds of the longest task, mean of the others
	Spill              Kind = "spill"       // bytes, tasks
	GC                 Kind = "gc"          // share
	NoAQE              Kind = "no-aqe"
	LongStage          Kind = "long-stage"     // seconds, share of the task time, tasks
	Failure            Kind = "failure"        // runs, start of the latest in Unix seconds
	Cheapest           Kind = "cheapest"       // runtime limit
	Deadline           Kind = "deadline"       // deadline, upper bound now
	DeadlineUnmet      Kind = "deadline-unmet" // deadline, best scale-out, its upper bound
	BudgetUnmet        Kind = "budget-unmet"
	NoSaving           Kind = "no-saving" // minimum saving, runtime limit
	Smallest           Kind = "smallest"
	MemoryBound        Kind = "memory-bound"
	PeakBound          Kind = "peak-bound"
	FailureBound       Kind = "failure-bound" // share, seconds
	Barrier            Kind = "barrier"
	UnsafeNow          Kind = "unsafe-now"
	NoStages           Kind = "no-stages"
	NoSuccess          Kind = "no-success"
	Local              Kind = "local-mode"
	Streaming          Kind = "streaming"
	InDoubt            Kind = "in-doubt"
	MixedJob           Kind = "mixed-job"
	MixedExecutors     Kind = "mixed-executors"
	DiskBound          Kind = "disk-bound"
	UnfinishedBound    Kind = "unfinished-bound"
	LogTruncated       Kind = "log-truncated"
	Autoscale          Kind = "autoscale"      // share of the executor time released, added seconds
	IdleTimeout        Kind = "idle-timeout"   // share of the runtime, timeout
	ReplayDoubt        Kind = "replay-doubt"   // replayed seconds and executor seconds, logged ones
	LostExecutors      Kind = "lost-executors" // executors
	HeapOOM            Kind = "heap-oom"       // affected runs, runs
	ContainerOOM       Kind = "container-oom"  // affected runs, runs
	GPUOOM             Kind = "gpu-oom"        // affected runs, runs
	MemorySpill        Kind = "memory-spill"   // bytes
	MemoryUnknown      Kind = "memory-unknown"
	MemoryUnsampled    Kind = "memory-unsampled"
	MemoryFits         Kind = "memory-fits"           // peak heap, heap
	MemorySpare        Kind = "memory-spare"          // peak heap, heap
	MemorySpareOnNodes Kind = "memory-spare-on-nodes" // peak heap, heap
	MemoryPython       Kind = "memory-python"         // peak heap, heap
	LatestFailed       Kind = "latest-failed"
	Failing            Kind = "failing" // runs
	Killed             Kind = "killed"  // runs
	GPUUnpriced        Kind = "gpu-unpriced"
	GrantedLess        Kind = "granted-less" // runs, executors requested, minimum granted
	InputGrowth        Kind = "input-growth" // earlier bytes, latest bytes, days
	InputFall          Kind = "input-fall"   // latest bytes, bytes planned for
)
