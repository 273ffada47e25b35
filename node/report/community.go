package report

import (
	"time"

	"github.com/karasu-project/karasu/node/base/terminal"
)

// UnjoinedNotice tells a home why it has lost the peers that it had through a neighbour.
const UnjoinedNotice = "this home no longer exchanges with a network that it reached without having joined it"

// JoinAdvice names the command that joins such a network, given its name or address.
func JoinAdvice(target string) string {
	return "to join it, run: karasu join " + terminal.ShellWord(Clean(target))
}

// Unreached returns a clause on the networks that a home used to reach.
func Unreached(networks []string) string {
	return "this home no longer reaches " + Listed(networks) + "; a record that you did not retract there stays until it expires, unless you join that network to retract it"
}

// LastingNotice states what share.lasting means.
const LastingNotice = "Published records last five years, even if your daemon never runs again, unless you retract them."

// Age describes the time since a study was published, which is given in Unix seconds. Records are dated to
// the day, so an age below two days is [Unknown].
func Age(published int64, now time.Time) string {
	const daysPerYear = 365
	switch days := int(now.Sub(time.Unix(published, 0)).Hours() / 24); {
	case published == 0 || days < 2:
		return Unknown
	case days < 60:
		return Counted(days, "day")
	case days < 2*daysPerYear:
		return Counted(days/30, "month")
	default:
		return Counted(days/daysPerYear, "year")
	}
}
