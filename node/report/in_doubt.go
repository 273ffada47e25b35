package report

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// IsInDoubt reports whether an analysis withholds its advice because of a doubt.
func IsInDoubt(j *karasuv1.JobAnalysis) bool {
	return FindingKind(j.GetAdvice().GetReason().GetKind()) == FindingInDoubt
}

// InDoubtHeadline says which size a job in doubt gets, and what its runs suggest. Either may be nil.
func InDoubtHeadline(kept *karasuv1.ProductionSize, suggested *karasuv1.Configuration) string {
	size, origin, because := ProductionConfiguration(kept), rationale.Origin(kept.GetOrigin()), rationale.Doubtful.Clause()
	var text string
	switch {
	case size == nil:
		text = fmt.Sprintf("No size is recommended, because %s.", because)
	case origin.IsInterim():
		text = fmt.Sprintf("Use %s for now, although %s. That is %s.", Configuration(size), because, origin)
	default:
		text = fmt.Sprintf("Keep %s, because %s.", Configuration(size), because)
	}
	if suggested != nil && !proto.Equal(suggested, size) {
		text += " They suggest " + Configuration(suggested) + "."
	}
	return Clean(text)
}

// DescribeDoubtsOfLogs is for the doubts about one job that is not stored, and whose runs therefore cannot be confirmed yet.
func DescribeDoubtsOfLogs(doubts []*karasuv1.Doubt) string {
	return Clean(stateDoubts(doubts) + " If they are right, store them with karasu import spark, and confirm them with karasu jobs confirm.")
}

// IsOnDoubtedSize reports whether an analysis describes a size that was only measured, and that production does not get.
func IsOnDoubtedSize(j *karasuv1.JobAnalysis) bool {
	kept := j.GetProduction()
	return IsInDoubt(j) && (kept.GetMachineType() != j.GetMachineType() || kept.GetScaleOut() != j.GetScaleOut())
}

// Suggesting returns an answer with the ranking that its runs suggest, even if that is set aside. It is for display only.
func Suggesting(r *karasuv1.RecommendResponse) *karasuv1.RecommendResponse {
	if len(r.GetSuggested()) == 0 {
		return r
	}
	shown := proto.CloneOf(r)
	shown.Predictions = shown.GetSuggested()
	return shown
}

// printInDoubt prints the size that a job keeps, and then its measurements.
func printInDoubt(w *bytes.Buffer, settings *karasuv1.SearchSettings, r *karasuv1.RecommendResponse, measured []*karasuv1.Prediction) {
	fmt.Fprintln(w, InDoubtHeadline(r.GetProduction(), r.GetAnswer().GetSuggested()))
	printRemarks(w, slices.Concat(r.GetCaveats(), r.GetNotes()))
	fmt.Fprintln(w)
	switch shown := Suggesting(r); {
	case r.GetScaling() != nil:
		PrintScaling(w, r.GetScaling(), r.GetScaling().GetPoints())
	case len(measured) > 0 && r.GetLevelKnown():
		shown.Latest, shown.Current = nil, nil // the table would compare with them
		printMeasuredFirst(w, settings, shown, measured)
	case len(shown.GetPredictions()) > 0:
		printRanked(w, settings, shown, shown.GetPredictions(), nil)
	}
	fmt.Fprintf(w, "\nBased on %s.\n", Clean(strings.TrimSuffix(r.GetBasis(), ".")))
}
