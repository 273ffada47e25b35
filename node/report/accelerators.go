package report

import (
	"fmt"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A home that has not decided on share.accelerators shows this question, and how to answer it.
const (
	AcceleratorsQuestion = "may records state how many GPUs your own machine types have, and name recent cloud GPU types in training records? Without that, peers cannot tell GPU runs from CPU runs"
	AcceleratorsAnswer   = "set accelerators = true or false under [share] in config.toml, and restart the daemon; to see the records first: karasu share preview --accelerators"
)

// publishedAccelerators prints what a record states of a node's accelerators.
func publishedAccelerators(a *karasuv1.Accelerators) string {
	switch {
	case a == nil:
		return "not stated"
	case a.GetPresent() && a.GetCount() == 0:
		return "yes" + publishedGPUModel(a)
	default:
		return Number(a.GetCount()) + publishedGPUModel(a)
	}
}

// publishedGPUModel returns the stated model in parentheses after a space, or "".
func publishedGPUModel(a *karasuv1.Accelerators) string {
	if a.GetModel() == "" {
		return ""
	}
	return fmt.Sprintf(" (%.32s)", Clean(a.GetModel()))
}
