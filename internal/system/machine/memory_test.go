package memory

import (
	"runtime/debug"
	"testing"
	"testing/fstest"
)

func TestTheTightestLimitOfTheSystemCounts(t *testing.T) {
	const meminfo = "MemTotal: 9000 kB\nMemAvailable:    8000 kB\n"
	for what, c := range map[string]struct {
		files map[string]string
		want  int64
	}{
		"another system": {nil, unlimited},
		"no cgroup limit": {map[string]string{
			"proc/meminfo": meminfo, "proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "max\n",
		}, 8000 << 10},
		"a container with cgroup v2": {map[string]string{
			"proc/meminfo": meminfo, "proc/self/cgroup": "0::/\n",
			"sys/fs/cgroup/memory.max": "5000\n", "sys/fs/cgroup/memory.stat": "anon 1000\nfile 3000\nshmem 500\nanon_thp 7\n",
		}, 3500},
		"a systemd slice above the service": {map[string]string{
			"proc/meminfo": meminfo, "proc/self/cgroup": "0::/a.slice/jeton.service\n",
			"sys/fs/cgroup/a.slice/jeton.service/memory.max": "9000\n", "sys/fs/cgroup/a.slice/memory.high": "4000\n",
		}, 4000},
		"a container with cgroup v1": {map[string]string{
			"proc/meminfo": meminfo, "proc/self/cgroup": "5:cpu,cpuacct:/docker/1\n4:memory:/docker/1\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "5000\n", "sys/fs/cgroup/memory/memory.stat": "rss 1\ntotal_rss 2000\n",
		}, 3000},
	} {
		root := fstest.MapFS{}
		for name, text := range c.files {
			root[name] = &fstest.MapFile{Data: []byte(text)}
		}
		if got := free(root); got != c.want {
			t.Errorf("%s: %d, want %d", what, got, c.want)
		}
	}
}

func TestGarbageNeedsRoomUnlessTheCollectorKnowsTheLimit(t *testing.T) {
	u := usage{heap: 1000, held: 2000, free: 13000, softLimit: unlimited, gcPercent: 50}
	if got := u.room(); got != 7000 {
		t.Errorf("without GOMEMLIMIT: %d", got)
	}
	u.softLimit = 12000
	if got := u.room(); got != 8600 {
		t.Errorf("with GOMEMLIMIT: %d", got)
	}
}

func TestTheRoomOfThisProcessIsWithinItsGOMEMLIMIT(t *testing.T) {
	const limit = 64 << 20
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(limit))
	if room := Room(limit); room <= 0 || room >= limit {
		t.Errorf("%d", room)
	}
}
