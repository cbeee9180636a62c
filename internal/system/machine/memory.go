package machine

import (
	"io/fs"
	"iter"
	"math"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
)

// Unlimited stands for a limit that is absent or unknown. Adding a size to it does not overflow.
const Unlimited = math.MaxInt64 / 4

// Memory has the limits of a process, in bytes.
type Memory struct {
	// Limit is where the kernel kills the process: the least of the machine's memory and the cgroups' hard limits.
	Limit int64
	// High is where the kernel throttles the process: the least memory.high of its cgroups.
	High int64
}

// Memory reads the limits of this process. Only Linux has these files, so other systems count as unlimited.
func (m Machine) Memory() Memory {
	if m.MeasureMemory == nil {
		return measureMemory(os.DirFS("/"))
	}
	return m.MeasureMemory()
}

func measureMemory(root fs.FS) Memory {
	m := Memory{Limit: meminfo(root, "MemTotal:"), High: Unlimited}
	for g := range cgroups(root) {
		m.Limit, m.High = min(m.Limit, g.hardLimit()), min(m.High, g.limit(memoryHigh))
	}
	return m
}

// FreeMemory returns how many more bytes Linux can give this process.
func FreeMemory() int64 { return freeMemory(os.DirFS("/")) }

func freeMemory(root fs.FS) int64 {
	least := meminfo(root, "MemAvailable:")
	for g := range cgroups(root) {
		if limit := min(g.hardLimit(), g.limit(memoryHigh)); limit < Unlimited {
			least = min(least, limit-g.inUse())
		}
	}
	return least
}

// UsedMemoryPercent returns the share of the whole machine's memory that is in use, or -1 if it is unknown.
func UsedMemoryPercent() int { return usedMemoryPercent(os.DirFS("/")) }

func usedMemoryPercent(root fs.FS) int {
	text := read(root, "proc/meminfo")
	total, _ := field(text, "MemTotal:")
	if total <= 0 {
		return -1
	}
	available, _ := field(text, "MemAvailable:")
	return int(100 * (total - available) / total)
}

func meminfo(root fs.FS, name string) int64 {
	if kib, ok := field(read(root, "proc/meminfo"), name); ok {
		return kib << 10
	}
	return Unlimited
}

// hierarchy names the files of one version of cgroups.
type hierarchy struct {
	mount string
	hard  string
	used  []string // the fields of memory.stat that the kernel cannot reclaim, unlike cached files
}

var (
	cgroupV1 = hierarchy{"sys/fs/cgroup/memory", "memory.limit_in_bytes", []string{"total_rss", "total_shmem"}}
	cgroupV2 = hierarchy{"sys/fs/cgroup", "memory.max", []string{"anon", "shmem"}}
)

// memoryHigh exists only in version 2.
const memoryHigh = "memory.high"

type cgroup struct {
	hierarchy
	root fs.FS
	dir  string
}

// cgroups yields the process's groups and their ancestors. A container may see its own group at the mount point, and
// none of the directories below it.
func cgroups(root fs.FS) iter.Seq[cgroup] {
	return func(yield func(cgroup) bool) {
		for line := range strings.Lines(read(root, "proc/self/cgroup")) {
			_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
			controllers, group, _ := strings.Cut(rest, ":")
			h := cgroupV2
			if slices.Contains(strings.Split(controllers, ","), "memory") {
				h = cgroupV1
			} else if controllers != "" {
				continue
			}
			for dir := path.Join(h.mount, path.Join("/", group)); strings.HasPrefix(dir, h.mount); dir = path.Dir(dir) {
				if !yield(cgroup{h, root, dir}) {
					return
				}
			}
		}
	}
}

func (g cgroup) limit(file string) int64 {
	limit, err := strconv.ParseInt(read(g.root, path.Join(g.dir, file)), 10, 64)
	if err != nil { // the file is missing, or says "max"
		return Unlimited
	}
	return min(limit, Unlimited)
}

// hardLimit includes, in version 1, the limits of the ancestors that a container cannot see.
func (g cgroup) hardLimit() int64 {
	limit := g.limit(g.hard)
	if inherited, ok := field(read(g.root, path.Join(g.dir, "memory.stat")), "hierarchical_memory_limit"); ok {
		return min(limit, inherited)
	}
	return limit
}

func (g cgroup) inUse() (sum int64) {
	stat := read(g.root, path.Join(g.dir, "memory.stat"))
	for _, name := range g.used {
		n, _ := field(stat, name)
		sum += n
	}
	return sum
}

// read returns "" for a file that cannot be read.
func read(root fs.FS, name string) string {
	data, _ := fs.ReadFile(root, name)
	return strings.TrimSpace(string(data))
}

// field returns the number in the line that begins with the name.
func field(text, name string) (int64, bool) {
	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) > 1 && words[0] == name {
			n, err := strconv.ParseInt(words[1], 10, 64)
			return n, err == nil
		}
	}
	return 0, false
}
