package report

import (
	"bytes"
	"slices"
	"strconv"

	"google.golang.org/protobuf/proto"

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

// rankAmong returns the place of a prediction's size in a ranking, or "" if it has none.
func rankAmong(ranking []*karasuv1.Prediction, p *karasuv1.Prediction) string {
	at := slices.IndexFunc(ranking, func(q *karasuv1.Prediction) bool { return proto.Equal(q.GetConfiguration(), p.GetConfiguration()) })
	if at < 0 {
		return ""
	}
	return strconv.Itoa(at + 1)
}
