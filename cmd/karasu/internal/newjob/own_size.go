package newjob

import (
	"slices"

	"github.com/karasu-project/karasu/node/wrapper"
)

// withOwnSize adds the size of a Slurm script to the default sizes of its study, which are nil for those of its machine type.
func withOwnSize(sizes []uint32, launcher *wrapper.Launcher) []uint32 {
	own, site := launcher.Own, launcher.Site()
	if own.Validate() != nil || site.Catalog == nil || launcher.Refusal(own) != "" {
		return sizes
	}
	all := slices.Clone(sizes)
	if len(all) == 0 {
		for _, n := range site.Catalog.ScaleOutsOf(site.Infrastructure, []string{own.MachineType}) {
			all = append(all, uint32(n))
		}
	}
	at, isListed := slices.BinarySearch(all, uint32(own.ScaleOut))
	if isListed {
		return sizes
	}
	return slices.Insert(all, at, uint32(own.ScaleOut))
}
