package report

import (
	"bytes"
	"slices"
	"strconv"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// printMeasuredFirst prints a ranking in which the measured sizes precede the forecasts. Each keeps its rank.
func printMeasuredFirst(w *bytes.Buffer, settings *karasuv1.SearchSettings, r *karasuv1.RecommendResponse, measured []*karasuv1.Prediction) {
	r = proto.CloneOf(r)
	for _, p := range measured {
		r.Tried = append(r.Tried, p.GetConfiguration())
	}
	var rows, forecasts []*karasuv1.Prediction
	for _, p := range slices.Concat(r.GetPredictions(), measured) {
		switch {
		case isTrial(r, p):
			forecasts = append(forecasts, p)
		case rankAmong(rows, p) == "":
			rows = append(rows, p)
		}
	}
	printRankedBy(w, settings, r, r.GetPredictions(), append(rows, forecasts...), SizeInUse(r))
}

// notesOnCPU explains why the row for a CPU leads a ranking by GPU hours. Its lack of them does not put it first.
func notesOnCPU(r *karasuv1.RecommendResponse) []string {
	first := r.GetPredictions()[0]
	name := first.GetConfiguration().GetMachineType()
	isDeviceOfTable := catalog.IsStandInForGPU(model.Unlabelled, name)
	hasGPUHours := func(p *karasuv1.Prediction) bool { return p.GpuHours != nil }
	if !isDeviceOfTable || hasGPUHours(first) || !slices.ContainsFunc(r.GetPredictions(), hasGPUHours) {
		return nil
	}
	return []string{name + " is the table's row for a CPU, and an hour on it is taken to cost as much as an hour on one GPU"}
}

// rankAmong returns the place of a prediction's size in a ranking, or "" if it has none.
func rankAmong(ranking []*karasuv1.Prediction, p *karasuv1.Prediction) string {
	at := slices.IndexFunc(ranking, func(q *karasuv1.Prediction) bool { return proto.Equal(q.GetConfiguration(), p.GetConfiguration()) })
	if at < 0 {
		return ""
	}
	return strconv.Itoa(at + 1)
}
