package report

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/model/runtime/bellamy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// runtimeReveals says in words what a runtime model tells its readers.
const runtimeReveals = `  Reveals approximate runtimes of this algorithm in seconds, by machine size, scale-out,
  input size and arguments. Includes argument names, and the exact value of a numeric argument
  that never varies. Contains no job, data set or machine type names, and no string values.
`

// bellamyReveals describes what a Bellamy network reveals to its readers.
const bellamyReveals = `  Reveals approximate runtimes of this algorithm in seconds. By probing the network, a peer can
  find the public machine types, input sizes and numeric arguments that it was trained on, to two
  significant digits. Contains no job or data set names, no private machine type names and no
  string arguments.
`

// printRuntime prints a general runtime model and what it tells.
func printRuntime(w *bytes.Buffer, m *karasuv1.RuntimeModel, e *karasuv1.RuntimeExtent) {
	contents, reveals := Counted(int(e.GetPoints()), "synthetic point"), runtimeReveals
	if bellamy.IsFamily(m.GetFamily()) {
		contents, reveals = "a neural network", bellamyReveals
	}
	fmt.Fprintf(w, "  %s of about %s and %s: %s, %s\n", Clean(m.GetFamily()), Counted(1<<m.GetContextsLog2(), "context"), Counted(1<<m.GetRunsLog2(), "run"),
		contents, Counted(len(m.GetValues()), "value"))
	fmt.Fprintf(w, "  inputs of %s to %s, scale-outs of %.4g to %.4g, runtimes of %s to %s\n",
		Size(e.GetLeastInputBytes()), Size(e.GetLargestInputBytes()), e.GetLeastScaleOut(), e.GetLargestScaleOut(),
		Seconds(e.GetLeastRuntimeSeconds()), Seconds(e.GetLargestRuntimeSeconds()))
	var arguments []string
	for i, a := range m.GetArguments() {
		text := Clean(a.GetName())
		switch extent := e.GetArguments(); {
		case a.GetText():
			text += " (string)"
		case i < len(extent):
			text += fmt.Sprintf(" from %.3g to %.3g", extent[i].GetLeast(), extent[i].GetLargest())
		}
		if a.GetOptional() {
			text += ", optional"
		}
		arguments = append(arguments, text)
	}
	fmt.Fprintf(w, "  arguments %s\n\n%s  All values: --json.\n", Dash(strings.Join(arguments, "; ")), reveals)
}
