package machine

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/prometheus/procfs"
)

// quota returns the cores' worth of CPU time that the process's cgroups allow. It is infinite if they state no limit.
func quota() float64 {
	self, err := procfs.Self()
	if err != nil {
		return math.Inf(1)
	}
	groups, _ := self.Cgroups() // without either list, no limit is known
	mounts, _ := self.MountInfo()
	return quotaOf(groups, mounts)
}

// quotaOf returns the lowest limit of a process's groups and of their ancestors, in either version of cgroups.
func quotaOf(groups []procfs.Cgroup, mounts []*procfs.MountInfo) float64 {
	lowest := math.Inf(1)
	for _, mount := range mounts {
		_, hasCPU := mount.SuperOptions["cpu"]
		for _, group := range groups {
			isUnified := mount.FSType == "cgroup2" && group.HierarchyID == 0
			isCPUController := mount.FSType == "cgroup" && hasCPU && slices.Contains(group.Controllers, "cpu")
			path, err := filepath.Rel(mount.Root, group.Path)
			if !isUnified && !isCPUController || err != nil || !filepath.IsLocal(path) {
				continue
			}
			for ; path != "."; path = filepath.Dir(path) {
				lowest = min(lowest, quotaIn(filepath.Join(mount.MountPoint, path)))
			}
			lowest = min(lowest, quotaIn(mount.MountPoint))
		}
	}
	return lowest
}

// quotaIn reads one group. Without a limit, version 2 has the word max in place of the time, and version 1 has -1.
func quotaIn(folder string) float64 {
	var text []byte
	for _, name := range []string{"cpu.max", "cpu.cfs_quota_us", "cpu.cfs_period_us"} {
		content, _ := os.ReadFile(filepath.Join(folder, name)) // a group has only the files of its version
		text = append(text, content...)
	}
	var allowed, period float64
	if _, err := fmt.Sscan(string(text), &allowed, &period); err != nil || allowed <= 0 || period <= 0 {
		return math.Inf(1)
	}
	return allowed / period
}
