package operations_test

import (
	"net/http"
	"sync/atomic"
	"testing"

	system "jeton/internal/system/machine"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
)

func TestARestoreNeedsRoomAtEveryVoterButAtNoReplica(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		var free atomic.Uint64
		free.Store(gib)
		w := start(t, 3, func(name string, o *node.Options) {
			if name == "node2" {
				o.Machine.MeasureDisk = func(string) system.Disk { return system.Disk{Bytes: gib, FreeBytes: free.Load()} }
			}
		})
		n, admin := w.Nodes[0], story.As("elastic", w.Password)
		story.Healthy(t, w.Cluster, "green", 1)
		w.storeLargestRoles(1)
		backup, restore := story.SavedBackup(t, n), story.BackupPath+"/_restore"

		for _, path := range []string{restore + "?dry_run=true", restore} {
			free.Store(20 * mib)
			wantRefusal(t, n, http.MethodPost, path, backup, admin, "the disk of path.data at node2 is nearly full: 20mb of 1gb is free", "nothing was changed")
			free.Store(34 * mib) // above the reserve
			wantRefusal(t, n, http.MethodPost, path, backup, admin, "the disk of path.data at node2 has too little room for this restore")
		}

		story.Vote(t, n, "node2", "_demote")
		story.Must(t, n, http.MethodPost, restore, backup)
	})
}
