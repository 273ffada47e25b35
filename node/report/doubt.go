package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/runs/doubt"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/terminal"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// DescribeDoubts returns one paragraph for each doubtful job, with the findings, their likely causes and the
// next step. The doubts of a job must be adjacent.
func DescribeDoubts(doubts []*karasuv1.Doubt) (paragraphs []string) {
	for len(doubts) > 0 {
		end := slices.IndexFunc(doubts, func(d *karasuv1.Doubt) bool { return d.GetJob() != doubts[0].GetJob() })
		if end < 0 {
			end = len(doubts)
		}
		paragraphs, doubts = append(paragraphs, describeDoubtfulJob(doubts[:end])), doubts[end:]
	}
	return paragraphs
}

func describeDoubtfulJob(doubts []*karasuv1.Doubt) string {
	const maxFindings = 3
	var findings []string
	for _, d := range doubts[:min(len(doubts), maxFindings)] {
		findings = append(findings, d.GetFinding())
	}
	first := doubts[0]
	if model.IsGuessedReading(first.GetFinding()) {
		return Clean(fmt.Sprintf("The imported runs of %s are private, because %s. Importing the table again shows the reading and how to confirm it.",
			first.GetJob(), strings.Join(findings, "; and ")))
	}
	if len(doubts) == 1 && first.GetFinding() == doubt.OnlyMeasured {
		return Clean(fmt.Sprintf("The runs of %s are private, because %s. To publish them", first.GetJob(), doubt.OnlyMeasured) + howToApprove(first))
	}
	text := fmt.Sprintf("The runs of %s are in doubt, because %s.", first.GetJob(), strings.Join(findings, "; and "))
	if first.GetCauses() != "" {
		text += " Likely causes: " + first.GetCauses() + "."
	}
	if slices.ContainsFunc(doubts, (*karasuv1.Doubt).GetPublished) {
		text += " What was published before stays if enough of its runs are not in doubt, and is otherwise retracted. The rest is held."
	} else {
		text += " They are held from publication."
	}
	return Clean(text + " If they are wrong, replace or delete them. If they are right" + howToApprove(first))
}

// howToApprove ends a sentence with the command that publishes a held job.
func howToApprove(d *karasuv1.Doubt) string {
	if d.GetOperatorJob() != "" {
		return ", " + AskOperatorToApprove(d.GetOperatorJob())
	}
	return ": karasu share approve --job " + terminal.ShellWord(d.GetJob())
}

// AskOperatorToApprove tells a site's user how a held job is published.
func AskOperatorToApprove(operatorJob string) string {
	return "ask the site's operator to run: karasu share approve --job " + terminal.ShellWord(operatorJob)
}

// WhyIgnored describes a value of [karasuv1.Run.Ignored].
func WhyIgnored(verdict string) string { return Clean(history.Verdict(verdict).Reason()) }
