package search

import (
	"bytes"
	"encoding/csv"
	"errors"
	"math"
	"os"
	"strconv"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// csvFlag saves the measurements of a study.
type csvFlag struct {
	CSV string `name:"csv" help:"Save the measured sizes of a study with --efficiency to this file, with their cores and core hours." placeholder:"FILE" type:"path"`
}

// writeCSV does nothing without the flag. A cell is empty if its figure is unknown.
func (f csvFlag) writeCSV(s *karasuv1.Scaling) error {
	if f.CSV == "" {
		return nil
	}
	if f.CSV == "-" {
		return cmdutil.Usagef("--csv needs the name of a file, because the answer takes the standard output")
	}
	points := report.MeasuredPoints(s)
	if len(points) == 0 {
		return cmdutil.Usagef("--csv saves the table of a study, so it needs completed runs and the goal --efficiency")
	}
	cell := func(value float64) string {
		if value == 0 {
			return ""
		}
		return strconv.FormatFloat(value, 'f', -1, 64)
	}
	rounded := func(value float64) string {
		short, _ := strconv.ParseFloat(strconv.FormatFloat(value, 'g', 6, 64), 64) // it was just formatted
		return cell(short)
	}
	rows := [][]string{{"size", "cores", "runs", "runtime_s", "core_hours", "gpu_hours", "speed_up", "efficiency", "busy_cores", "peak_bytes"}}
	for _, p := range points {
		size := report.Configuration(&karasuv1.Configuration{MachineType: s.GetMachineType(), ScaleOut: p.GetNodes()})
		cores := math.Round(p.GetCoreHours() * 3600 / max(p.GetRuntimeSeconds(), math.SmallestNonzeroFloat64))
		rows = append(rows, []string{
			size, cell(cores), cell(float64(p.GetRuns())), rounded(p.GetRuntimeSeconds()), rounded(p.GetCoreHours()), rounded(p.GetGpuHours()),
			rounded(p.GetSpeedUp()), rounded(p.GetEfficiency()), rounded(p.GetBusyCores()), cell(p.GetPeakBytes()),
		})
	}
	var text bytes.Buffer
	return errors.Join(csv.NewWriter(&text).WriteAll(rows), os.WriteFile(f.CSV, text.Bytes(), 0o600))
}
