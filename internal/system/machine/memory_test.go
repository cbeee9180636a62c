package machine

import (
	"testing"
	"testing/fstest"
)

func TestTheTightestLimitOfTheSystemCounts(t *testing.T) {
	const meminfo = "MemTotal: 9000 kB\nMemAvailable:    8000 kB\n"
	for what, c := range map[string]struct {
		files map[string]string
		free  int64
		want  Memory
	}{
		"another system": {nil, Unlimited, Memory{Unlimited, Unlimited}},
		"no cgroup limit": {map[string]string{
			"proc/meminfo": meminfo, "proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "max\n",
		}, 8000 << 10, Memory{9000 << 10, Unlimited}},
		"a container with cgroup v2": {map[string]string{
			"proc/meminfo": meminfo, "proc/self/cgroup": "0::/\n",
			"sys/fs/cgroup/memory.max": "5000\n", "sys/fs/cgroup/memory.stat": "anon 1000\nfile 3000\nshmem 500\nanon_thp 7\n",
		}, 3500, Memory{5000, Unlimited}},
		"a systemd slice above the service": {map[string]string{
			"proc/meminfo": meminfo, "proc/self/cgroup": "0::/a.slice/jeton.service\n",
			"sys/fs/cgroup/a.slice/jeton.service/memory.max": "9000\n", "sys/fs/cgroup/a.slice/memory.high": "4000\n",
		}, 4000, Memory{9000, 4000}},
		"a container with cgroup v1": {map[string]string{
			"proc/meminfo": meminfo, "proc/self/cgroup": "5:cpu,cpuacct:/docker/1\n4:memory:/docker/1\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "5000\n", "sys/fs/cgroup/memory/memory.stat": "rss 1\ntotal_rss 2000\n",
		}, 3000, Memory{5000, Unlimited}},
		"cgroup v1 with the limit at a parent that the container cannot see": {map[string]string{
			"proc/meminfo": meminfo, "proc/self/cgroup": "4:memory:/ecs/task/1\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712\n",
			"sys/fs/cgroup/memory/memory.stat":           "hierarchical_memory_limit 5000\nhierarchical_memsw_limit 9000\ntotal_rss 2000\n",
		}, 3000, Memory{5000, Unlimited}},
		"cgroup v1 without a limit": {map[string]string{
			"proc/meminfo": meminfo, "proc/self/cgroup": "4:memory:/\n", "sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712\n",
		}, 8000 << 10, Memory{9000 << 10, Unlimited}},
	} {
		root := fstest.MapFS{}
		for name, text := range c.files {
			root[name] = &fstest.MapFile{Data: []byte(text)}
		}
		if got := freeMemory(root); got != c.free {
			t.Errorf("%s: %d bytes are free, want %d", what, got, c.free)
		}
		if got := measureMemory(root); got != c.want {
			t.Errorf("%s: the limits are %+v, want %+v", what, got, c.want)
		}
	}
}

func TestUsedMemoryIsWhatIsNotAvailable(t *testing.T) {
	linux := fstest.MapFS{"proc/meminfo": {Data: []byte("MemTotal: 8000 kB\nMemFree: 1000 kB\nMemAvailable: 6000 kB\n")}}
	if got := usedMemoryPercent(linux); got != 25 {
		t.Errorf("Linux uses %d%%, want 25%%", got)
	}
	if got := usedMemoryPercent(fstest.MapFS{}); got != -1 {
		t.Errorf("another system uses %d%%, want -1 for unknown", got)
	}
}
