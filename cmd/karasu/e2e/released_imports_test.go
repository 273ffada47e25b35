package e2e

import (
	"fmt"
	"strings"
	"testing"
)

func TestReleasedImportsCanBeRepeated(t *testing.T) { sinceRelease(t, "0.1.0", testRepeatedImports) }

// scheduledTables returns tables whose last column holds outcomes, or only looks as if it did. Release 0.5.0
// read both kinds as outcomes. Each table comes with and without the start times that identify its rows.
func scheduledTables() (tables []string) {
	for _, column := range []string{"outcome", "previous_attempt", "validation"} {
		dated := "infrastructure,framework,algorithm,job,machine_type,nodes,runtime_s," + column + ",start\n"
		undated := strings.Replace(dated, ",start", "", 1)
		for i, state := range []string{"failed", "ok", "ok", "ok"} {
			nodes := 2 << i
			cells := fmt.Sprintf("m5.xlarge,%d,%d,%s", nodes, 90+5000/nodes, state)
			dated += fmt.Sprintf("aws-ec2,spark,sort,dated-%s,%s,2026-12-01T1%d:00:00Z\n", column, cells, i)
			undated += fmt.Sprintf("aws-ec2,spark,sort,undated-%s,%s\n", column, cells)
		}
		tables = append(tables, dated, undated)
	}
	return tables
}

func testRepeatedImports(t *testing.T, _ release, o *organisation) {
	importAll := func() {
		for _, table := range scheduledTables() {
			o.importTable(table)
		}
	}
	o.configure("released", "[share]\npolicy = \"off\"\n")
	o.start()
	importAll()
	want := o.answer("runs list")
	o.stop()

	o.program = binary
	o.start()
	importAll()
	covers(t, "runs", want, o.answer("runs list"), true)
}
