package guess

import (
	"errors"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// RivalTimes returns the columns among which the user must choose, or nil if [Time] gives the same curve as used.
func RivalTimes(used Column, columns []Column) []string {
	name, err := Time(columns)
	if err != nil {
		return rivalsOf(used, err)
	}
	at := slices.IndexFunc(columns, func(c Column) bool { return c.Name == name })
	best := timer{fit: heading.TimerOf(name), values: columns[at].Times()}
	times := used.Times()
	// A rate that contradicts the times is a sign of unequal work, which has its own check.
	if times == nil || best.isRate() || best.isEquivalent(timer{values: times}) {
		return nil
	}
	return []string{name, used.Name}
}

var (
	totalName = lazyregexp.New(`\b(total|turnaround)\b`)
	waitName  = lazyregexp.New(`^(time )?(in )?(queue|queued|wait|waiting|pending)\b`)
)

// IncludedWait returns the name of a column of waits that a total time may include, or "". No wait exceeds such a total.
func IncludedWait(used Column, columns []Column) string {
	totals := used.Times()
	if totals == nil || !totalName.MatchString(heading.Spaced(used.Name)) {
		return ""
	}
	fitsWithin := func(wait, total float64) bool { return !(wait > total) }
	for _, c := range columns {
		if waitName.MatchString(heading.Spaced(c.Name)) && slices.EqualFunc(c.Times(), totals, fitsWithin) {
			return c.Name
		}
	}
	return ""
}

// RivalSizes returns the columns among which [SizeOf] cannot decide, together with used, or else nil.
func RivalSizes(used Column, columns []Column) []string {
	_, err := SizeOf(columns, nil)
	return rivalsOf(used, err)
}

// FewerMachines returns the size that [SizeOf] chooses, if it counts machines and some run has fewer of them than
// used says. Otherwise it returns "". A larger count proves nothing, since it may include a driver.
func FewerMachines(used Column, columns []Column) string {
	size, err := SizeOf(columns, nil)
	if err != nil {
		return ""
	}
	isPlainColumn := !size.qualified && len(size.Columns) == 1
	if size.Unit != heading.Nodes || !isPlainColumn {
		return ""
	}
	for row, count := range used.counts() {
		if machines := size.values[row]; machines > 0 && machines < count {
			return size.Columns[0]
		}
	}
	return ""
}

func rivalsOf(used Column, err error) []string {
	undecided, is := errors.AsType[*UndecidedError](err)
	if !is || len(undecided.Candidates) < 2 {
		return nil
	}
	if slices.Contains(undecided.Candidates, used.Name) {
		return undecided.Candidates
	}
	return append(undecided.Candidates, used.Name)
}

// MayBeTotal reports whether threads are a fixed multiple of the ranks, and their name leaves open what they count.
func MayBeTotal(threads, ranks Column) bool {
	isStated := heading.IsTotalOfThreads(threads.Name) || strings.Contains(heading.Spaced(threads.Name), " per ")
	ofThreads, ofRanks := threads.counts(), ranks.counts()
	if isStated || !ofThreads.varies() || !ofRanks.varies() {
		return false
	}
	perRank := ofThreads.combine(ofRanks, quotient).levels()
	return len(perRank) == 1 && perRank[0] >= 1
}
