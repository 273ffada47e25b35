package machine

import (
	"math"
	"os"
	"path/filepath"
	"testing"

	"github.com/prometheus/procfs"
)

func TestTheLowestQuotaOfAGroupAndItsAncestorsCounts(t *testing.T) {
	const v1, v2 = "cgroup", "cgroup2"
	for name, c := range map[string]struct {
		version, root, group string
		files                map[string]string
		want                 float64
	}{
		"a container":             {v2, "/", "/", map[string]string{"cpu.max": "400000 100000\n"}, 4},
		"no limit":                {v2, "/", "/job", map[string]string{"job/cpu.max": "max 100000\n"}, math.Inf(1)},
		"a user's slice":          {v2, "/", "/user/job", map[string]string{"user/cpu.max": "150000 100000\n", "user/job/cpu.max": "800000 100000\n"}, 1.5},
		"another group":           {v2, "/", "/job", map[string]string{"other/cpu.max": "100000 100000\n"}, math.Inf(1)},
		"a group above the mount": {v2, "/pod", "/other", map[string]string{"cpu.max": "100000 100000\n"}, math.Inf(1)},
		"version 1 in Docker":     {v1, "/docker/1", "/docker/1", map[string]string{"cpu.cfs_quota_us": "100000\n", "cpu.cfs_period_us": "50000\n"}, 2},
		"version 1 without one":   {v1, "/", "/", map[string]string{"cpu.cfs_quota_us": "-1\n", "cpu.cfs_period_us": "100000\n"}, math.Inf(1)},
	} {
		dir := t.TempDir()
		for file, text := range c.files {
			path := filepath.Join(dir, file)
			if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		group := procfs.Cgroup{Path: c.group}
		mount := &procfs.MountInfo{FSType: c.version, Root: c.root, MountPoint: dir}
		if c.version == v1 {
			group.HierarchyID, group.Controllers, mount.SuperOptions = 3, []string{"cpu", "cpuacct"}, map[string]string{"cpu": ""}
		}
		if got := quotaOf([]procfs.Cgroup{group}, []*procfs.MountInfo{mount}).cores; got != c.want {
			t.Errorf("%s: the quota is %g cores, want %g", name, got, c.want)
		}
	}
}

func TestTheTimeUnderAQuotaIsReadInBothVersions(t *testing.T) {
	for _, files := range []map[string]string{
		{"cpu.stat": "usage_usec 2500000\nuser_usec 2000000\n"},
		{"cpu.stat": "nr_periods 7\nnr_throttled 3\n", "cpuacct.usage": "2500000000\n"},
	} {
		dir := t.TempDir()
		for file, text := range files {
			if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if got := (limit{2, dir}).usedSeconds(); math.Abs(got-2.5) > 1e-9 {
			t.Errorf("%v shows %g seconds, want 2.5", files, got)
		}
	}
}
