package checkpoint

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// print says what was decided, where it is not what was said last.
func (f *follower) print(m *karasuv1.FollowCheckpointResponse) error {
	if f.bar != nil {
		_ = f.bar.Clear()
	}
	if f.json {
		line := json.NewEncoder(f.app.Stdout)
		line.SetEscapeHTML(false)
		return line.Encode(cmdutil.Message{Message: m})
	}
	planned := plannedText(m, len(f.committed))
	if planned == f.said || m.GetWaits() == rejectedAgain {
		return nil
	}
	text := followLine(m, planned)
	if f.decisions == 1 {
		text = "Unfinished stages are predicted from " + report.Clean(m.GetBasis().GetSummary()) + ".\n" + text
		for _, n := range slices.Concat(m.GetBasis().GetAssumptions(), m.GetNotes()) {
			text += "Note: " + report.Clean(n) + ".\n"
		}
	}
	f.said = planned
	if m.GetCommit() {
		var w bytes.Buffer
		printVerdict(&w, m.GetWorthwhile(), m.GetVerdict())
		if m.GetWorthwhile() {
			f.worthwhile++
			code, notes := f.code.shortened(m.GetCode())
			printCode(&w, code)
			printCaveats(&w, nil, notes)
		}
		text += w.String()
	}
	_, err := fmt.Fprint(f.app.Screen(), text)
	return err
}

func followLine(m *karasuv1.FollowCheckpointResponse, text string) string {
	return fmt.Sprintf("%-8s %d/%d stages  %s\n", report.Instant(m.GetNowSeconds()), m.GetFinished(), m.GetStages(), text)
}

// plannedText is the decision in a line.
func plannedText(m *karasuv1.FollowCheckpointResponse, committed int) string {
	p := m.GetPlanned()
	if p == nil {
		if verdict := m.GetVerdict(); verdict != "" {
			return "nothing to persist: " + report.Clean(verdict)
		}
		if committed > 0 {
			return "nothing more to persist"
		}
		return "nothing to persist yet"
	}
	var ids []uint32
	bytes := 0.0
	for _, s := range m.GetPersist() {
		ids = append(ids, s.GetId())
		bytes += s.GetBytes()
	}
	what := "nothing"
	if len(ids) > 0 {
		what = stageNumbers(ids) + " (" + report.Amount(bytes) + ")"
	}
	worth := fmt.Sprintf("frees %s, restart %s instead of %s", report.Percent(m.GetWorth().GetFreedShare()), report.Instant(m.GetWorth().GetRestartSeconds()), report.Instant(m.GetWorth().GetRestartWithoutSeconds()))
	switch {
	case m.GetCommit() && !m.GetWorthwhile():
		return "best cut: " + what + "; " + worth
	case m.GetCommit():
		return "PERSIST NOW " + what + "; " + worth
	case m.GetWaits() != "":
		return "could persist " + what + ", but waiting: " + report.Clean(m.GetWaits()) + "; " + worth
	}
	return fmt.Sprintf("plan: persist %s at the end of %s; %s", what, stageNumbers(m.GetMissing()), worth)
}
