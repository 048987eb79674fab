package cgroup

import (
	"math"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func TestCgroupMemoryLimit(t *testing.T) {
	const (
		none = math.MaxInt64
		v2   = "30 20 0:26 / /v2 rw shared:4 - cgroup2 cgroup2 rw\n"
		v1   = "31 20 0:27 / /cpu rw - cgroup cgroup rw,cpu\n32 20 0:28 / /v1 rw - cgroup cgroup rw,memory\n"
		part = `32 20 0:28 /docker/a\134x2db /v1/a rw - cgroup cgroup rw,blkio,memory`
	)
	root := fstest.MapFS{}
	write := func(name, text string) { root[name] = &fstest.MapFile{Data: []byte(text + "\n")} }
	for name, text := range map[string]string{
		"v2/a/memory.max": "2000", "v2/a/low/memory.max": "1000", "v2/a/free/memory.max": "max", "v2/free/memory.max": "max",
		"v1/memory.limit_in_bytes": "9223372036854771712", "v1/a/memory.limit_in_bytes": "3000", "cpu/a/memory.limit_in_bytes": "1",
		"v2/high/memory.max": "900", "v2/high/memory.high": "800", "v2/high/b/memory.high": "max",
		"v2/a/low/memory.high": "1500", "v1/task/memory.limit_in_bytes": "9223372036854771712",
		"v1/task/memory.stat": "cache 0\nhierarchical_memory_limit 700\nhierarchical_memsw_limit 1",
	} {
		write(name, text)
	}
	for _, c := range []struct {
		name, cgroup, mounts string
		want                 int64
	}{
		{"v2", "0::/a/low", v2, 1000},
		{"limit of an ancestor", "0::/a/free", v2, 2000},
		{"memory.high", "0::/high", v2, 800},
		{"memory.high of an ancestor", "0::/high/b", v2, 800},
		{"hidden v1 ancestor", "4:memory:/ecs/task", "32 20 0:28 /ecs/task /v1/task ro - cgroup cgroup rw,memory", 700},
		{"no limit", "0::/free", v2, none},
		{"namespace", "0::/", "30 20 0:26 / /v2/a ro - cgroup2 cgroup rw", 2000},
		{"outside the namespace", "0::/../a", v2, none},
		{"v1 beside v2", "4:memory:/a\n1:cpu:/\n0::/a", v2 + v1, 3000},
		{"subtree", `4:blkio,memory:/docker/a\x2db`, part, 3000},
		{"other subtree", `4:blkio,memory:/docker/a\x2dbc`, part, none},
		{"not mounted", "4:memory:/a", v2, none},
		{"malformed", "0::/a\n:", " - cgroup2", none},
		{"no cgroups", "", "", none},
	} {
		write("proc/self/cgroup", c.cgroup)
		write("proc/self/mountinfo", c.mounts)
		require.Equal(t, c.want, lowestMemoryLimit(root, cgroupDirs(root, "memory")), c.name)
	}
}

func TestCgroupCPUQuota(t *testing.T) {
	root := fstest.MapFS{}
	write := func(name, text string) { root[name] = &fstest.MapFile{Data: []byte(text + "\n")} }
	for name, text := range map[string]string{
		"proc/self/mountinfo": "30 20 0:26 / /v2 rw - cgroup2 cgroup2 rw\n" +
			"31 20 0:27 / /v1 rw - cgroup cgroup rw,cpu,cpuacct",
		"v2/a/cpu.max": "250000 100000", "v2/a/b/cpu.max": "max 100000", "v2/a/low/cpu.max": "50000 50000",
		"v1/a/cpu.cfs_quota_us": "400000", "v1/a/cpu.cfs_period_us": "100000",
		"v1/a/b/cpu.cfs_quota_us": "-1", "v1/a/b/cpu.cfs_period_us": "100000",
	} {
		write(name, text)
	}
	for cgroup, want := range map[string]int{
		"0::/a/b": 3, "0::/a/low": 1, "0::/": math.MaxInt32, "3:cpuset:/\n2:cpu,cpuacct:/a/b\n0::/a": 4,
	} {
		write("proc/self/cgroup", cgroup)
		require.Equal(t, want, lowestCPUQuota(root, cgroupDirs(root, "cpu")), cgroup)
	}
}

func TestAvailableMemory(t *testing.T) {
	root := fstest.MapFS{}
	for name, text := range map[string]string{
		"v2/pod/memory.max": "1000", "v2/pod/memory.stat": "anon 700\nfile 250\nshmem 50\nanon_thp 1",
		"v2/pod/node/memory.max": "900", "v2/pod/node/memory.stat": "anon 400\nshmem 0",
		"v1/memory.limit_in_bytes": "500", "v1/memory.stat": "rss 1\nshmem 2\ntotal_rss 300\ntotal_shmem 20",
	} {
		root[name] = &fstest.MapFile{Data: []byte(text + "\n")}
	}
	require.EqualValues(t, 500, availableMemory(root, []string{"/v2/pod/node"}))
	require.EqualValues(t, 250, availableMemory(root, []string{"/v2/pod/node", "/v2/pod"}), "a sibling uses the rest")
	require.EqualValues(t, 180, availableMemory(root, []string{"/v1"}))
	require.EqualValues(t, math.MaxInt64, availableMemory(root, nil))
}
