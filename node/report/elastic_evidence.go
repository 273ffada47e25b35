package report

import (
	"bytes"
	"fmt"
	"math"
	"strings"

	"github.com/karasu-project/karasu/optimizer/elastic"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// PrintEvidence lists the figures behind a decision in words. Programs read them from --json,
// whose names stay as they are.
func PrintEvidence(w *bytes.Buffer, d *karasuv1.ElasticDecision) {
	t := NewTable("FIGURE", ">VALUE", ">80% RANGE")
	all := d.GetEvidence()
	for i := 0; i < len(all); i++ {
		name, print := evidence(all[i])
		value, within := all[i].GetValue(), Unknown
		// A figure and the standard deviation of its logarithm come one after the other.
		if i+1 < len(all) && strings.HasSuffix(all[i+1].GetName(), "standard deviation of the logarithm") {
			i++
			const of80 = 1.2816 // standard deviations on each side
			factor := math.Exp(of80 * all[i].GetValue())
			low, high := print(value/factor), print(value*factor)
			if i := strings.LastIndexByte(high, ' '); i > 0 { // the unit once
				low = strings.TrimSuffix(low, high[i:])
			}
			within = low + " to " + high
		}
		text := print(value)
		if text == Unknown {
			continue
		}
		if name == speedUp {
			text += ComparedText(value, " (%s faster)", " (%s slower)")
		}
		t.Add(evidenceLabels.Replace(name), text, within)
	}
	if len(t.rows) == 0 {
		return
	}
	for line := range strings.Lines(t.HideUnknown("80% RANGE").String()) {
		w.WriteString("   " + line)
	}
}

// evidenceLabels rewords evidence names for display. The names themselves are stored and matched
// by API clients.
var evidenceLabels = strings.NewReplacer(
	"most used", "peak usage",
	"most memory that a similar job's worker used", "peak worker memory of related jobs",
	"most memory that a similar job's ps used", "peak server memory of related jobs",
	"similar jobs", "related jobs",
	"most pushes a second at any size", "maximum throughput at any size",
	"most worker cores at the start", "maximum initial worker cores",
	"most GPUs at the start", "maximum initial GPUs",
	"cap of one parameter server", "throughput limit per parameter server",
	"share of its cores used by ", "CPU utilisation of ",
	"reports in a row", "consecutive reports",
	"speed meanwhile", "throughput while hot",
	"runs out at", "out of memory at",
	"workers that run", "workers running",
	"time that all-reduce adds with many workers, beside a step of one", "all-reduce overhead / single-worker step time",
	", taking it to last as long again as it has run", " (assuming the job is half done)",
	"step of ", "step time of ",
	" beside the median", " / median",
)

const speedUp = "speed after the change"

// evidence returns what a figure is called for people, and prints such values. Those that it
// does not know it prints by their unit.
func evidence(e *karasuv1.ElasticEvidence) (name string, print func(float64) string) {
	name = e.GetName()
	unit := e.GetUnit()
	switch {
	case name == "speed-up":
		return speedUp, Times
	case name == "knee" && unit == "units":
		return "diminishing returns from", coresOfUnits
	case name == "knee":
		name = "diminishing returns from"
	case unit == "GPUs":
		name = strings.Replace(name, "units", "GPUs", 1)
	case strings.HasPrefix(name, "elasticity of speed"):
		return "speed-up from 10% more workers" + strings.TrimPrefix(name, "elasticity of speed"), func(v float64) string {
			return fmt.Sprintf("%.1f%%", 100*(math.Pow(1.1, v)-1))
		}
	case unit == "units":
		return strings.Replace(name, "units", "worker cores", 1), coresOfUnits
	case unit == "s":
		return name, Seconds
	case strings.HasPrefix(unit, "bytes"): // "bytes a step"
		return name, func(v float64) string {
			switch each := strings.Replace(strings.TrimPrefix(unit, "bytes"), " a ", " per ", 1); {
			case v < 0:
				return "-" + BinarySize(-v) + each
			case v > 0:
				return BinarySize(v) + each
			}
			return Unknown
		}
	case strings.HasPrefix(name, "share of"), name == "runs out at" && unit == "":
		return name, Percent
	case strings.HasSuffix(name, "beside the median"):
		return name, Times
	}
	return name, func(v float64) string { return strings.TrimSpace(fmt.Sprintf("%.4g %s", v, unit)) }
}

// coresOfUnits prints a size in the cores of all workers.
func coresOfUnits(units float64) string {
	if units*elastic.UnitCores == 1 {
		return "1 core"
	}
	return fmt.Sprintf("%.3g cores", units*elastic.UnitCores)
}

// ComparedText says by how much a ratio is above or below 1; nothing where it is neither.
func ComparedText(ratio float64, above, below string) string {
	switch off := math.Round(100 * math.Abs(ratio-1)); {
	case off == 0:
		return ""
	case ratio > 1:
		return fmt.Sprintf(above, fmt.Sprintf("%.0f%%", off))
	default:
		return fmt.Sprintf(below, fmt.Sprintf("%.0f%%", off))
	}
}
