package wrapper

import (
	"cmp"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/platform"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/ingest/spark"
	"github.com/karasu-project/karasu/store/wire"
)

const (
	keyDeployMode = "spark.submit.deployMode"
	keyLogEnabled = "spark.eventLog.enabled"
	keyLogDir     = "spark.eventLog.dir"
)

var (
	// optionKeys are the options of spark-submit that override a property.
	optionKeys = map[string]string{
		"--master": "spark.master", "--deploy-mode": keyDeployMode, "--num-executors": platform.KeyInstances,
		"--executor-cores": platform.KeyCores, "--executor-memory": platform.KeyMemory, "--total-executor-cores": platform.KeyTotalCores,
	}
	// switches take no value (SparkSubmitOptionParser, and -S of spark-sql).
	switches = []string{"--help", "-h", "--supervise", "--usage-error", "--verbose", "-v", "--version", "--load-spark-defaults", "-S", "--silent"}
	// otherOptions take a value. They are those of Spark 4.3, then those of spark-sql.
	otherOptions = strings.Fields(`--archives --class --conf -c --driver-class-path --driver-cores --driver-default-class-path --driver-java-options
		--driver-library-path --driver-memory --exclude-packages --extra-properties-file --files --jars --keytab --name --packages --principal
		--properties-file --proxy-user --py-files --queue --repositories -e -f -i -d --define --database --hiveconf --hivevar`)
)

// submit is a command line of spark-submit or spark-sql.
type submit struct {
	prefix  []string
	program string
	// unknown is an option or a file whose effect on the properties is unknown, or "".
	unknown string
	options []option
	// application is the main file and its arguments, which are never changed.
	application []string
	// properties are those in effect, unless the program sets others.
	properties map[string]string
	cluster    model.Cluster
	// memory holds the properties that the daemon chose for the executors' memory.
	memory map[string]string
}

// option is one option as it was typed, and the property that it sets, if any.
type option struct {
	words []string
	key   string
}

func parseSubmit(argv []string, getenv func(string) string) *submit {
	s, rest := &submit{program: argv[0]}, argv[1:]
	conf, named := map[string]string{}, map[string]string{}
	var extraFiles []string
	for len(rest) > 0 && strings.HasPrefix(rest[0], "-") {
		name, value, inline := strings.Cut(rest[0], "=")
		if optionKeys[name] == "" && !slices.Contains(switches, name) && !slices.Contains(otherOptions, name) {
			s.unknown = "the option " + name // it may or may not take a value, so the rest stays as it is
			break
		}
		n := 1
		if !inline && !slices.Contains(switches, name) {
			if len(rest) == 1 {
				break // Spark reports the missing value
			}
			n, value = 2, rest[1]
		}
		o := option{rest[:n], optionKeys[name]}
		if named[name] = value; name == "--conf" || name == "-c" {
			o.key, value, _ = strings.Cut(value, "=")
			conf[o.key] = value
		}
		if name == "--extra-properties-file" {
			extraFiles = append(extraFiles, value)
		}
		s.options, rest = append(s.options, o), rest[n:]
	}
	properties, unread := defaults(s.program, named, extraFiles, getenv)
	s.application, s.properties, s.unknown = rest, properties, cmp.Or(s.unknown, unread)
	maps.Copy(s.properties, conf)
	for name, key := range optionKeys {
		if value, given := named[name]; given {
			s.properties[key] = value
		}
	}
	s.cluster = spark.Requested(s.properties)
	return s
}

func (s *submit) describe(r *karasuv1.BeginRunRequest) (obstacle string) {
	r.Framework, r.VaryMachineType, r.SizeIsCeiling = "spark", false, s.cluster.DynamicAllocation
	if _, executors := model.ParseExecutorShape(r.GetBaseline().GetMachineType()); !executors {
		r.Baseline = nil
	}
	if s.unknown != "" {
		return s.unknown + " is not understood; the size and the event log settings are left alone"
	}
	r.CanSetMemory, r.SizeUnstated = true, r.GetBaseline() == nil && !s.statesCount()
	shape, sized := s.cluster.Shape()
	if r.GetSizeUnstated() && sized && s.statesShape() {
		r.StatedShape = shape.MachineType()
	}
	stated := s.properties[platform.KeyInstances]+s.properties[platform.KeyTotalCores] != "" && !s.cluster.DynamicAllocation
	if c := (model.Configuration{MachineType: shape.MachineType(), ScaleOut: s.cluster.MaxExecutors}); sized && c.Validate() == nil &&
		(r.GetBaseline() == nil || stated && c.ScaleOut != int(r.GetBaseline().GetScaleOut())) {
		r.Baseline = wire.FromConfiguration(c)
	}
	return ""
}

// statesShape reports whether somebody has chosen the size of an executor.
func (s *submit) statesShape() bool {
	return s.properties[platform.KeyMemory] != "" || s.properties[platform.KeyCores] != ""
}

func (s *submit) build(run *karasuv1.FinishRunRequest, eventDir string) invocation {
	r := run.GetRun()
	set := map[string]string{
		naming.PropertyJob: r.GetJob(), naming.PropertyRun: r.GetRunId(),
		naming.PropertyInfrastructure: r.GetInfrastructure(), naming.PropertyAlgorithm: r.GetAlgorithm(),
	}
	maps.DeleteFunc(set, func(_, value string) bool { return value == "" })
	if !run.GetOnBaseline() {
		for _, setting := range s.resize(run.GetConfiguration()) {
			set[setting.GetKey()] = setting.GetValue()
		}
		maps.Copy(set, s.memory)
	}
	var logDir string
	switch enabled := s.properties[keyLogEnabled]; {
	case strings.EqualFold(enabled, "true"):
		logDir = localPath(cmp.Or(s.properties[keyLogDir], "/tmp/spark-events"))
	case enabled == "" && s.properties[keyLogDir] == "" && eventDir != "" && !s.remoteDriver() && s.unknown == "":
		logDir, set[keyLogEnabled], set[keyLogDir] = eventDir, "true", (&url.URL{Scheme: "file", Path: eventDir}).String()
	}
	argv := append(slices.Clone(s.prefix), s.program)
	for _, o := range s.options {
		if set[o.key] == "" {
			argv = append(argv, o.words...)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(set)) {
		argv = append(argv, "--conf", key+"="+set[key])
	}
	argv = append(argv, s.application...)
	return invocation{Argv: template(argv).withTrial(run), LogDir: logDir}
}

func (s *submit) resize(c *karasuv1.Configuration) []*karasuv1.SizingSetting {
	number := func(key string) int {
		n, _ := strconv.Atoi(s.properties[key]) // 0 if it is not set
		return n
	}
	a := platform.Allocation{
		Cluster: s.cluster, Min: number(platform.KeyMinExecutors), Initial: number(platform.KeyInitialExecutors), Instances: number(platform.KeyInstances),
	}
	shape, _ := model.ParseExecutorShape(c.GetMachineType())
	a.Cluster.ExecutorCores = cmp.Or(shape.Cores, a.Cluster.ExecutorCores)
	return a.Resize(int(c.GetScaleOut()))
}

// memorySetting matches all that the daemon may add to a command line.
var memorySetting = lazyregexp.New(`^spark\.(executor\.(memory|memoryOverhead|pyspark\.memory)|memory\.offHeap\.size)=\d{1,9}[mg]$`)

// adopt takes the memory of an answer. Without any, as when the answer is a cached one, the
// executors are the user's own.
func (s *submit) adopt(a *karasuv1.BeginRunResponse) {
	if s.memory = a.GetMemory(); len(s.memory) == 0 && a.GetConfiguration() != nil && a.GetBaseline() != nil {
		a.Configuration = &karasuv1.Configuration{MachineType: a.GetBaseline().GetMachineType(), ScaleOut: a.GetConfiguration().GetScaleOut()}
	}
}

func (s *submit) remoteDriver() bool {
	return s.properties[keyDeployMode] == "cluster" || s.properties["spark.master"] == "yarn-cluster"
}

// detaches is true of cluster mode except on YARN. On Kubernetes spark-submit waits, but its
// exit code does not depend on the driver's (SPARK-26365).
func (s *submit) detaches() (detached, certain bool) {
	waits := s.cluster.Manager == "yarn" && !strings.EqualFold(s.properties["spark.yarn.submit.waitAppCompletion"], "false")
	return s.remoteDriver() && !waits, s.unknown == ""
}

// localPath returns the absolute path of a local URI, or "" for other file systems.
func localPath(uri string) string {
	if u, err := url.Parse(uri); err == nil && u.Scheme != "" {
		if u.Scheme != "file" {
			return ""
		}
		uri = u.Path
	}
	path, _ := filepath.Abs(uri) // "" without a working directory
	return path
}
