package definition

import (
	"cmp"
	"math"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/store/ingest/spark"
)

const (
	keyMaster         = "spark.master"
	keyDynamic        = "spark.dynamicAllocation.enabled"
	keyOverheadFactor = "spark.kubernetes.memoryOverheadFactor"
	// containers is a master under which executors are counted and have memory overhead.
	containers = "k8s://"
	// nonJVMOverhead is the default overhead factor of Python and R applications in containers.
	nonJVMOverhead = "0.4"
	// anyExecutor selects a platform's limits for executors instead of those for nodes.
	anyExecutor = "exec-1c-1g"
)

var plainSize = lazyregexp.New(`(?i)^\s*\d+(?:\.\d+)?(?:[kmgt]i?b?|b)?\s*$`)

// properties holds the places that set each Spark property, in order of precedence.
type properties map[string][]value

func (p properties) add(key string, v value) {
	if v.key = key; v.exists() {
		p[key] = append(p[key], v)
	}
}

func (p properties) addAll(object value) properties {
	for _, v := range object.children {
		p.add(v.key, v)
	}
	return p
}

// executors reads a size from Spark properties. It adds them to settings, the platform's defaults.
func (l *layout) executors(p properties, settings map[string]string) {
	for key, values := range p {
		settings[key] = values[0].text
	}
	if switches := p[keyDynamic]; len(switches) > 0 {
		settings[keyDynamic] = strconv.FormatBool(l.boolean(switches[0]))
	}
	c := spark.Requested(settings)
	l.ceiling, l.inProperties = c.DynamicAllocation, true
	key, g := platform.KeyInstances, group{minimum: sizing.MinWorkers(l.infrastructure, model.Configuration{MachineType: anyExecutor})}
	switch {
	case c.Manager == "" || c.Manager == "local":
		l.unreadable("spark.master names no cluster")
	case c.DynamicAllocation:
		key = platform.KeyMaxExecutors
		for _, lower := range []string{platform.KeyMinExecutors, platform.KeyInitialExecutors, platform.KeyInstances} {
			g.minimum = max(g.minimum, l.number(value{key: lower, text: settings[lower]}))
		}
	case c.Manager != "yarn" && c.Manager != "kubernetes":
		key, g.weight = platform.KeyTotalCores, l.number(value{key: platform.KeyCores, text: settings[platform.KeyCores]})
		if g.weight == 0 {
			l.unreadable("the definition must state " + platform.KeyCores)
		}
	}
	switch dynamicByDefault := c.DynamicAllocation && len(p[keyDynamic]) == 0; {
	case len(p[key]) > 0:
		l.add(g, p[key]...)
	case dynamicByDefault:
		l.unreadable("dynamic allocation is on by default on this platform, so the definition must state " + key + ", or set " + keyDynamic + " to false")
	default:
		l.unreadable("the definition must state " + key)
	}
	l.executorShape(c, settings)
}

// executorShape sets the size of one executor. If the definition does not state it, that of the
// job's runs is used.
func (l *layout) executorShape(c model.Cluster, settings map[string]string) {
	var unclear []string
	if _, err := strconv.ParseUint(settings[platform.KeyCores], 10, 16); err != nil {
		unclear = append(unclear, platform.KeyCores)
	}
	if !plainSize.MatchString(settings[platform.KeyMemory]) {
		unclear = append(unclear, platform.KeyMemory)
	}
	if overhead := settings[platform.KeyOverhead]; overhead != "" && !plainSize.MatchString(overhead) {
		unclear = append(unclear, platform.KeyOverhead)
	}
	shape, sized := c.Shape()
	_, ranInExecutors := model.ParseExecutorShape(l.jobType)
	switch {
	case len(unclear) == 0 && sized:
		l.shape(shape, c.ExecutorMemory.HeapBytes/(1<<30))
	case ranInExecutors:
		l.machineType = l.jobType
	default:
		l.unreadable("the definition must state a plain value for " + cmp.Or(strings.Join(unclear, " and "), "the executors' cores and memory"))
	}
}

// shape records the executors' size. Logs and definitions account differently for the memory
// beyond the heap, so the job's own shape is taken if only that can explain the difference.
func (l *layout) shape(stated model.ExecutorShape, heapGiB float64) {
	const maxOverheadFactor = 1.4 // see nonJVMOverhead
	l.machineType = stated.MachineType()
	ran, ok := model.ParseExecutorShape(l.jobType)
	largest := max(stated.MemoryGiB, math.Ceil(maxOverheadFactor*heapGiB))
	if ok && ran.Cores == stated.Cores && heapGiB <= ran.MemoryGiB && ran.MemoryGiB <= largest {
		l.machineType = l.jobType
	}
}

// sparkConf reads an object of Spark properties.
func (l *layout) sparkConf(root value) { l.executors(properties{}.addAll(root), map[string]string{}) }

func isSparkApplication(root value) bool {
	return strings.HasPrefix(root.get("apiVersion").text, "sparkoperator.k8s.io/")
}

// sparkApplication reads Kubeflow's SparkApplication or ScheduledSparkApplication.
func (l *layout) sparkApplication(root value) {
	if !isSparkApplication(root) {
		l.unreadable("apiVersion is not of the group sparkoperator.k8s.io")
	}
	spec, p := first(root.get("spec", "template"), root.get("spec")), properties{}
	for _, field := range []string{"instances", "cores", "memory", "memoryOverhead"} {
		p.add("spark.executor."+field, spec.get("executor", field))
	}
	if dynamic := spec.get("dynamicAllocation"); l.boolean(dynamic.get("enabled")) {
		for _, v := range dynamic.children {
			p.add("spark.dynamicAllocation."+v.key, v)
		}
	}
	p.add(keyOverheadFactor, spec.get("memoryOverheadFactor"))
	defaults := map[string]string{keyMaster: containers, platform.KeyCores: "1"}
	if _, known := model.ParseExecutorShape(l.jobType); !known {
		defaults[platform.KeyMemory] = "1g" // Spark's default, which the image may override
	}
	if language := spec.get("type").text; language == "Python" || language == "R" {
		defaults[keyOverheadFactor] = nonJVMOverhead
	}
	l.executors(p.addAll(spec.get("sparkConf")), defaults)
}

var submitOption = lazyregexp.New(`(?:^|\s)--(?:conf[\s=]+['"]?([\w.-]+)=|(num-executors|executor-cores|executor-memory)[\s=]+)['"]?([^\s'"]+)`)

// emrServerless reads a StartJobRun request.
func (l *layout) emrServerless(root value) {
	l.infrastructure = "aws-emr-serverless"
	p, line := properties{}, root.get("jobDriver", "sparkSubmit", "sparkSubmitParameters")
	options := map[string]string{"num-executors": platform.KeyInstances, "executor-cores": platform.KeyCores, "executor-memory": platform.KeyMemory}
	for _, m := range submitOption.FindAllStringSubmatchIndex(line.text, -1) {
		key := line.text[max(m[2], m[4]):max(m[3], m[5])]
		if m[4] >= 0 {
			key = options[key]
		}
		if p.add(key, line.part(m[6], m[7])); p[key][0].text != line.text[m[6]:m[7]] {
			l.unreadable("sparkSubmitParameters sets a property twice, with different values")
		}
	}
	for _, c := range root.get("configurationOverrides", "applicationConfiguration").children {
		if c.get("classification").text == "spark-defaults" {
			p.addAll(c.get("properties"))
		}
	}
	l.executors(p, map[string]string{
		keyMaster: containers, keyDynamic: "true", platform.KeyCores: "4", platform.KeyMemory: "14g", platform.KeyInstances: "3", platform.KeyInitialExecutors: "3",
	})
}

func (l *layout) dataprocBatch(root value) {
	l.infrastructure = "gcp-dataproc-serverless"
	defaults := map[string]string{keyMaster: containers, keyDynamic: "true", platform.KeyCores: "4"}
	if root.get("pysparkBatch").exists() {
		defaults[keyOverheadFactor] = nonJVMOverhead
	}
	l.executors(properties{}.addAll(root.get("runtimeConfig", "properties")), defaults)
}

// glue reads a job or a StartJobRun request. One of its workers is the driver.
func (l *layout) glue(root value) {
	const heapShare = 0.625 // G.1X has a heap of 10 of its 16 GiB
	l.infrastructure = "aws-glue"
	job := first(root.get("Job"), root.get("JobUpdate"), root)
	worker, known := catalog.GlueWorker(job.get("WorkerType").text)
	if command := job.get("Command", "Name"); !known || command.exists() && command.text != "glueetl" {
		l.unreadable("only Spark batch jobs with a WorkerType from G.1X to G.16X or from R.1X to R.8X are resized")
		return
	}
	l.shape(worker, heapShare*worker.MemoryGiB)
	for _, v := range job.find("--enable-auto-scaling") {
		on, ok := v.boolean()
		l.ceiling = l.ceiling || on || !ok
	}
	l.add(group{extra: 1}, job.get("NumberOfWorkers"))
	l.gluePricing(job)
}
