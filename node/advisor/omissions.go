package advisor

import (
	"fmt"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model/ensemble"
	"github.com/karasu-project/karasu/node/peers/peerindex"
	"github.com/karasu-project/karasu/node/peers/prediction"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// describeOmission returns a reason's name in the API, and the rest of a sentence about some jobs.
func describeOmission(reason search.Omission, accelerated bool) (name, text string) {
	switch reason {
	case search.OneConfiguration:
		return "one-configuration", "ran on only one size"
	case search.NeverCompleted:
		return "never-completed", "never completed, so the cause of failure is unknown"
	case search.OtherMachines:
		return "other-machines", "ran on machines " + prediction.WithOrWithout(!accelerated)
	case search.DistantInput:
		return "distant-input", "had over a hundred times more or less input than the others"
	case search.OverOwnerLimit:
		return "over-organisation-limit", fmt.Sprintf("exceeded the limit of %d per organisation", search.MaxPooledJobsPerOwner)
	default:
		return "over-limit", "exceeded the size of a representative sample"
	}
}

// omissionsOf describes the jobs with a pool's label that are not part of it.
func omissionsOf(pool *search.Sources, accelerated bool) (out []*karasuv1.Sources_Omission) {
	for reason, jobs := range pool.Omitted {
		name, text := describeOmission(search.Omission(reason), accelerated)
		out = appendOmission(out, jobs, name, text)
	}
	return out
}

// omissionText is "2 kmeans jobs that ran on only one size".
func omissionText(o *karasuv1.Sources_Omission, algorithm string) string {
	return english.Plural(int(o.GetJobs()), algorithm+" job", "") + " that " + o.GetText()
}

// omissionCaveats name the jobs with the same label that an answer does not use.
func omissionCaveats(omitted []*karasuv1.Sources_Omission, algorithm string) []string {
	var parts []string
	for _, o := range omitted {
		parts = append(parts, omissionText(o, algorithm))
	}
	if len(parts) == 0 {
		return nil
	}
	return []string{"not used to compare sizes: " + english.OxfordWordSeries(parts, "and")}
}

// appendOmission lists a reason if there are jobs that it applies to.
func appendOmission(list []*karasuv1.Sources_Omission, jobs int, reason, text string) []*karasuv1.Sources_Omission {
	if jobs == 0 {
		return list
	}
	return append(list, &karasuv1.Sources_Omission{Reason: reason, Jobs: uint32(jobs), Text: text})
}

// unusableOmissions describes the peers' jobs whose records no model can use.
func unusableOmissions(u peerindex.Unusable) []*karasuv1.Sources_Omission {
	list := appendOmission(nil, u.Unreadable, "unreadable", "came in a form that this version cannot read")
	return appendOmission(list, u.Uninformative, "uninformative", "had only stopped or implausible runs")
}

// peerNotes say which peers' jobs were used on an assumption, and which the forecasts for a job with runs omit.
// A first answer lists its own omissions. What only the sizing engine omits is noted only if the answer is the engine's.
func (t *evidence) peerNotes(isByEngine bool) (notes []string) {
	algorithm := t.workload.Algorithm
	// A job that is predicted from its own stages takes too little from peers to be worth a note on each answer.
	if t.job.Runs() > 0 && t.job.Basis() == forecast.FromStages {
		return nil
	}
	if t.peerGaps.UnknownKind > 0 {
		notes = append(notes, fmt.Sprintf("the records of %s do not state whether the machines have GPUs; they are taken to be like yours", english.Plural(t.peerGaps.UnknownKind, algorithm+" job", "")))
	}
	if t.peerGaps.GuessedSpread > 0 {
		notes = append(notes, fmt.Sprintf("the model weights of %s do not state how much the sizes differ, so that is guessed and a memory cliff can be missed; "+
			"their publishers can set model_spreads = true", english.Plural(t.peerGaps.GuessedSpread, algorithm+" job", "")))
	}
	if t.job.Runs() == 0 {
		return notes
	}
	var omitted []*karasuv1.Sources_Omission
	add := func(reason search.Omission, jobs int) {
		name, text := describeOmission(reason, t.job.Machine(t.job.Own()).Accelerated)
		omitted = appendOmission(omitted, jobs, name, text)
	}
	unused := t.job.UnusedRelated()
	add(search.OneConfiguration, t.peerGaps.OneConfiguration)
	add(search.OtherMachines, unused.OtherMachines)
	if isByEngine {
		omitted = appendOmission(omitted, unused.DistantInput, "distant-input", "had over a thousand times more or less input")
		omitted = appendOmission(omitted, unused.OverLimit, "over-limit", "had a less similar input than the many that were used")
		notes = append(notes, weightlessNotes(unused, algorithm)...)
	}
	return append(notes, omissionCaveats(append(omitted, unusableOmissions(t.peerGaps.Unusable)...), algorithm)...)
}

// weightlessNotes say why forecasts give no weight to related jobs that other commands may accept.
func weightlessNotes(unused ensemble.Unused, algorithm string) (notes []string) {
	if n := unused.Contradicted - unused.ContradictedAtInput; n > 0 {
		notes = append(notes, fmt.Sprintf("forecasts give no weight to %s whose runs do not predict this job's; a search and the verdict of karasu topics show "+
			"allow for larger differences, such as another memory cliff", english.Plural(n, algorithm+" job", "")))
	}
	if n := unused.ContradictedAtInput; n > 0 {
		notes = append(notes, fmt.Sprintf("forecasts give no weight to %s whose runs predict this job's at its usual input, but not at this one; "+
			"a memory cliff may lie between, so confirm with a trial run", english.Plural(n, algorithm+" job", "")))
	}
	return notes
}
