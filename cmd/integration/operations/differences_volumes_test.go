package operations_test

import (
	"net/http"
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

const importPath = "/_security/service/_import"

var oneKey = `{"keys":[{"account":"shop/web","name":"legacy","sha256":"` + strings.Repeat("5e", 32) + `"}]}`

// startWithVolume starts a node that has a volume at a directory in path.data. Both disks have 1 GiB, and as many
// free bytes as the test says.
func startWithVolume(t *testing.T, mountPoint string) (w *world, data, volume *atomic.Uint64) {
	data, volume = new(atomic.Uint64), new(atomic.Uint64)
	data.Store(900 * mib)
	volume.Store(800 * mib)
	w = start(t, 1, func(_ string, o *node.Options) {
		mounted := filepath.Join(o.Settings.PathData, mountPoint)
		o.Settings.BackupInterval = 5 * time.Second
		o.Machine.MeasureDisk = func(dir string) system.Disk {
			if strings.HasPrefix(dir, mounted) {
				return system.Disk{Bytes: gib, FreeBytes: volume.Load()}
			}
			return system.Disk{Bytes: gib, FreeBytes: data.Load()}
		}
	})
	story.Must(t, w.Nodes[0], http.MethodPut, shopAccount, `{"roles":[]}`)
	return w, data, volume
}

// wantRefusal checks that a response is a 503 with all the texts.
func wantRefusal(t *testing.T, n *nodetest.Node, method, path, body string, caller nodetest.Option, texts ...string) {
	t.Helper()
	a, err := n.Try(method, path, body, caller)
	if err != nil || a.Status != http.StatusServiceUnavailable {
		t.Fatalf("%s %s: %d %.300s, %v; want a refusal", method, path, a.Status, a.Body, err)
	}
	testkit.WantIn(t, a.Body, texts...)
}

func TestTheReserveIsOnTheVolumeThatHoldsRaftsFiles(t *testing.T) {
	t.Parallel()
	for _, mountPoint := range []string{"raft", "raft/snapshots"} {
		t.Run(mountPoint, func(t *testing.T) {
			testkit.Virtual(t, func(t *testing.T) {
				w, _, volume := startWithVolume(t, mountPoint)
				n, full := w.Nodes[0], "the disk of path.data/"+mountPoint+" at node0 is nearly full: 20mb of 1gb is free"

				volume.Store(20 * mib)
				wantRefusal(t, n, http.MethodPost, importPath, oneKey, story.As("elastic", w.Password), full)
				w.prints(n, "status", full+", so the node refuses")
				w.measures(n, "jeton_disk_free_bytes", 20*mib, 20*mib)
				w.measures(n, "jeton_disk_low", 1, 1)
				testkit.Eventually(t, "a backup on the disk that has room", hasBackup(filepath.Join(story.DataDir(n), "backups")))

				volume.Store(800 * mib)
				story.Must(t, n, http.MethodPost, importPath, oneKey)
				w.measures(n, "jeton_disk_low", 0, 0)
			})
		})
	}
}

func TestAFullDiskWithoutRaftsFilesPausesBackupsButRefusesNoChange(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w, data, _ := startWithVolume(t, "raft")
		n := w.Nodes[0]
		data.Store(20 * mib)
		story.Must(t, n, http.MethodPost, importPath, oneKey)
		w.prints(n, "status", "the disk of path.data at node0 is nearly full: 20mb of 1gb is free, and any backups", "scheduled backups fail at node0")
		w.measures(n, "jeton_disk_free_bytes", 20*mib, 20*mib)
	})
}
