package catalog

import (
	"sync"
	"time"

	"github.com/karasu-project/karasu/model"
)

// The CSV files of this folder are the source of the built-in table. Parsing and checking them would take most of
// a short command's time, so a test compiles them into builtin_rows.go, and fails if that is out of date.
//
//go:generate env KARASU_UPDATE=1 go test -count=1 -run ^TestBuiltinRowsMatchTheirSources$

// builtinRow is a [MachineType] in a form that needs no initialisation when the program starts.
type builtinRow struct {
	cloud, name      string
	vcpus, memoryGiB float64
	gpus             int
	gpuModel         string
	accelerated      bool
	usdPerHour       float64
	// priceDate is YYYY-MM-DD, or empty.
	priceDate            string
	idleWatts, fullWatts float64
	wattsEstimated       bool
}

// Builtin returns the built-in AWS, GCP and Azure machine types, with the on-demand prices of
// each cloud's [DefaultRegion].
func Builtin() *Catalog { return builtin() }

var (
	builtin = sync.OnceValue(func() *Catalog { return tableOf(builtinRows) })
	// baseTable holds the machine types whose names every release treats as public.
	baseTable = sync.OnceValue(func() *Catalog { return tableOf(builtinRows[:baseRows]) })
)

func tableOf(rows []builtinRow) *Catalog {
	c := &Catalog{rows: make(map[key]MachineType, len(rows)), origins: map[key]origin{}, order: make([]key, 0, len(rows))}
	for _, r := range rows {
		date, _ := time.Parse(time.DateOnly, r.priceDate) // an empty date stays zero
		c.add(MachineType{
			Cloud: r.cloud, Name: r.name, GPUs: r.gpus, Source: SourceBuiltin,
			Resources:  model.Resources{VCPUs: r.vcpus, MemoryGiB: r.memoryGiB, Accelerated: r.accelerated, Accelerators: r.gpus, GPUModel: r.gpuModel},
			USDPerHour: r.usdPerHour, PriceDate: date,
			IdleWatts: r.idleWatts, FullWatts: r.fullWatts, WattsEstimated: r.wattsEstimated,
		})
	}
	return c
}
