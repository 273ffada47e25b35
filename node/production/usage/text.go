package usage

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// MemoryOption returns the option that asks for an amount on each node.
func MemoryOption(mib uint32) string {
	if mib%1024 == 0 {
		return fmt.Sprintf("--mem=%dG", mib/1024)
	}
	return fmt.Sprintf("--mem=%dM", mib)
}

// describeMiB uses the units of Slurm's options.
func describeMiB(mib uint32) string {
	if mib < 1024 {
		return fmt.Sprintf("%dM", mib)
	}
	return strings.TrimSuffix(fmt.Sprintf("%.1f", float64(mib)/1024), ".0") + "G"
}

// describeSeconds writes 24h in place of 24h0m0s.
func describeSeconds(seconds uint32) string {
	return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(report.Seconds(float64(max(seconds, 1))))
}

func timeOption(seconds uint32) string { return "--time=" + slurm.Minutes(float64(seconds)) }

// describeUse names the request too, unless that is unknown or the job had more on a smaller size.
func (r resource) describeUse(format func(uint32) string) string {
	if r.highestOfWhole > r.requested || r.requested == 0 {
		return format(r.highestOfWhole)
	}
	return format(r.highestOfWhole) + " of its " + format(r.requested)
}

// describeRisks returns sentences on what the completed runs alone do not show.
func (r resource) describeRisks(name string, advised uint32, format, option func(uint32) string) (sentences []string) {
	switch {
	case r.lacked > r.highestOfWhole:
		sentences = append(sentences, fmt.Sprintf("Another run ran out of %s at %s.", name, format(r.lacked)))
	case r.highest > r.highestOfWhole:
		sentences = append(sentences, fmt.Sprintf("An unfinished run needed at least %s.", format(r.highest)))
	}
	switch {
	case advised == r.allowed && (advised <= r.lacked || r.isRunningOut(advised)):
		sentences = append(sentences, fmt.Sprintf("It may run out of %s, and its partition allows little more.", name))
	case r.isRunningOut(advised) && float64(r.highest) < fullShare*float64(r.granted):
		roomy := uint32(min(growthFactor*float64(r.highest), float64(cmp.Or(r.allowed, unlimited))))
		sentences = append(sentences, fmt.Sprintf("Its use of %s has grown close to its limit, so raise that to %s before a larger input.", name, option(roomy)))
	case r.isRunningOut(advised):
		sentences = append(sentences, fmt.Sprintf("Its use of %s has grown close to its limit, so raise that before a larger input.", name))
	case r.rises(advised):
		sentences = append(sentences, fmt.Sprintf("Its script leaves too little %s to spare.", name))
	}
	return sentences
}

// describe returns "" if there is advice on neither memory nor time.
func (e evidence) describe(advice *karasuv1.RequestAdvice) string {
	var uses, risks, options []string
	replacement := ""
	if mib := advice.GetMemoryMib(); mib > 0 {
		uses = append(uses, e.memory.describeUse(describeMiB))
		risks = append(risks, e.memory.describeRisks("memory", mib, describeMiB, MemoryOption)...)
		if mib != e.memory.requested {
			options, replacement = append(options, MemoryOption(mib)), e.describeReplacement()
		}
	}
	if seconds := advice.GetTimeSeconds(); seconds > 0 {
		uses = append(uses, e.time.describeUse(describeSeconds))
		risks = append(risks, e.time.describeRisks("time", seconds, describeSeconds, timeOption)...)
		if seconds != e.time.requested {
			options = append(options, timeOption(seconds))
		}
	}
	if len(uses) == 0 {
		return ""
	}
	sentences := []string{fmt.Sprintf("In %s, the job used at most %s.", report.Counted(e.wholeRuns, e.noun), strings.Join(uses, ", and "))}
	sentences = append(sentences, risks...)
	if len(options) > 0 {
		sentences = append(sentences, fmt.Sprintf("For inputs no larger than these, try %s.%s", strings.Join(options, " "), replacement))
	}
	return strings.Join(sentences, " ")
}

func (e evidence) describeTimeout(subject string, advisedSeconds uint32) string {
	limit := describeSeconds(e.time.granted)
	if advisedSeconds == 0 {
		return fmt.Sprintf("%s ran out of time at %s, and its partition or account allows no more. It needs a faster size, another partition or checkpoints.", subject, limit)
	}
	return fmt.Sprintf("%s ran out of time at %s. As a guess, try %s.", subject, limit, timeOption(advisedSeconds))
}

func (e evidence) describeKill(subject string, advisedMiB uint32) string {
	granted := e.latest.GetGrantedMib()
	switch {
	case granted == 0 || e.latest.GetUnevenNodes():
		return subject + " ran out of memory. As a guess, double its --mem or --mem-per-cpu."
	case advisedMiB == 0:
		return fmt.Sprintf("%s ran out of memory at %s, and a node of its partition has little more. It needs more nodes or larger ones.", subject, describeMiB(granted))
	}
	return fmt.Sprintf("%s ran out of memory at %s. As a guess, try %s.%s", subject, describeMiB(granted), MemoryOption(advisedMiB), e.describeReplacement())
}

// describeReplacement returns a sentence with a leading space, or "". Slurm rejects a script with two options for memory.
func (e evidence) describeReplacement() string {
	switch {
	case e.latest.GetMemoryPerCpu():
		return " That --mem replaces the script's --mem-per-cpu."
	case e.latest.GetFromDump():
		return " That --mem replaces any --mem-per-cpu."
	case e.latest.GetMemoryPerGpu():
		return " That --mem replaces the script's --mem-per-gpu."
	}
	return ""
}
