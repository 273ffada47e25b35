package checkpoint

import (
	"cmp"
	"crypto/sha256"
	"embed"
	"fmt"
	"slices"
	"strings"
	texttemplate "text/template"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/model/stage"
)

// Kinds of stages, by what writes their output.
const (
	kindRDD   = "rdd"
	kindSQL   = "sql"
	kindOther = "other"
)

// sqlOperators mark a stage of a SQL plan where its query is not known.
var sqlOperators = []string{"Exchange", "WholeStageCodegen", "AQEShuffleRead", "HashAggregate", "SortMergeJoin"}

// kindOf says what a stage is.
func kindOf(framework string, s model.Stage) string {
	switch {
	case framework != "spark":
		return kindOther
	case s.Query >= 0, slices.ContainsFunc(s.Operators, func(o string) bool { return slices.Contains(sqlOperators, o) }):
		return kindSQL
	}
	return kindRDD
}

// Languages that code is generated in; each has a file in templates.
const (
	python = "python"
	scala  = "scala"
	sql    = "sql"
)

//go:embed templates
var templateFiles embed.FS

// pythonModule is a generated copy of karasu.checkpoint, because a package can embed only files below
// its own directory. Edit the original.
//
// Users paste this class or its Scala twin into their jobs, so the design that both share is described here.
//
// A plan's hash comes from one walk over the fields of its operators and expressions, with column IDs numbered in
// order of appearance. Spark's canonical plans would not do, since they order operands by hash codes that differ
// between JVMs. The walk ends at earlier checkpoints, and hashes their files.
//
// A new scan of Parquet has new column IDs, and packs files into partitions by size. frame therefore returns the
// original frame, and changes how Spark's cache computes it:
//
//  1. Unless the checkpoint is reused, it caches the frame, writes each cached partition, and records their number.
//  2. It plans a scan in which task N reads what task N wrote. The scan claims no partitioning, because a retry may
//     use another number of shuffle partitions.
//  3. It puts that scan into the frame's entry in the cache manager. Nothing refers to the frame's shuffles any more,
//     so Spark can delete them.
//  4. It fills the cache, which Spark would otherwise plan again from its sources.
//
// With coalesce, it then unpersists the cache's RDD. Spark still regards the entry as filled, and reads the files for
// each query. The storage level NONE cannot replace this, because Spark 3.5.8 then returns no rows.
//
//go:generate cp ../../scripts/python/karasu/checkpoint.py checkpoint.py.txt
//go:embed checkpoint.py.txt
var pythonModule string

// defaultDirectory has no scheme, so it is on the cluster's default file system.
const defaultDirectory = "/tmp/karasu-checkpoints"

var (
	// validDirectory excludes glob characters, and all that a string literal would have to escape.
	validDirectory = lazyregexp.New(`^([a-z][a-z0-9]*:)?/[\pL\pN/_.:@=+~ -]+$`)
	notIdentifier  = lazyregexp.New(`[^a-z0-9]+`)
	validTable     = lazyregexp.New(`^\w+(\.\w+)*$`)
	pythonSite     = lazyregexp.New(`\.py\b|py4j|pyspark`)
)

// language returns the language to generate code in, or "" if there is none, and a note if the
// user should check the choice.
func (g *goal) language(e *model.Execution) (language, note string) {
	if e.Framework != "spark" {
		return "", ""
	}
	switch language = cmp.Or(g.message.GetLanguage(), e.Language); language {
	case python, scala, sql:
		return language, ""
	case "": // imported by an earlier release, or not evident from the log
	default:
		return "", "code is only generated for Python, Scala and SQL; see it with --language"
	}
	if pythonSite.MatchString(e.MainClass) || slices.ContainsFunc(e.Graph.Stages, func(s model.Stage) bool { return pythonSite.MatchString(s.Name + s.Details) }) {
		return python, ""
	}
	return scala, "the log does not show the job's language; if it is not Scala, pass --language"
}

// snippetData is the input of the templates. All its strings are safe inside string literals.
type snippetData struct {
	Directory, Job, Name string
	Stage                int
	Columns              []string
	// Destination is the path or table of a write; empty if the user must supply it.
	Destination string
	// Iteration is the pass of a loop that takes the checkpoint, from 1; 0 is no loop.
	Iteration int
	// ReplacesCache is true for a frame that the job caches itself.
	ReplacesCache bool
	// TrustFlag is empty unless a retry needs it to reuse a step.
	TrustFlag string
	Persisted []snippetData
}

// StagePrefix starts the name that the code gives to the stages of its steps.
func (snippetData) StagePrefix() string { return stage.StepPrefix }

// Module is the source of the Python class.
func (snippetData) Module() string { return pythonModule }

// generator renders the code for one job. It keeps its first error.
type generator struct {
	templates *texttemplate.Template // nil if the language has none
	data      snippetData
	err       error
}

func newGenerator(language, directory, job string) *generator {
	// The hash separates jobs whose names differ only in characters that are dropped.
	name, hash := strings.Trim(notIdentifier.ReplaceAllString(strings.ToLower(job), "_"), "_"), sha256.Sum256([]byte(job))
	name = fmt.Sprintf("%.40s_%x", cmp.Or(name, "job"), hash[:3])
	g := &generator{data: snippetData{Job: name, Directory: strings.TrimSuffix(cmp.Or(directory, defaultDirectory), "/") + "/" + name}}
	if language != "" {
		g.templates, g.err = texttemplate.ParseFS(templateFiles, "templates/common.tmpl", "templates/"+language+"*.tmpl")
	}
	return g
}

// render returns one part of the code for a stage, or "" if the language lacks that part.
func (g *generator) render(part string, id int) string {
	if g.err != nil || g.templates == nil || g.templates.Lookup(part) == nil {
		return ""
	}
	g.data.Stage, g.data.Name = id, fmt.Sprintf("stage-%d", id)
	if part == kindSQL {
		g.data.Persisted = append(g.data.Persisted, g.data)
	}
	var out strings.Builder
	g.err = g.templates.ExecuteTemplate(&out, part, g.data)
	return out.String()
}
