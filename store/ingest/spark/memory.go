package spark

import (
	"math"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

// memory returns what was requested for an executor of a resource profile (Spark
// configuration, "Memory Management" and "Running on YARN").
func (p *Parser) memory(profile int64) model.MemoryRequest {
	m, ok := p.executors.memory[profile]
	if !ok {
		m = p.requested(profile)
		p.executors.memory[profile] = m
	}
	return m
}

func (p *Parser) requested(profile int64) model.MemoryRequest {
	if p.local() {
		return model.MemoryRequest{HeapBytes: p.env.size("spark.driver.memory", mib, gib)}
	}
	request := func(name string, def float64) float64 {
		if r, ok := p.profiles[profile][name]; ok && r.Amount >= 0 && r.Amount < 1e12 {
			return r.Amount * mib
		}
		return def
	}
	heap := request("memory", p.env.size("spark.executor.memory", mib, gib))
	offHeap := 0.
	if p.env.enabled("spark.memory.offHeap.enabled") {
		offHeap = p.env.size("spark.memory.offHeap.size", 1, 0)
	}
	return model.MemoryRequest{
		HeapBytes: heap, OverheadBytes: request("memoryOverhead", p.env.overhead(heap, p.program.language(&p.env))), OffHeapBytes: request("offHeap", offHeap),
		PythonBytes: request("pyspark.memory", p.env.size("spark.executor.pyspark.memory", mib, 0)),
	}
}

// overhead returns the container's memory beyond the heap. Later settings take precedence.
func (v *environment) overhead(heap float64, language string) float64 {
	overhead := 0.
	if m := v.manager(); m == "yarn" || m == "kubernetes" || v.services[emrServerless] || v.dataprocServerless() {
		factor := 0.1
		if v.dataprocServerless() && language == "python" {
			factor = 0.4
		}
		for _, scope := range []string{"kubernetes", "yarn.executor", "emr-serverless", "executor"} {
			factor = v.number("spark."+scope+".memoryOverheadFactor", factor)
		}
		overhead = max(v.size("spark.executor.minMemoryOverhead", mib, 384*mib), factor*heap)
	}
	overhead = v.size("spark.yarn.executor.memoryOverhead", mib, overhead)
	return v.size("spark.executor.memoryOverhead", mib, overhead)
}

// driverContainer returns the memory of a driver that runs on a worker, or 0.
func (v *environment) driverContainer() float64 {
	if v.property("spark.submit.deployMode") != "cluster" && v.property("spark.master") != "yarn-cluster" {
		return 0
	}
	heap := v.size("spark.driver.memory", mib, gib)
	return heap + v.size("spark.driver.memoryOverhead", mib, max(384*mib, heap/10))
}

func (v *environment) disk() float64 {
	return v.size("spark.emr-serverless.executor.disk", gib, v.size("spark.dataproc.executor.disk.size", gib, 0))
}

var initialHeapFlag = lazyregexp.New(`-(?:Xms|XX:InitialHeapSize=)(\d{1,13})([kKmMgG]?)\b`)

// readInitialHeap reads the last -Xms of Java options. They are not stored, since they may hold secrets.
func (v *environment) readInitialHeap(options string) {
	for _, m := range initialHeapFlag.FindAllStringSubmatch(options, -1) {
		if n, err := strconv.ParseFloat(m[1], 64); err == nil {
			v.initialHeap = min(math.Ldexp(n, 10*strings.Index("bkmg", strings.ToLower(m[2]))), 1<<50)
		}
	}
}

func (p *Parser) stageExecutorMetrics(text []byte) error {
	var e stageExecutorMetrics
	if err := decode(text, &e); err != nil {
		return err
	}
	if x := p.executors.get(e.Executor); x != nil {
		p.sampleMemory(e.Metrics, x)
	}
	return nil
}

// sampleMemory records a peak of an executor. Its share of the request is that of the process
// tree where Spark measured it, and otherwise that of the JVM.
func (p *Parser) sampleMemory(m executorMetrics, x *executor) {
	used := amount(m.JVMRSS) + amount(m.PythonRSS) + amount(m.OtherRSS)
	x.peak = x.peak.Max(model.MemoryPeak{
		HeapBytes: amount(m.Heap), OffHeapBytes: amount(m.OffHeap) + amount(m.Direct) + amount(m.OffHeapUnified),
		PythonBytes: amount(m.PythonRSS), RSSBytes: used,
		ExecutionBytes: amount(m.Execution), StorageBytes: amount(m.Storage), UnifiedBytes: amount(m.Unified),
	})
	if used == 0 {
		used = amount(m.Heap) + amount(m.OffHeap)
	}
	if has := p.memory(x.profile).TotalBytes(); used > 0 && has > 0 {
		p.totals.memory.add(min(1, used/has), 1)
	}
}

// oomKind is why an executor ran out of memory. Higher values are more specific evidence:
// a JVM that throws OutOfMemoryError is often killed as well.
type oomKind int

const (
	noOOM oomKind = iota
	killedOOM
	jvmExitOOM
	pythonOOM
	nativeOOM
	offHeapOOM
	executionOOM // Spark's execution memory, which is off the heap if that is enabled
	heapOOM
	gpuOOM
	limitOOM // a limit of the JVM that no memory setting of Spark raises
)

var exitCode = lazyregexp.New(`(?:exit code|exit status|exited with code)(?: is)?:? ?(52|137)\b`)

// classifyOOM reads a task's failure or the reason for an executor's loss.
func classifyOOM(reason string) oomKind {
	// Diagnostics quote the command line, with flags such as -XX:OnOutOfMemoryError.
	text := strings.ReplaceAll(strings.ToLower(clip(reason, 64<<10)), "onoutofmemoryerror", "")
	switch {
	case containsAny(text, "cuda out of memory", "cuda.outofmemoryerror", "cuda.memory.outofmemoryerror", "cudaerrormemoryallocation", "gpuretryoom", "gpusplitandretryoom"):
		return gpuOOM
	case containsAny(text, "outofmemoryerror: metaspace", "array size exceeds vm limit"):
		return limitOOM
	case strings.Contains(text, "throwonoommemorytarget"): // Gluten
		return offHeapOOM
	case strings.Contains(text, "sparkoutofmemoryerror"):
		return executionOOM
	case containsAny(text, "direct buffer memory", "outofdirectmemoryerror", "outofmemoryerror: unable to create"):
		return nativeOOM
	case strings.Contains(text, "outofmemoryerror"):
		return heapOOM
	case strings.Contains(text, "memoryerror"):
		return pythonOOM
	case containsAny(text, "oomkilled", "memory limit"):
		return killedOOM
	case containsAny(text, "decommission", "preempt", "spot instance", "deleted by a user", "node shutdown", "ephemeral"):
		return noOOM // these also end in SIGKILL
	}
	switch m := exitCode.FindStringSubmatch(text); {
	case m == nil:
		return noOOM
	case m[1] == "52": // SparkExitCode.OOM
		return jvmExitOOM
	}
	return killedOOM
}

// memoryEvidence fills in the largest request, the peaks and the out-of-memory counts.
func (p *Parser) memoryEvidence(e *model.Execution) {
	local := p.local()
	for _, x := range p.executors.list {
		if isDriver(x.id) && !local {
			continue
		}
		if m := p.memory(x.profile); m.TotalBytes() > e.Cluster.ExecutorMemory.TotalBytes() {
			e.Cluster.ExecutorMemory = m
		}
		e.PeakMemory = e.PeakMemory.Max(x.peak)
		switch x.oom {
		case heapOOM, jvmExitOOM:
			e.OOM.Heap++
		case offHeapOOM, executionOOM:
			if p.memory(x.profile).OffHeapBytes > 0 {
				e.OOM.OffHeap++
			} else {
				e.OOM.Heap++
			}
		case gpuOOM:
			e.OOM.GPU++
		case killedOOM, nativeOOM:
			e.OOM.Container++
		case pythonOOM:
			e.OOM.Python++
		case noOOM, limitOOM:
		}
	}
}
