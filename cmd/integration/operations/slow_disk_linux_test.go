package operations_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/internal/testing/disktest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
)

// mountTmpfs needs a mount namespace.
func mountTmpfs(t *testing.T, dir, options string) {
	t.Helper()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, options); err != nil {
		t.Skipf("nothing can be mounted here: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
}

func TestAReplicasFullDiskIsNotTakenForABadLink(t *testing.T) {
	t.Parallel()
	disktest.InNamespace(t, func(t *testing.T) {
		disk := t.TempDir()
		mountTmpfs(t, disk, "size=16m")
		testkit.Virtual(t, func(t *testing.T) {
			w := start(t, 3, func(name string, o *node.Options) {
				if name == "node2" {
					o.Settings.PathData = filepath.Join(disk, "data")
				}
			})
			n := w.Nodes[0]
			story.Vote(t, n, "node2", "_demote")
			changeFor := func(seconds int, prefix string) {
				for i := range seconds {
					story.Create(t, n, fmt.Sprint(prefix, i))
					time.Sleep(time.Second) // the pace of the changes
					if report := n.Do(http.MethodGet, story.Members, "").Body; strings.Contains(report, "check its network") {
						t.Fatalf("the link is blamed: %s", report)
					}
				}
			}
			changeFor(5, "before")

			makeRoom := disktest.Disk{Dir: disk}.Fill(t)
			w.storeLargestRoles(1)
			changeFor(40, "full")
			w.prints(n, "status", "node2 cannot write to its disk")

			makeRoom()
			changeFor(20, "after")
			w.prints(n, "status -o json", `"attention": []`)
		})
	})
}
