package catalog

import (
	"math"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// accelerated are the families of machine types with graphics processors or other
// accelerators, as AWS ("g5.xlarge") and GCP ("a2-highgpu-1g") name them.
var accelerated = lazyregexp.New(`^((dl|f|g|gr|inf|p|trn|vt)[0-9][a-z]*\.|(a[2-9]|g[2-9]|ct[0-9][a-z]*)-)`)

// namedAccelerated says whether a machine type has accelerators by its name, which tells that
// on AWS and GCP only: elsewhere a g1.large may be any machine.
func namedAccelerated(infrastructure, name string) bool {
	cloud := cloudOf(infrastructure)
	return (cloud == "aws" || cloud == "gcp") && accelerated.MatchString(strings.ToLower(name))
}

// alikeWithin is how far apart cores and memory of machine types may be that are alike, as
// a share: 30 GiB are as good as 32.
const alikeWithin = .1

// Alike says that a program runs about as fast on either of two machine types: they have as
// many cores and as much memory, and no accelerators, whose speed the catalog does not know.
func (m MachineType) Alike(o MachineType) bool {
	near := func(a, b float64) bool { return math.Abs(a-b) <= alikeWithin*max(a, b) }
	return near(m.VCPUs, o.VCPUs) && near(m.MemoryGiB, o.MemoryGiB) && !m.Accelerated && !o.Accelerated
}

// Accelerated says whether a machine type, which the catalog need not know, has GPUs or
// other accelerators.
func (c *Catalog) Accelerated(infrastructure, name string) bool {
	m, err := c.Lookup(infrastructure, name)
	return err == nil && m.Accelerated || err != nil && namedAccelerated(infrastructure, name)
}
