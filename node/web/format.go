package web

import (
	"bytes"
	"cmp"
	"html/template"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// formats are the functions of the templates. All return plain text or messages, never markup.
func formats() template.FuncMap {
	return template.FuncMap{
		"doubts": report.DescribeDoubts, "warmStart": report.WarmStart, "comparisonOfJob": report.ComparisonOfJob, "comparisonOfJobs": report.ComparisonOfJobs, "age": studyAge,
		"busyCores": report.BusyCores, "memory": report.Memory,
		"clean": report.Clean, "dash": report.Dash, "input": report.PublishedInput, "metrics": report.Metrics, "listed": report.Listed,
		"number": report.Number, "counted": report.Counted[uint32], "count": report.Counted[int], "figure": report.Figure,
		"seconds": duration, "bytes": report.Size, "percent": report.Percent, "fraction": report.Fraction,
		"prose": prose, "sizeOf": sizeOf, "inDoubt": report.IsInDoubt, "fallsBack": report.FallsBack, "onDoubtedSize": report.IsOnDoubtedSize, "states": report.TuningStates, "proposes": report.ProposesChange, "basis": report.ScalingBasis, "conf": report.ConfFlags,
		"alternative": report.AlternativeHeadline, "backtest": report.BacktestText, "sentences": report.FindingSentences,
		"outcomes": report.PeerOutcomesText, "savings": report.SavingsHeadline, "verdict": report.CheckpointVerdict, "steps": report.CheckpointSteps, "plan": report.ElasticPlan,
		"shell": terminal.ShellWord, "capital": capital, "sentence": sentence, "dollars": dollars, "cost": cost, "costOf": costOf, "saved": saved, "margins": margins, "size": size, "when": when,
		"evidence": printed(report.PrintEvidence), "body": printed(report.PrintRecordBody), "planCost": report.ElasticCost,
		"names": report.FirstNames, "pool": report.PoolText, "gpuNote": report.GPUComparisonNote, "gpuCost": report.GPUCost, "times": report.Times, "judged": report.ContributorVerdict, "short": report.Short, "chance": report.Chance,
		"title": report.Title, "spendingCaveat": report.SpendingCaveat, "reservations": report.Reservations, "spent": report.Spent, "spendRuns": report.SpendRuns,
		"measuredCurve": report.MeasuredCurve, "measuredHeading": report.MeasuredCurvesHeading,
		"state": stateName, "undoCommand": report.UndoCommand,
		"advice": adviceLabel,
		"share":  func(v *float64) string { return report.Optional(v, report.Percent) },
		"topic":  report.TopicTitle,
		"kind":   func(k karasuv1.RecordKind) string { return capital(strings.ReplaceAll(report.RecordKind(k), "_", " ")) },
		"speed": func(ratio float64) string {
			return cmp.Or(report.ComparedText(ratio, "%s faster", "%s slower"), "equal")
		},
		"change": func(ratio float64) string { return report.ComparedText(ratio, "+%s", "−%s") },
		"check": func(s karasuv1.CheckState) string {
			return strings.ToLower(strings.TrimPrefix(s.String(), "CHECK_STATE_"))
		},
		"json": func(m proto.Message) string {
			return protojson.MarshalOptions{Multiline: true, UseProtoNames: true}.Format(m)
		},
	}
}

// printed adapts a printer of the command line.
func printed[T any](write func(*bytes.Buffer, T)) func(T) string {
	return func(v T) string {
		var b bytes.Buffer
		write(&b, v)
		return b.String()
	}
}

func capital(s string) string {
	if s == "" {
		return ""
	}
	first, n := utf8.DecodeRuneInString(s)
	return string(unicode.ToUpper(first)) + s[n:]
}

func sentence(s string) string {
	if s != "" && strings.TrimRight(s, ".?") == s {
		s += "."
	}
	return capital(prose(s))
}

func dollars(usd float64) string {
	if usd < 0 {
		return "−" + report.Dollars(-usd)
	}
	return report.Dollars(usd)
}

func cost(usd *float64) string { return report.Optional(usd, dollars) }

// costOf formats the cost of a run or a forecast in the unit of its answer.
func costOf(figures proto.Message) string {
	if unit, amount := report.CostOf(figures); unit == report.InDollars {
		return cost(amount)
	}
	return report.DescribeCost(figures)
}

// saved formats what tuning has saved in each unit.
func saved(s *karasuv1.RealisedSavings) string {
	amounts := report.SavedAmounts(s)
	if amounts == report.Unknown {
		return amounts
	}
	return strings.ReplaceAll(amounts, "-", "−")
}

// margins formats the uncertainty of [saved]; it is "" if there is none.
func margins(s *karasuv1.RealisedSavings) string {
	var amounts []string
	for _, saving := range report.SavingsByUnit(s) {
		if saving.Margin > 0 {
			amounts = append(amounts, saving.Unit.Amount(saving.Margin))
		}
	}
	return strings.Join(amounts, ", ")
}

// instant reads any of the API's times: RFC 3339, milliseconds or a timestamp. Unknown is zero.
func instant(v any) (t time.Time) {
	switch v := v.(type) {
	case string:
		t, _ = time.Parse(time.RFC3339, v)
	case int64:
		t = time.UnixMilli(v)
	case float64:
		t = time.UnixMilli(int64(v))
	case *timestamppb.Timestamp:
		if v != nil {
			t = v.AsTime()
		}
	}
	return t
}

func when(v any) string {
	if t := instant(v); !t.IsZero() {
		return t.UTC().Format("2006-01-02 15:04")
	}
	return report.Unknown
}

// unix is the position of one of the API's times on a chart.
func unix(v any) float64 { return float64(instant(v).Unix()) }

// studyAge describes the time since a study was published, which is given in Unix seconds.
func studyAge(published int64) string {
	age := report.Age(published, time.Now())
	if age == report.Unknown && published > 0 {
		return "new"
	}
	return age
}
