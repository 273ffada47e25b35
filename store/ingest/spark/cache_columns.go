package spark

import (
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

var (
	// planIndent is what precedes an operator in the text of a plan, such as "+- *(2) ".
	planIndent = lazyregexp.New(`^[\s+:*()\d-]*`)
	// keepsColumns matches operators whose output is that of their child.
	keepsColumns = lazyregexp.New(`^(AdaptiveSparkPlan|Filter|Sort|Exchange|Coalesce|ColumnarToRow)\b`)
	// outputList captures the output of the operators that print it.
	outputList = lazyregexp.New(`^Project \[(.*)\]$|Aggregate\(.*output=\[(.*)\]\)$|^FileScan [^\[]*\[([^\]]*)\]`)
)

// frameColumns returns the columns of a cached DataFrame, such as "user, clicks", or "" if they are unknown.
// Spark names the frame's RDD by the start of its physical plan.
func frameColumns(rddName string) string {
	for line := range strings.SplitSeq(clip(rddName, maxNodeText), "\n") {
		line = planIndent.ReplaceAllString(line, "")
		if keepsColumns.MatchString(line) {
			continue
		}
		m := outputList.FindStringSubmatch(line)
		if m == nil {
			return ""
		}
		return cleanName(strings.Join(outputNames(m[1]+m[2]+m[3]), ", "))
	}
	return ""
}

// outputNames returns the names in a list such as "user#1L, round(cents#2, 1) AS price#3".
func outputNames(list string) (names []string) {
	const alias = " AS "
	start, depth := 0, 0
	for i, c := range list + "," {
		switch {
		case c == '(':
			depth++
		case c == ')':
			depth--
		case c == ',' && depth == 0:
			name := list[start:i]
			if at := strings.LastIndex(name, alias); at >= 0 {
				name = name[at+len(alias):]
			}
			names = append(names, strings.TrimSpace(expressionID.ReplaceAllString(name, "")))
			start = i + 1
		}
	}
	return names
}
