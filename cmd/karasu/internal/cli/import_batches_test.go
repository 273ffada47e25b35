//go:build unix

package cli

import (
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// However a table is divided into batches, no row corrects another, and another reading stores no row twice.
func TestTheBatchesOfATableActAsOne(t *testing.T) {
	const rows = 2300
	app, home := startNode(t)
	random, first := rand.New(rand.NewPCG(1, 155)), time.Date(2025, 4, 1, 0, 1, 0, 0, time.UTC)
	for job, c := range map[string]struct {
		row          func(i int) (seconds int, start string)
		otherReading string
	}{
		"recurring": {func(i int) (int, string) {
			return 60 + random.IntN(4), first.Add(time.Duration(5*i) * time.Hour).Format(time.DateTime)
		}, "--timezone Europe/Berlin"},
		"array":   {func(i int) (int, string) { return 1000 + i, first.Format(time.DateTime) }, "--dataset large"},
		"undated": {func(i int) (int, string) { return 1000 + i, "" }, "--dataset large"},
	} {
		var table strings.Builder
		table.WriteString("nodes,runtime_s,start\n")
		for _, i := range random.Perm(rows) {
			seconds, start := c.row(i)
			fmt.Fprintf(&table, "4,%d,%s\n", seconds, start)
		}
		for _, flags := range []string{"", "", "--replace", c.otherReading, c.otherReading + " --replace", c.otherReading} {
			args := strings.Fields("import csv - --infrastructure aws-ec2 --framework mpi --algorithm md --machine-type m5.xlarge --job " + job + " " + flags)
			code := run(t.Context(), args, strings.NewReader(table.String()), io.Discard, io.Discard, homeVariable(home))
			stored, err := app.Runs().List(t.Context(), &karasuv1.ListRunsRequest{Job: job})
			if err != nil || code != cmdutil.ExitOK {
				t.Fatalf("%s %s: exit code %d, %v", job, flags, code, err)
			}
			replaced := 0
			for _, r := range stored.GetRuns() {
				if r.GetIgnored() == "replaced" {
					replaced++
				}
			}
			if stored.GetTotal() != rows || replaced > 0 {
				t.Fatalf("%s %s: %d rows are stored as %d runs, of which %d are replaced", job, flags, rows, stored.GetTotal(), replaced)
			}
		}
	}
}
