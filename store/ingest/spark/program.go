package spark

import (
	"math"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

// program collects what stages and plans reveal about the user's code.
type program struct {
	pythonDriver, pythonTasks, jvmDriver bool
	caches                               bool
	sql, joins, aggregates               bool
	iceberg                              bool
	ml, graph, streaming                 bool
	barrierTasks                         int
}

func (g *program) seePlan(p *plan) {
	g.sql, g.joins, g.aggregates = true, g.joins || p.joins, g.aggregates || p.aggregates
	g.iceberg = g.iceberg || p.iceberg
}

func (g *program) seeStack(stack string) {
	stack = clip(stack, model.MaxDetails)
	g.pythonDriver = g.pythonDriver || strings.Contains(stack, "py4j.")
	g.ml = g.ml || containsAny(stack, "org.apache.spark.ml", "ml.dmlc.", "synapse.ml.")
	g.graph = g.graph || containsAny(stack, "org.apache.spark.graphx.", "org.graphframes.")
}

func (g *program) seeStage(st *stage, rdds []rddInfo) {
	g.seeStack(st.Details)
	g.pythonDriver = g.pythonDriver || strings.Contains(st.CallSite, ".py:")
	g.jvmDriver = g.jvmDriver || containsAny(st.CallSite, ".scala:", ".java:", ".kt:")
	for _, r := range rdds {
		g.pythonTasks = g.pythonTasks || r.Name == "PythonRDD"
		// Delta Lake caches its own metadata in every application.
		g.caches = g.caches || r.cache() == model.DataCache
		if r.Barrier {
			g.barrierTasks = max(g.barrierTasks, int(min(r.Partitions, math.MaxInt32)))
		}
	}
	for _, o := range st.Operators {
		g.pythonTasks = g.pythonTasks || containsAny(o, "Python", "InPandas", "InArrow", "InPySpark")
	}
}

func (g *program) class() string {
	switch {
	case g.streaming:
		return model.ClassStreaming
	case g.ml:
		return model.ClassML
	case g.graph:
		return model.ClassGraph
	case g.joins:
		return model.ClassSQLJoin
	case g.aggregates:
		return model.ClassSQLAggregation
	case g.sql:
		return model.ClassSQL
	}
	return model.ClassBatch
}

func (g *program) language(v *environment) string {
	resource := v.property("spark.kubernetes.resource.type")
	switch {
	case g.pythonDriver, resource == "python", v.property("spark.yarn.isPython") == "true", strings.HasSuffix(v.mainClass, ".py"):
		return "python"
	case resource == "r", strings.HasSuffix(v.mainClass, ".R"), strings.HasSuffix(v.mainClass, ".RRunner"):
		return "r"
	case containsAny(v.mainClass, "SparkSQLCLIDriver", "HiveThriftServer2", "SparkSQLEngine"):
		return "sql"
	case g.pythonTasks:
		return "python"
	case g.jvmDriver, v.mainClass != "":
		return "scala"
	}
	return ""
}

var (
	scriptLine   = lazyregexp.New(` at (?:.*/)?([^/]+\.(?:py|R):\d+)$`)
	frameLine    = lazyregexp.New(`\(([^():]+:\d+)\)$`)
	libraryFrame = lazyregexp.New(`^(?:org\.apache\.|javax?\.|jdk\.|sun\.|scala\.|py4j\.|io\.delta\.|org\.sparkproject\.|com\.(?:databricks|amazonaws|google|nvidia)\.)`)
)

// callSite finds the line of the user's code in the short form ("count at etl.py:25") or the
// stack of a call site. PySpark's DataFrame writes name none.
func callSite(short, stack string) string {
	if m := scriptLine.FindStringSubmatch(clip(short, model.MaxDetails)); m != nil {
		return cleanName(m[1])
	}
	for frame := range strings.SplitSeq(clip(stack, model.MaxDetails), "\n") {
		if libraryFrame.MatchString(frame) {
			continue
		}
		if m := frameLine.FindStringSubmatch(frame); m != nil {
			return cleanName(m[1])
		}
	}
	return ""
}

// valueless matches the arguments of spark-submit that the next word does not belong to.
var valueless = lazyregexp.New(`^(?:[^-]|-v$|--(?:verbose|supervise|load-spark-defaults|primary-(?:py|r)-file)$|-[^=]*=)`)

// programOf finds the script's path or the main class in the driver's command line. Unlike
// [mainClass], which stored job names depend on, it does not mistake an argument for the script.
func programOf(command string) string {
	words, class := strings.Fields(clip(command, 64<<10)), ""
	for i := 1; i < len(words); i++ {
		w, _, _ := strings.Cut(words[i], "?") // a signed URL's query is a secret
		switch {
		case words[i-1] == "--class" && class == "":
			if class = w; !strings.HasPrefix(class, "org.apache.spark.deploy.") {
				return cleanName(class)
			}
		case (strings.HasSuffix(w, ".py") || strings.HasSuffix(w, ".R")) && w[0] != '-' && valueless.MatchString(words[i-1]):
			return cleanName(strings.TrimPrefix(strings.TrimPrefix(password.ReplaceAllString(w, "//"), "file://"), "file:"))
		}
	}
	return ""
}
