package handover

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// maxDigest bounds the digest of a script.
const maxDigest = 64

// CheckScript validates what a client has read in a script, which may be nil.
func CheckScript(s *karasuv1.PresentScript) error {
	for _, size := range []*karasuv1.Configuration{s.GetSize(), s.GetDepartedSize()} {
		if _, err := wire.ToConfiguration(size); size != nil && err != nil {
			return err
		}
	}
	for from, to := range s.GetReplacements() {
		if min(from, to) < 1 || max(from, to) > model.MaxScaleOut {
			return &model.FieldError{Field: "script", Problem: fmt.Sprintf("must have sizes from 1 to %d", model.MaxScaleOut)}
		}
	}
	if len(s.GetEditedDigest()) > maxDigest {
		return &model.FieldError{Field: "script", Problem: fmt.Sprintf("must have a digest of at most %d bytes", maxDigest)}
	}
	return nil
}

// Replacements returns the sizes that a request does not suit, each with what production gets in its place. Sizes
// beyond both the script's own and the measured ones are only faster, so they all suit it.
func (r Request) Replacements() map[uint32]uint32 {
	largest := r.OwnSize
	for _, p := range r.Curve {
		largest = max(largest, p.Size)
	}
	out := map[uint32]uint32{}
	for size := 1; size <= largest; size++ {
		if other := max(r.Size(size), 1); other != size {
			out[uint32(size)] = uint32(other)
		}
	}
	return out
}

// presentScript applies a job's script to the size of an answer. The script and that size may be nil.
type presentScript struct{ *karasuv1.PresentScript }

// sizeBeside returns the size in the script, or nil if that cannot stand in for an answer on another machine type.
func (s presentScript) sizeBeside(answer *karasuv1.Configuration) *karasuv1.Configuration {
	if isOtherType := answer != nil && answer.GetMachineType() != s.GetSize().GetMachineType(); isOtherType && !s.GetComparesMachineTypes() {
		return nil
	}
	return s.GetSize()
}

// departureFrom returns the size in the script, if that no longer asks for the machine type or the ranks of an answer.
func (s presentScript) departureFrom(answer *karasuv1.Configuration) *karasuv1.Configuration {
	if isOfPresentScript := answer.GetMachineType() == s.GetDepartedSize().GetMachineType() && !s.GetHasOtherRanks(); isOfPresentScript {
		return nil
	}
	return s.GetDepartedSize()
}

func (s presentScript) hasLimitsOn(answer *karasuv1.Configuration) bool {
	return answer != nil && strings.EqualFold(s.GetMachineType(), answer.GetMachineType())
}

// isResized is as [IsResized]. That is unknown unless the script has been read.
func (s presentScript) isResized(answer *karasuv1.Configuration) (isResized, isKnown bool) {
	isKnown = s.hasLimitsOn(answer) && s.IsResized != nil
	return isKnown && s.GetIsResized(), isKnown
}

// isEditedSince reports whether the script's commands have changed since its search, and karasu run has not run them.
func (s presentScript) isEditedSince(runs Production) bool {
	ranIt := func(run *karasuv1.TunedRun) bool { return run.GetScriptDigest() == s.GetEditedDigest() }
	return s.GetEditedDigest() != "" && !slices.ContainsFunc(runs, ranIt)
}

// suit is as [Request.Size].
func (s presentScript) suit(answer *karasuv1.Configuration) *karasuv1.Configuration {
	if !s.hasLimitsOn(answer) {
		return answer
	}
	size := cmp.Or(s.GetReplacements()[answer.GetScaleOut()], answer.GetScaleOut())
	if s.GetIsSingleProcess() {
		size = 1
	}
	return &karasuv1.Configuration{MachineType: answer.GetMachineType(), ScaleOut: size}
}
