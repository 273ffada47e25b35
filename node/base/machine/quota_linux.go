package machine

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/procfs"
)

// limit is the quota of a cgroup.
type limit struct {
	// cores is the cores' worth of CPU time that it allows, and is infinite if there is no quota.
	cores  float64
	folder string
}

// tightest returns the lowest quota of the process's cgroups.
var tightest = sync.OnceValue(func() limit {
	self, err := procfs.Self()
	if err != nil {
		return limit{cores: math.Inf(1)}
	}
	groups, _ := self.Cgroups() // without either list, no limit is known
	mounts, _ := self.MountInfo()
	return quotaOf(groups, mounts)
})

func quota() float64 { return tightest().cores }

// SecondsUnderQuota returns the CPU time of all work that has shared the process's quota. It is 0 if that is unknown.
func SecondsUnderQuota() float64 { return tightest().usedSeconds() }

// usedSeconds reads either version of cgroups. The first has the figure only if it mounts cpu and cpuacct together, as is usual.
func (l limit) usedSeconds() (seconds float64) {
	if l.folder == "" {
		return 0
	}
	for _, version := range []struct {
		file, format string
		unit         time.Duration
	}{{"cpu.stat", "usage_usec %g", time.Microsecond}, {"cpuacct.usage", "%g", time.Nanosecond}} {
		text, _ := os.ReadFile(filepath.Join(l.folder, version.file)) // a group has only the figure of its version
		if _, err := fmt.Sscanf(string(text), version.format, &seconds); err == nil {
			return seconds * version.unit.Seconds()
		}
	}
	return 0
}

// quotaOf returns the lowest limit of a process's groups and of their ancestors, in either version of cgroups.
func quotaOf(groups []procfs.Cgroup, mounts []*procfs.MountInfo) limit {
	lowest := limit{cores: math.Inf(1)}
	consider := func(folder string) {
		if cores := quotaIn(folder); cores < lowest.cores {
			lowest = limit{cores, folder}
		}
	}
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
				consider(filepath.Join(mount.MountPoint, path))
			}
			consider(mount.MountPoint)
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
