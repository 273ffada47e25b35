package slurm

import (
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

var (
	// hostPattern matches one item of a list of nodes. Its brackets may hold commas.
	hostPattern = lazyregexp.New(`(?:[\w.-]|\[[\d,-]+\]){1,255}`)
	numberRange = lazyregexp.New(`^(\d{1,9})(?:-(\d{1,9}))?$`)
)

// expandHosts returns the names in a list such as "n[01-03,07],rack[1-2]g[1-4]": see NodeName in slurm.conf(5).
// It fails for a list that is empty or malformed, or that has more names than a limit.
func expandHosts(list string, limit int) (hosts []string, ok bool) {
	patterns := hostPattern.FindAllString(list, -1)
	if list == "" || strings.Join(patterns, ",") != list {
		return nil, false
	}
	for _, pattern := range patterns {
		if hosts, ok = appendHosts(hosts, pattern, limit); !ok {
			return nil, false
		}
	}
	return hosts, true
}

// appendHosts fills in the brackets of one pattern from the left.
func appendHosts(hosts []string, pattern string, limit int) (_ []string, ok bool) {
	prefix, rest, hasRanges := strings.Cut(pattern, "[")
	if !hasRanges {
		return append(hosts, pattern), len(hosts) < limit
	}
	ranges, suffix, _ := strings.Cut(rest, "]")
	for text := range strings.SplitSeq(ranges, ",") {
		m := numberRange.FindStringSubmatch(text)
		if m == nil {
			return nil, false
		}
		first, digits := positive(m[1]), len(m[1])
		for n := first; n <= max(first, positive(m[2])); n++ {
			if hosts, ok = appendHosts(hosts, fmt.Sprintf("%s%0*d%s", prefix, digits, n, suffix), limit); !ok {
				return nil, false
			}
		}
	}
	return hosts, true
}
