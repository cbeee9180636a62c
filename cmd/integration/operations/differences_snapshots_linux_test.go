package operations_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	system "jeton/internal/system/machine"
	"jeton/internal/testing/disktest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
)

// useUpInodes creates files in a new directory until its file system takes no more.
func (w *world) useUpInodes(dir string) (undo func()) {
	w.must(os.Mkdir(dir, 0o700))
	for i := 0; os.WriteFile(filepath.Join(dir, fmt.Sprint(i)), nil, 0o600) == nil; {
		i++
	}
	return func() { w.must(os.RemoveAll(dir)) }
}

func TestWhileSnapshotsFailOnANearlyFullDiskATeamCanOnlyEndAccess(t *testing.T) {
	t.Parallel()
	disktest.InNamespace(t, func(t *testing.T) {
		disk := t.TempDir()
		mountTmpfs(t, disk, "size=200m,nr_inodes=200")
		testkit.Virtual(t, func(t *testing.T) {
			w := start(t, 1, func(_ string, o *node.Options) {
				o.Settings.PathData, o.Machine.MeasureDisk = filepath.Join(disk, "data"), nil
				o.Timing.SnapshotThreshold = 20
			})
			n, ballast := w.Nodes[0], filepath.Join(disk, "ballast")
			team := story.Holder(t, n, "shop", shopTeam)
			story.Must(t, n, http.MethodPut, shopAccount, `{"roles":[]}`, team)
			story.Must(t, n, http.MethodPost, shopTokens+"old", "", team)
			testkit.WriteFile(t, ballast, "") // while there is an inode for it

			freeInodes := w.useUpInodes(filepath.Join(disk, "files"))
			for paths := range 40 {
				story.Must(t, n, http.MethodPut, shopService, serviceWithPaths(paths+1), team)
			}
			w.prints(n, "status", "warning: snapshots fail at node0", "no space left on device")
			story.Must(t, n, http.MethodPut, shopService, serviceWithPaths(41), team) // the disk still has room

			w.must(os.WriteFile(ballast, make([]byte, system.Machine{}.Disk(disk).FreeBytes-20*mib), 0o600))
			refused := func(path, body string) {
				t.Helper()
				wantRefusal(t, n, http.MethodPut, path, body, team, "node0 is nearly full", "its snapshots fail")
			}
			withOutage := func(outage string) string { return `{"outage":"` + outage + `",` + serviceWithPaths(40)[1:] }
			refused(shopService, serviceWithPaths(42))
			refused(shopService, serviceWithPaths(41)) // it changes nothing, so a team could repeat it forever
			story.Must(t, n, http.MethodPut, shopService, serviceWithPaths(40), team)
			story.Must(t, n, http.MethodPut, shopService, withOutage("2h"))
			refused(shopService, withOutage("1h"))                              // a team could shorten it by one second at a time
			story.Must(t, n, http.MethodPut, shopAccount, `{"roles":[]}`, team) // the retry of a role's removal
			story.Must(t, n, http.MethodPost, shopTokens+"old/_rotate", "", team)
			story.Must(t, n, http.MethodDelete, shopTokens+"old", "", team)
			story.Must(t, n, http.MethodPut, shopAccount, `{"roles":[],"enabled":false}`, team)
			story.Must(t, n, http.MethodPut, shopAccount, `{"roles":[],"enabled":false}`, team) // a retry
			refused(shopAccount, `{"roles":[],"enabled":false,"description":"`+strings.Repeat("x", 1000)+`"}`)
			refused(shopAccount, `{"roles":[],"enabled":true}`)
			story.Must(t, n, http.MethodPut, shopService, serviceWithPaths(41)) // as an administrator
			story.Must(t, n, http.MethodPost, story.OAuth, story.PasswordGrant("elastic", w.Password))

			freeInodes()
			testkit.Eventually(t, "a snapshot to end the refusals", func() bool {
				a, err := n.Try(http.MethodPut, shopService, serviceWithPaths(42), team)
				return err == nil && a.Status == http.StatusOK
			})
			w.must(os.Remove(ballast))
			story.Must(t, n, http.MethodDelete, shopService, "", team) // an unused service has its own warning
			w.prints(n, "status -o json", `"attention": []`)
		})
	})
}
