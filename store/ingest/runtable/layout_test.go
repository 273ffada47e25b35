package runtable_test

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/karasu-project/karasu/store/ingest/runtable"
)

func TestAJSONDocumentIsReadTheSameHoweverItsLinesAreBroken(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		runs := rapid.IntRange(1, 4).Draw(t, "runs")
		var objects []string
		for i := range runs {
			objects = append(objects, fmt.Sprintf(`{ "nodes" : %d , "runtime_s" : %d }`, i+1, 900-100*i))
		}
		// The note makes the first line longer than what is read ahead to detect the format.
		note := strings.Repeat("x", rapid.SampledFrom([]int{1, 70_000}).Draw(t, "note"))
		frame := rapid.SampledFrom([]string{`[ %s ]`, `{ "runs" : [ %s ] }`, `{ "note" : "` + note + `" , "runs" : [ %s ] }`}).Draw(t, "frame")
		var text strings.Builder
		for token := range strings.FieldsSeq(fmt.Sprintf(frame, strings.Join(objects, " , "))) {
			text.WriteString(rapid.SampledFrom([]string{"", "", " ", "\n", "\r\n", "\n\n\t"}).Draw(t, "space") + token)
		}
		var nodes []int
		for r, err := range runtable.New(strings.NewReader(text.String()), withDefaults(runtable.Options{})).Runs(t.Context()) {
			if err != nil {
				t.Fatal(err)
			}
			nodes = append(nodes, r.Configuration.ScaleOut)
		}
		if !slices.Equal(nodes, []int{1, 2, 3, 4}[:runs]) {
			t.Fatalf("read runs on %v nodes", nodes)
		}
	})
}

func TestEmptyCellsInAWorkbooksLastColumnNeedNoMemory(t *testing.T) {
	const rows, maxBytes = 500, 20 << 20 // a full row has 256 KiB
	sheet := `<row><c><v>2</v></c><c><v>20</v></c></row>` + strings.Repeat(`<row><c r="XFD9" s="1"/></row>`, rows)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	runs, messages := outline(t, workbook(t, sheet))
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; len(runs) != 1 || allocated > maxBytes {
		t.Errorf("reading %q allocated %d MiB: %q", runs, allocated>>20, messages)
	}
}
