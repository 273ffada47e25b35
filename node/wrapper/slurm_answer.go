package wrapper

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Handover is the daemon's answer for a job, with what only its script can explain.
type Handover struct {
	Size *karasuv1.Configuration
	// Objection is why the job keeps its own size, or "".
	Objection string
	// IsBaseline is true if that size is the baseline of karasu run, and not the one in the job's script.
	IsBaseline bool
	// Notes say how the job's time limit and memory affect the answer.
	Notes []string

	kind rationale.Objection
}

func (h Handover) is(o rationale.Objection) bool {
	return h.kind == o
}

// WasLost reports whether the objection is a production run that was lost on the answer.
func (h Handover) WasLost() bool { return h.is(rationale.Lost) }

// IsUncompared reports whether the objection is a baseline that the search has not measured.
func (h Handover) IsUncompared() bool { return h.is(rationale.Uncompared) }

// IsInDoubt reports whether the objection is a doubt about the job's runs. The size is then nil if the job has none of its own.
func (h Handover) IsInDoubt() bool { return h.is(rationale.Doubtful) }

// IsResized reports whether the objection is an edit of the size in the job's script.
func (h Handover) IsResized() bool { return h.is(rationale.Resized) }

// HasDeparted reports whether the objection is an edit of the partition or the threads in the job's script.
func (h Handover) HasDeparted() bool { return h.is(rationale.Departed) }

// DepartedHint ends a warning of such an edit.
const DepartedHint = "; to measure the script as it is now, repeat karasu search run, with --restart after a change of partition"

// Explain describes an answer, which may be nil, to a request that had [Searched.Script]. It changes no size.
func (s Searched) Explain(a *karasuv1.Answer) Handover {
	kind := rationale.Objection(a.GetObjection())
	h := Handover{Size: report.SizeForScripts(a), Objection: kind.Clause(), IsBaseline: !a.GetIsInScript(), kind: kind, Notes: a.GetNotes()}
	if h.Size == nil || kind != rationale.None || a.GetIsInScript() {
		return h
	}
	ranked := h.Size
	if a.GetReason() == karasuv1.AnswerReason_ANSWER_REASON_SCRIPT_LIMITS {
		ranked = cmp.Or(a.GetSuggested(), ranked)
	}
	limits := s.resourcesOn(h.Size.GetMachineType()).describe(int(ranked.GetScaleOut()), int(h.Size.GetScaleOut()))
	h.Notes = slices.Concat(limits, h.Notes, s.caveatsOfShrinking(h.Size))
	return h
}

// caveatsOfShrinking says what is unknown about the job's script, if a size is below the one in it.
func (s Searched) caveatsOfShrinking(size *karasuv1.Configuration) (notes []string) {
	own, _ := s.OwnSize()
	isComparable := s.sizing != nil && !s.sizing.HasPlaceholder && (size.GetMachineType() == own.MachineType || s.sizing.comparesGPUs())
	if !isComparable || int(size.GetScaleOut()) >= own.ScaleOut {
		return nil
	}
	if s.sizing.lacksTiming() { // only the script could show its limit, and whether it is a chain
		notes = append(notes, untimedWarning)
	}
	if s.lacksScript {
		notes = append(notes, "warning: the job's script was not found, so the options are for the script as its search last saw it; after an edit, repeat karasu search run")
	}
	return notes
}
