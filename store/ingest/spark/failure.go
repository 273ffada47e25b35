package spark

import (
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// exceptionName matches JVM classes, and Python's at the start of a line.
var exceptionName = lazyregexp.New(`(?m)(?:\b(?:[a-z]\w{0,30}\.){1,12}|^)[A-Z][\w$]{0,80}(?:Exception|Error)\b`)

const cancellation = "a cancellation"

// failureCause reduces the reason for a failed job or stage to a phrase or an exception class.
func failureCause(reason string) string {
	reason = clip(reason, 64<<10)
	text := strings.ToLower(reason)
	switch {
	case containsAny(text, "no space left on device", "disk quota exceeded", "ephemeral-storage"):
		return "a full disk"
	case strings.Contains(text, "barrier execution mode does not"):
		return "a barrier stage without its task slots"
	case containsAny(text, "fetchfailed", "fetch failure"):
		return "a failed shuffle fetch"
	case containsAny(text, "build and broadcast", "cannot broadcast the table"):
		return "a broadcast that is too large"
	case containsAny(text, "memory to build hash relation", "not enough memory to build hash map"):
		return "a hash join that does not fit into memory"
	case strings.Contains(text, "maxresultsize"):
		return "a result that is too large"
	case strings.Contains(text, "outofmemoryerror: metaspace"):
		return "a full metaspace"
	case strings.Contains(text, "array size exceeds vm limit"):
		return "an array beyond the JVM's limit"
	case classifyOOM(reason) != noOOM:
		return "a lack of memory"
	case strings.Contains(text, "executorlostfailure"):
		return "a lost executor"
	}
	cause := ""
	for _, name := range exceptionName.FindAllString(reason, 8) { // Spark's wrappers come first
		if cause = name; !strings.HasSuffix(name, ".SparkException") && !strings.HasSuffix(name, ".PythonException") {
			break
		}
	}
	if cause == "" && containsAny(text, "cancelled", "sparkcontext was shut down") {
		return cancellation
	}
	return cause
}
