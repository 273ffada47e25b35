package catalog

import (
	"bytes"
	"fmt"
	"os"
	"reflect"
	"testing"
	"time"
)

func TestBuiltinRowsMatchTheirSources(t *testing.T) {
	base := withSources(t, tableOf(nil), "machines.csv")
	want := withSources(t, base, "prices.csv", "aws.csv", "hpc.csv", "gpus.csv", "gpu_machines.csv")
	want.estimateMissingWatts()
	if os.Getenv("KARASU_UPDATE") != "" {
		if err := os.WriteFile("builtin_rows.go", generateRows(want, len(base.order)), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if !reflect.DeepEqual(Builtin(), want) || !reflect.DeepEqual(baseTable().order, base.order) {
		t.Error("builtin_rows.go differs from the CSV files: run go generate ./optimizer/catalog")
	}
}

// withSources applies CSV files to a table, each over the earlier ones.
func withSources(t *testing.T, c *Catalog, names ...string) *Catalog {
	t.Helper()
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		rows, err := parseCSV(name, bytes.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		if c, err = c.with(SourceBuiltin, rows); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

func generateRows(c *Catalog, base int) []byte {
	source := []byte("// Code generated from the CSV files by go generate. DO NOT EDIT.\n\npackage catalog\n\n")
	source = fmt.Appendf(source, "// baseRows counts the first rows, which are those of machines.csv.\nconst baseRows = %d\n\n", base)
	source = append(source, "var builtinRows = []builtinRow{\n"...)
	for _, k := range c.order {
		m, date := c.rows[k], ""
		if !m.PriceDate.IsZero() {
			date = m.PriceDate.Format(time.DateOnly)
		}
		source = fmt.Appendf(source, "\t{%q, %q, %g, %g, %d, %q, %t, %g, %q, %g, %g, %t},\n",
			m.Cloud, m.Name, m.VCPUs, m.MemoryGiB, m.GPUs, m.GPUModel, m.Accelerated, m.USDPerHour, date, m.IdleWatts, m.FullWatts, m.WattsEstimated)
	}
	return append(source, "}\n"...)
}
