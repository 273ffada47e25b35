// Package gpu knows models of GPU: their names, and the specifications that their makers publish.
//
// A model has one name, such as "a100-80", which [Parse] finds in the spellings of vendors, clouds and Slurm sites.
// These names appear in published records, so a name never changes its meaning. The package knows nothing about
// prices or machine types, and measures nothing.
package gpu

import (
	_ "embed"
	"encoding/csv"
	"fmt"
	"math"
	"strconv"
	"strings"
	"sync"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// The rates of a typical model, to which [Spec.LogRates] are relative.
const (
	typicalBandwidth = 900 // GB/s
	typicalFP32      = 30  // TFLOPS
	typicalFP16      = 150 // TFLOPS
)

// Spec is the specification of a model, or of a chip whose variant is unknown.
type Spec struct {
	// Name is as [Parse] returns it, such as "a100-80".
	Name string
	// Chip is the name that the model shares with its variants, such as "a100". It is Name if there are none.
	Chip string
	// Title is the name for display, such as "A100 80 GB".
	Title string
	// MemoryGiB is the memory of one GPU. A chip has that of its smallest variant.
	MemoryGiB float64
	// MaxMemoryGiB is the memory of the largest variant that goes by this name. Many sites call a V100 of 32 GB just "v100".
	MaxMemoryGiB float64
	// HasFastFP64 is true if double precision has at least a third of the FP32 rate.
	HasFastFP64 bool

	logRates [3]float64
}

// LogRates returns the natural logs of the memory bandwidth, the FP32 rate and the dense FP16 rate, relative to
// 900 GB/s, 30 TFLOPS and 150 TFLOPS. A chip has the means of its variants.
func (s Spec) LogRates() [3]float64 { return s.logRates }

// LogScore returns the mean of [Spec.LogRates].
func (s Spec) LogScore() float64 { return (s.logRates[0] + s.logRates[1] + s.logRates[2]) / 3 }

// Lookup returns the specification for a name that [Parse] returned. It is false for any name but those of the
// table's models and chips, which are the only ones that may be published.
func Lookup(name string) (Spec, bool) {
	if name == "" { // most machines have no GPU, and need not load the table
		return Spec{}, false
	}
	spec, isKnown := loadTable().specs[name]
	return spec, isKnown
}

// IsKnown reports whether a spelling, such as "NVIDIA A100", names one of the table's models or chips.
func IsKnown(spelling string) bool {
	_, isKnown := Lookup(Parse(spelling))
	return isKnown
}

var amdName = lazyregexp.New(`(?i)amd|radeon|instinct|(?:^|[^a-z])(?:mi[ _-]?\d{2,3}|v520)`)

// IsAMD reports whether a spelling names one of AMD's GPUs, which need not be in the table.
func IsAMD(spelling string) bool { return amdName.MatchString(spelling) }

//go:embed models.csv
var modelsCSV string

// variant is a row of the table.
type variant struct {
	Spec
	// form is "pcie", "sxm" or "nvl" if that tells the model from other variants of its chip.
	form string
	// statedGiB are the amounts of memory that a name of the model may state.
	statedGiB []float64
}

type table struct {
	// specs has the models and the chips.
	specs  map[string]Spec
	byStem map[string][]variant
}

var loadTable = sync.OnceValue(func() table {
	t, err := parseTable(modelsCSV)
	if err != nil {
		panic(err) // the table is part of the program and has a test
	}
	return t
})

func parseTable(text string) (table, error) {
	reader := csv.NewReader(strings.NewReader(text))
	reader.Comment = '#'
	rows, err := reader.ReadAll()
	if err != nil {
		return table{}, fmt.Errorf("models.csv: %w", err)
	}
	t := table{specs: map[string]Spec{}, byStem: map[string][]variant{}}
	byChip := map[string][]Spec{}
	for _, row := range rows[1:] {
		v, stems, err := parseRow(row)
		if err != nil {
			return table{}, fmt.Errorf("models.csv, %s: %w", row[0], err)
		}
		t.specs[v.Name] = v.Spec
		byChip[v.Chip] = append(byChip[v.Chip], v.Spec)
		for _, stem := range stems {
			t.byStem[stem] = append(t.byStem[stem], v)
		}
	}
	for chip, variants := range byChip {
		// The V100 and the H200 have a usual variant, which has the chip's name.
		spec, isModel := t.specs[chip]
		if !isModel {
			spec = chipOf(chip, variants)
		}
		for _, v := range variants {
			spec.MaxMemoryGiB = max(spec.MaxMemoryGiB, v.MemoryGiB)
		}
		t.specs[chip] = spec
	}
	return t, nil
}

func parseRow(row []string) (v variant, stems []string, err error) {
	v = variant{Spec: Spec{Name: row[0], Chip: row[1], Title: row[2]}, form: row[4]}
	if v.Chip == "" {
		v.Chip = v.Name
	}
	for figure := range strings.SplitSeq(row[5], " ") {
		gib, err := strconv.ParseFloat(figure, 64)
		if err != nil {
			return v, nil, err
		}
		v.statedGiB = append(v.statedGiB, gib)
	}
	v.MemoryGiB, v.MaxMemoryGiB = v.statedGiB[0], v.statedGiB[0]
	if v.HasFastFP64, err = strconv.ParseBool(row[9]); err != nil {
		return v, nil, err
	}
	for i, typical := range []float64{typicalBandwidth, typicalFP32, typicalFP16} {
		rate, err := strconv.ParseFloat(row[6+i], 64)
		if err != nil {
			return v, nil, err
		}
		v.logRates[i] = math.Log(rate / typical)
	}
	return v, strings.Fields(row[3]), nil
}

func chipOf(name string, variants []Spec) Spec {
	chip := Spec{Name: name, Chip: name, Title: strings.ToUpper(name), MemoryGiB: math.Inf(1), HasFastFP64: variants[0].HasFastFP64}
	for _, v := range variants {
		chip.MemoryGiB = min(chip.MemoryGiB, v.MemoryGiB)
		for i, rate := range v.logRates {
			chip.logRates[i] += rate / float64(len(variants))
		}
	}
	return chip
}
