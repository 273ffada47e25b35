package production_test

import (
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/dustin/go-humanize"

	"github.com/karasu-project/karasu/model"
)

// TestScenarios runs the files of testdata/scenarios through the daemon's services. The README
// there describes their format. With -rewrite, the expected results are replaced by the actual ones.
func TestScenarios(t *testing.T) {
	files, err := filepath.Glob("testdata/scenarios/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no scenarios: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			t.Parallel()
			datadriven.RunTest(t, file, newOrganisation(t).execute)
		})
	}
}

func (o *organisation) execute(t *testing.T, d *datadriven.TestData) string {
	steps := map[string]func(arguments) string{
		"job": o.describeJob, "program": o.describeProgram, "history": o.importHistory, "related": o.addRelated,
		"run": o.run, "tune": o.tune, "status": o.status,
		"analyze": o.analyze, "recommend": o.recommend, "sweep": o.sweep, "search": o.search,
	}
	step, known := steps[d.Cmd]
	if !known {
		d.Fatalf(t, "unknown command %q", d.Cmd)
	}
	a := arguments{values: map[string]string{}, table: d.Input}
	for _, arg := range d.CmdArgs {
		a.values[arg.Key] = strings.Join(arg.Vals, ",")
	}
	out := step(a)
	for key := range a.values {
		d.Fatalf(t, "%s has no argument %q", d.Cmd, key)
	}
	return out
}

// arguments are those of one command. Reading one removes it, so that a misspelled one is noticed.
type arguments struct {
	values map[string]string
	// table holds the lines below the command.
	table string
}

func (a arguments) text(key, fallback string) string {
	value, given := a.values[key]
	delete(a.values, key)
	if !given {
		return fallback
	}
	return value
}

func (a arguments) flag(key string) bool { return a.text(key, "no") != "no" }

func (a arguments) number(key string, fallback float64) float64 {
	return parsed(a, key, fallback, func(s string) (float64, error) { return strconv.ParseFloat(s, 64) })
}

func (a arguments) seconds(key string, fallback float64) float64 {
	return parsed(a, key, fallback, parseSeconds)
}

func (a arguments) bytes(key string, fallback float64) float64 {
	return parsed(a, key, fallback, func(s string) (float64, error) {
		n, err := humanize.ParseBytes(s)
		return float64(n), err
	})
}

func (a arguments) size(key string, fallback model.Configuration) model.Configuration {
	return parsed(a, key, fallback, model.ParseConfiguration)
}

func (a arguments) list(key string) []string {
	return strings.FieldsFunc(a.text(key, ""), func(r rune) bool { return r == ',' })
}

func (a arguments) counts(key string) (out []uint32) {
	for _, s := range a.list(key) {
		out = append(out, uint32(must(strconv.Atoi(s))))
	}
	return out
}

// rows returns the words of each line of the table.
func (a arguments) rows() (out [][]string) {
	for line := range strings.Lines(a.table) {
		out = append(out, strings.Fields(line))
	}
	return out
}

func parsed[T any](a arguments, key string, fallback T, parse func(string) (T, error)) T {
	if s := a.text(key, ""); s != "" {
		return must(parse(s))
	}
	return fallback
}

func parseSeconds(s string) (float64, error) {
	d, err := time.ParseDuration(s)
	return d.Seconds(), err
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
