package chart

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Size of a terminal chart of a sweep, in characters.
const (
	sweepWidth  = 72
	sweepHeight = 12
)

// SweepCurve draws one machine type's runtime over the number of nodes, on a logarithmic axis. It
// is empty if the type has fewer than two sizes.
func SweepCurve(s *karasuv1.SweepResponse, machineType string) string {
	var nodes []uint32
	var extent []float64
	curve := map[uint32]*karasuv1.RuntimePrediction{}
	for _, p := range s.GetPredictions() {
		if p.GetMachineType() == machineType {
			curve[p.GetNodes()] = p
			nodes = append(nodes, p.GetNodes())
			extent = append(extent, p.GetRuntimeLowSeconds(), p.GetRuntimeHighSeconds())
		}
	}
	if len(nodes) < 2 {
		return ""
	}
	step := len(fmt.Sprint(slices.Max(nodes))) + 1 // every label fits
	for len(nodes)*step > sweepWidth {
		nodes = everyOther(nodes)
	}
	v, grid := newAxis(extent, sweepHeight), make([][]rune, sweepHeight)
	for row := range grid {
		grid[row] = []rune(strings.Repeat(" ", len(nodes)*step))
	}
	row := func(value float64) int { return sweepHeight - 1 - v.place(value) }
	if d := s.GetAnswer().GetDeadlineSeconds(); d >= v.low && d <= v.high {
		for i := range grid[row(d)] {
			grid[row(d)][i] = '╌'
		}
	}
	for x, n := range nodes {
		p := curve[n]
		for r := row(p.GetRuntimeHighSeconds()); r <= row(p.GetRuntimeLowSeconds()); r++ {
			grid[r][x*step] = '│'
		}
		grid[row(p.GetRuntimeSeconds())][x*step] = '●'
	}
	return fmt.Sprintf("runtime on %s, with 80%% intervals\n%s %s\n\n", report.Clean(machineType), frame(v, grid, nodes, step), report.SizeUnits(s.GetTarget().GetInfrastructure(), machineType))
}

// frame puts axes around a chart.
func frame(v axis, grid [][]rune, nodes []uint32, step int) string {
	middle := math.Sqrt(v.low * v.high)
	labels := map[int]string{0: report.Seconds(v.high), len(grid) - 1 - v.place(middle): report.Seconds(middle), len(grid) - 1: report.Seconds(v.low)}
	width := 0
	for _, l := range labels {
		width = max(width, utf8.RuneCountInString(l))
	}
	var b strings.Builder
	for r, line := range grid {
		fmt.Fprintf(&b, " %s%s ┤%s\n", strings.Repeat(" ", width-utf8.RuneCountInString(labels[r])), labels[r], strings.TrimRight(string(line), " "))
	}
	ticks := strings.Builder{}
	for i, n := range nodes {
		text := fmt.Sprint(n)
		// A label has room up to the next one, or is left out.
		if at := i * step; ticks.Len() <= at {
			ticks.WriteString(strings.Repeat(" ", at-ticks.Len()) + text + " ")
		}
	}
	fmt.Fprintf(&b, " %*s └%s\n", width, "", strings.Repeat("─", len(grid[0])))
	fmt.Fprintf(&b, " %*s  %s", width, "", strings.TrimRight(ticks.String(), " "))
	return b.String()
}

// everyOther keeps the first of each two.
func everyOther(in []uint32) []uint32 {
	var out []uint32
	for i := 0; i < len(in); i += 2 {
		out = append(out, in[i])
	}
	return out
}
