package wrapper

import (
	"fmt"
	"strings"
	"testing"
)

func TestAnEditIsAnyChangeButADateOrAnID(t *testing.T) {
	for command, isEdit := range map[string]bool{
		"./job --solver %d": true, "./run %d": true, "./job --jobs %d": true, "./job --dry-run --steps=%d": true,
		"./job --run-id %d": false, "./job --out=run-%d": false, "./job --day 2026-11-0%d": false,
	} {
		workOf := func(n int) string {
			l := Launcher{Words: strings.Fields(fmt.Sprintf(command, n))}
			return l.Outline().GetWork()
		}
		if got := workOf(1) != workOf(2); got != isEdit {
			t.Errorf("%s is an edit: %t", command, got)
		}
	}
}
