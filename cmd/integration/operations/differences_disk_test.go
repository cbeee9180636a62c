package operations_test

import (
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	system "jeton/internal/system/machine"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

const mib, gib, tib = 1 << 20, 1 << 30, 1 << 40

// startWithDisk starts a cluster, and returns a function that sets what node0 measures of its disk.
func startWithDisk(t *testing.T, nodes int) (w *world, setDisk func(system.Disk)) {
	t.Helper()
	var disk atomic.Pointer[system.Disk]
	disk.Store(&system.Disk{})
	w = start(t, nodes, func(name string, o *node.Options) {
		o.Timing.SnapshotThreshold, o.Timing.SnapshotInterval = 1, 100*time.Millisecond
		if name == "node0" {
			o.Machine.MeasureDisk = func(string) system.Disk { return *disk.Load() }
		}
	})
	return w, func(d system.Disk) { disk.Store(&d) }
}

// overview signs in to the node's console, and returns its first page.
func (w *world) overview(n *nodetest.Node) string {
	w.t.Helper()
	browser := &http.Client{Transport: testkit.Transport(w.t)}
	browser.Jar, _ = cookiejar.New(nil) // it never fails
	page, err := browser.PostForm(n.URL()+"/_console/sign-in", url.Values{"username": {"elastic"}, "password": {w.Password}})
	if err != nil {
		w.t.Fatal(err)
	}
	defer page.Body.Close()
	html, err := io.ReadAll(page.Body)
	if err != nil {
		w.t.Fatal(err)
	}
	return string(html)
}

func TestEveryNodeWarnsOfOneNodesNearlyFullDisk(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w, setDisk := startWithDisk(t, 3)
		setDisk(system.Disk{Bytes: 100 * gib, FreeBytes: gib})
		for _, n := range w.Nodes {
			w.prints(n, "status", "is green", "warning: the disk of path.data at node0 is nearly full the disk of path.data at node0 is nearly full: 1gb of 100gb is free", "free up space or enlarge the disk until 10gb is free")
		}
		w.says("the console", func() string { return w.overview(w.Nodes[1]) }, "The disk of path.data at node0 is nearly full")
		w.measures(w.Nodes[0], "jeton_disk_low", 1, 1)
		w.measures(w.Nodes[0], "jeton_disk_free_bytes", gib, gib)
		w.measures(w.Nodes[1], "jeton_disk_low", 0, 0)

		setDisk(system.Disk{Bytes: 100 * gib, FreeBytes: 50 * gib})
		w.prints(w.Nodes[1], "status -o json", `"attention": []`)
		w.measures(w.Nodes[0], "jeton_disk_low", 0, 0)
	})
}

func TestADiskIsLowBelowItsReserve(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w, setDisk := startWithDisk(t, 1)
		n := w.Nodes[0]
		for _, c := range []struct {
			name    string
			disk    system.Disk
			warning string
		}{
			{"a huge disk at 91%", system.Disk{Bytes: 4 * tib, FreeBytes: 368 * gib}, ""},
			{"a huge disk that is almost full", system.Disk{Bytes: 4 * tib, FreeBytes: 9 * gib}, "until 10gb is free"},
			{"a small volume at 90%", system.Disk{Bytes: 1000 * mib, FreeBytes: 100 * mib}, ""},
			{"a small volume at 91%", system.Disk{Bytes: 1000 * mib, FreeBytes: 90 * mib}, "until 100mb is free"},
			{"a tiny volume at 70%", system.Disk{Bytes: 200 * mib, FreeBytes: 60 * mib}, "until 64mb is free"},
			{"a full disk", system.Disk{Bytes: gib}, "0b of 1gb is free"},
			{"few inodes", system.Disk{Bytes: gib, FreeBytes: gib / 2, Inodes: 65536, FreeInodes: 500}, "500 of 65536 inodes are free"},
			{"a small share of many inodes", system.Disk{Bytes: tib, FreeBytes: tib / 3, Inodes: 60_000_000, FreeInodes: 1_000_000}, ""},
			{"an unknown number of free inodes", system.Disk{Bytes: gib, FreeBytes: gib / 4, Inodes: 65536, FreeInodes: 1<<64 - 1}, ""},
		} {
			testkit.Case(t, c.name, func(t *testing.T) {
				setDisk(c.disk)
				w.measures(n, "jeton_disk_free_bytes", float64(c.disk.FreeBytes), float64(c.disk.FreeBytes))
				report, low := n.Do(http.MethodGet, story.Members, "").Body, c.warning != ""
				if strings.Contains(report, "the disk of") != low || !strings.Contains(report, c.warning) || (story.Numbers(t, n)["jeton_disk_low"] == 1) != low {
					t.Errorf("want the warning %q, and a gauge that agrees: %s", c.warning, report)
				}
			})
		}
	})
}

func TestADiskThatCannotBeMeasuredIsNotReportedAsFull(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w, setDisk := startWithDisk(t, 1)
		n := w.Nodes[0]
		for _, unknown := range []system.Disk{system.Machine{}.Disk(filepath.Join(n.Dir, "missing")), {Bytes: gib, FreeBytes: 1<<64 - 4096}} {
			setDisk(system.Disk{Bytes: gib})
			w.measures(n, "jeton_disk_low", 1, 1)
			setDisk(unknown)
			testkit.Eventually(t, "the gauges to disappear", func() bool {
				return !strings.Contains(n.Do(http.MethodGet, "/metrics", "").Body, "jeton_disk_")
			})
			w.prints(n, "status -o json", `"attention": []`)
		}
	})
}

func TestADiskNeedsRoomForTheNextSnapshots(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w, setDisk := startWithDisk(t, 1)
		n := w.Nodes[0]
		setDisk(system.Disk{Bytes: 500 * mib, FreeBytes: 65 * mib})
		w.measures(n, "jeton_disk_low", 0, 0)

		story.Must(t, n, http.MethodPut, "/_security/role/large", story.RoleOfSize(1_000_000))
		w.prints(n, "status", "65mb of 500mb is free", "until 65.9mb is free")
	})
}
