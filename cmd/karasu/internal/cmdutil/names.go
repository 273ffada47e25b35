package cmdutil

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/karasu-project/karasu/node/base/terminal"
)

// PrintNames prints completion candidates, giving list a second to find them. Names that
// need quoting are omitted, since a shell would expand them.
func PrintNames(a *App, list func(*App) []string) error {
	ctx, cancel := context.WithTimeout(a.Ctx, time.Second)
	defer cancel()
	quick := *a
	quick.Ctx = ctx
	return a.Print(func(w *bytes.Buffer) {
		seen := map[string]bool{}
		for _, name := range list(&quick) {
			if !seen[name] && terminal.ShellWord(name) == name {
				seen[name] = true
				fmt.Fprintln(w, name)
			}
		}
	})
}
