package runtable

import (
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model/gpu"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

// llama-bench writes one row for each test, with about 40 settings. Its gpu_info lists the GPUs of the machine, and other
// columns say which of them the test used. The source is tools/llama-bench/llama-bench.cpp in llama.cpp.

const toolLlamaBench = "llama-bench"

// llamaBench has the position of each column by its name.
type llamaBench map[string]int

// llamaTestParts name a test as the tool does, such as pp512 for a prompt of 512 tokens.
var llamaTestParts = map[string]string{"n_prompt": "pp", "n_gen": "tg", "n_depth": "d"}

// llamaResults are the prefixes of the columns that are no settings of a test.
var llamaResults = []string{"avg_", "stddev_", "samples_", "test_time", "build_", "model_", "cpu_info", "gpu_info", "main_gpu", "devices"}

// llamaName undoes what a spreadsheet may do to a name, as in "Gpu Info".
func llamaName(column string) string { return strings.ReplaceAll(lower(column), " ", "_") }

func (b llamaBench) cell(record []string, column string) string {
	if at, has := b[column]; has {
		return plainNumber(value(record, at))
	}
	return ""
}

// plainNumber gives a number one spelling, since a spreadsheet may save 0 as 0.0, 0,00 or 0E+00. It returns other text unchanged.
func plainNumber(cell string) string {
	if v, isNumber := finite(strings.Replace(folded(cell), ",", ".", 1)); isNumber {
		return strconv.FormatFloat(v, 'f', -1, 64)
	}
	return cell
}

// gpusIn returns the GPUs that a test used, or the name "cpu".
func (b llamaBench) gpusIn(record []string) runGPUs {
	info, devices := b.cell(record, "gpu_info"), b.cell(record, "devices")
	if info == "" || devices == "none" || b.cell(record, "n_gpu_layers") == "0" {
		return runGPUs{name: "cpu"}
	}
	used := strings.Split(info, ", ")
	if len(used) == 1 && gpu.IsKnown(strings.Split(info, "/")[0]) && !sharedDeviceName.MatchString(info) { // as in versions before 2025
		used = strings.Split(info, "/")
	}
	if devices != "" && devices != "auto" {
		used = selectDevices(used, strings.Split(devices, "/"))
	} else {
		used = defaultDevices(used, b.cell(record, "backends"))
	}
	shares := strings.Split(b.cell(record, "tensor_split"), "/")
	hasShare := func(share string) bool {
		v, _ := finite(plainNumber(share)) // anything else is no share
		return v > 0 && !math.IsInf(v, 0)
	}
	switch {
	case b.cell(record, "split_mode") == "none":
		used = selectDevices(used, []string{b.cell(record, "main_gpu")})
	case slices.ContainsFunc(shares, hasShare):
		var indexes []string
		for i, share := range shares[:min(len(shares), len(used))] {
			if hasShare(share) {
				indexes = append(indexes, strconv.Itoa(i))
			}
		}
		used = selectDevices(used, indexes)
	}
	if len(slices.Compact(slices.Clone(used))) > 1 {
		return runGPUs{len(used), strings.Join(used, "+")}
	}
	return runGPUs{len(used), used[0]}
}

var (
	gpuBackend    = lazyregexp.New(`(?i)cuda|rocm|hip|musa|vulkan|sycl|opencl|metal`)
	integratedGPU = lazyregexp.New(`(?i)radeon(\(tm\))? (\d{3}m\b|(vega \d+ )?graphics)|intel(\(r\))? ((u?hd|iris\S*( xe)?|xe|arc(\(tm\))?) )?graphics|llvmpipe`)
)

// defaultDevices returns the GPUs that llama.cpp uses unless it is told otherwise. Each backend lists the GPUs that it can
// drive, but each GPU is used once, and an integrated one only if there is no other.
func defaultDevices(listed []string, backends string) (used []string) {
	if discrete := slices.DeleteFunc(slices.Clone(listed), integratedGPU.MatchString); len(discrete) > 0 {
		listed = discrete
	}
	listings, seen := max(len(gpuBackend.FindAllString(backends, -1)), 1), map[string]int{}
	for _, name := range listed {
		model := gpu.Parse(name) // backends spell one card differently
		if seen[model]%listings == 0 {
			used = append(used, name)
		}
		seen[model]++
	}
	return used
}

// selectDevices returns the GPUs at the indexes that end some names, such as CUDA1. It returns all if there is no such GPU.
func selectDevices(all, names []string) (selected []string) {
	for _, name := range names {
		if i, err := strconv.Atoi(digits.FindString(name)); err == nil && i < len(all) {
			selected = append(selected, all[i])
		}
	}
	if len(selected) == 0 {
		return all
	}
	return selected
}

// namePart returns what a column adds to the name of a row's job, or false if that is as in any table.
// The folder of a model's file differs between machines, so it is left out.
func (b llamaBench) namePart(column, cell string) (_ string, isOwn bool) {
	column = llamaName(column)
	prefix, isOfTest := llamaTestParts[column]
	switch {
	case b == nil:
		return "", false
	case isOfTest && (plainNumber(cell) == "0" || cell == ""):
		return "", true
	case isOfTest:
		return "-" + prefix + plainNumber(cell), true
	case column == "model_filename":
		return "-" + strings.TrimSuffix(path.Base(strings.ReplaceAll(cell, `\`, "/")), ".gguf"), true
	}
	return "", false
}

// useLlamaBench completes the options for the output of llama-bench, unless the user has said how to read it.
func (t *Table) useLlamaBench(header []string, s *sample) {
	b := llamaBench{}
	for at, name := range header {
		b[llamaName(name)] = at
	}
	lacks := func(column string) bool { _, has := b[column]; return !has }
	isStated := !t.opts.Reading.isEmpty() || len(t.opts.Map) > 0 || t.opts.Mapping != nil || t.opts.Preset != ""
	if isStated || slices.ContainsFunc([]string{"gpu_info", "model_type", "n_prompt", "n_gen", "avg_ts"}, lacks) || t.opts.NodeSize == nil || t.opts.WithGPUs == nil {
		return
	}
	var records [][]string
	for _, row := range s.rows {
		if row.err == nil {
			records = append(records, row.record)
		}
	}
	r := Reading{Time: "avg_ts", TimeUnit: "tokens/s", Series: slices.DeleteFunc([]string{"model_filename", "n_prompt", "n_gen", "n_depth"}, lacks)}
	if lacks("model_filename") {
		r.Series = slices.Insert(r.Series, 0, "model_type")
	}
	usesGPU := func(record []string) bool { return b.gpusIn(record).count > 0 }
	if slices.ContainsFunc(records, usesGPU) || lacks("n_threads") {
		t.defaultToOneNode()
		t.opts.gpuColumn, t.opts.cellsCountGPUs, t.account.SizeInGPUModel = lower(header[b["gpu_info"]]), true, true
	} else {
		r.Size, r.SizeUnit = "n_threads", "threads"
	}
	tests := slices.Clone(r.Series)
	var ignored []string
	inFile := func(name string) string { return lower(header[b[name]]) }
	for _, name := range header {
		name = llamaName(name)
		isResult := slices.ContainsFunc(llamaResults, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
		switch {
		case documented(name), name == r.Size, name == r.Time, inFile(name) == t.opts.gpuColumn, slices.Contains(tests, name):
		case !isResult && !t.isDismissed(inFile(name)) && b.isSwept(records, name, append(slices.Clone(tests), r.Size)):
			r.Series = append(r.Series, name)
		default:
			ignored = append(ignored, inFile(name))
		}
	}
	for _, name := range ignored {
		t.dismiss(name)
	}
	for i, name := range r.Series {
		r.Series[i] = inFile(name)
	}
	if r.Time = inFile(r.Time); r.Size != "" {
		r.Size = inFile(r.Size)
	}
	t.opts.Reading, t.opts.llamaBench, t.account.Tool = r, b, toolLlamaBench
}

// isSwept reports whether a setting has several values for one test on the same GPUs. A setting that only
// differs between machines, as the threads do, belongs to the machine.
func (b llamaBench) isSwept(records [][]string, setting string, test []string) bool {
	type setup struct {
		runGPUs
		test string
	}
	first := map[setup]string{}
	for _, record := range records {
		key := setup{b.gpusIn(record), b.cell(record, "cpu_info")}
		for _, column := range test {
			key.test += "\x00" + b.cell(record, column)
		}
		if earlier, isSeen := first[key]; isSeen && earlier != b.cell(record, setting) {
			return true
		}
		first[key] = b.cell(record, setting)
	}
	return false
}
