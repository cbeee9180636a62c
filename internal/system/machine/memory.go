package memory

import (
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
)

// free returns how many more bytes Linux can give this process. Other systems do not have
// these files, and count as unlimited.
func free(root fs.FS) int64 {
	least := int64(unlimited)
	if kib, ok := field(read(root, "proc/meminfo"), "MemAvailable:"); ok {
		least = kib << 10
	}
	for line := range strings.Lines(read(root, "proc/self/cgroup")) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		switch controllers, group, _ := strings.Cut(rest, ":"); {
		case controllers == "":
			least = min(least, cgroupV2.free(root, group))
		case slices.Contains(strings.Split(controllers, ","), "memory"):
			least = min(least, cgroupV1.free(root, group))
		}
	}
	return least
}

// hierarchy names the files of one version of cgroups.
type hierarchy struct {
	mount  string
	limits []string
	used   []string // the fields of memory.stat that the kernel cannot reclaim, unlike cached files
}

var (
	cgroupV1 = hierarchy{"sys/fs/cgroup/memory", []string{"memory.limit_in_bytes"}, []string{"total_rss", "total_shmem"}}
	cgroupV2 = hierarchy{"sys/fs/cgroup", []string{"memory.max", "memory.high"}, []string{"anon", "shmem"}}
)

// free returns the least that is left in the group and its ancestors. A container may see
// its own group at the mount point, and none of the directories below it.
func (h hierarchy) free(root fs.FS, group string) int64 {
	least := int64(unlimited)
	for group = path.Join("/", group); ; group = path.Dir(group) {
		dir := path.Join(h.mount, group)
		for _, name := range h.limits {
			if limit, err := strconv.ParseInt(read(root, path.Join(dir, name)), 10, 64); err == nil { // not "max"
				least = min(least, limit-h.usedIn(root, dir))
			}
		}
		if group == "/" {
			return least
		}
	}
}

func (h hierarchy) usedIn(root fs.FS, dir string) (sum int64) {
	stat := read(root, path.Join(dir, "memory.stat"))
	for _, name := range h.used {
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
