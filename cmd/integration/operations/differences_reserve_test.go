package operations_test

import (
	"fmt"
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

const (
	shopTeam    = `{"global":{"service_account":{"manage":{"names":["shop/*"],"roles":[]}}}}`
	shopAccount = "/_security/service/shop/web"
	shopTokens  = shopAccount + "/credential/token/"
	shopService = "/_jeton/service/shop/orders"
)

// serviceWithPaths returns the body of a service whose rules have that many paths, of 100 bytes each.
func serviceWithPaths(count int) string {
	var rules []string
	for i := range count {
		rules = append(rules, fmt.Sprintf(`"rule%d":{"accounts":["shop/web"],"paths":["/%099d"]}`, i, i))
	}
	return `{"allow":{` + strings.Join(rules, ",") + `}}`
}

// startWithFreeSpace starts a node whose path.data has as many free bytes as the test says. Other directories
// have room.
func startWithFreeSpace(t *testing.T, tune func(*node.Options)) (w *world, free *atomic.Uint64) {
	free = new(atomic.Uint64)
	free.Store(gib)
	return start(t, 1, func(_ string, o *node.Options) {
		data := o.Settings.PathData
		o.UpkeepInterval = time.Second
		o.Machine.MeasureDisk = func(dir string) system.Disk {
			if strings.HasPrefix(dir, data) {
				return system.Disk{Bytes: gib, FreeBytes: free.Load()}
			}
			return system.Disk{Bytes: gib, FreeBytes: gib}
		}
		tune(o)
	}), free
}

func TestANearlyFullDiskRefusesOnlyWhatCanWait(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w, setDisk := startWithDisk(t, 2)
		n := w.Nodes[0]
		team, admin := story.Holder(t, n, "shop", shopTeam), story.As("elastic", w.Password)
		story.Must(t, n, http.MethodPut, shopAccount, `{"roles":[]}`, team)
		story.Must(t, n, http.MethodPut, shopService, serviceWithPaths(1), team)
		story.Must(t, n, http.MethodPut, shopService+"-large", serviceWithPaths(70), team)
		token := nodetest.Bearer(story.BearerOf(t, story.Must(t, n, http.MethodPost, shopTokens+"old", "", team)))
		waiting := []struct {
			method, path, body string
			caller             nodetest.Option
		}{
			{http.MethodPost, shopTokens + "new", "", team},
			{http.MethodPut, shopAccount + "2", `{"roles":[]}`, team},
			{http.MethodPut, shopService + "2", serviceWithPaths(1), team},
			{http.MethodPut, shopService, serviceWithPaths(60), team},
			{http.MethodPut, shopService + "-large", serviceWithPaths(70), team}, // it grants nothing, but also removes nothing
			{http.MethodPost, "/_security/service/_import", `{"keys":[{"account":"shop/web","name":"legacy","sha256":"` + strings.Repeat("5e", 32) + `"}]}`, admin},
			{http.MethodPost, story.BackupPath + "/_restore?dry_run=true", story.SavedBackup(t, n), admin},
		}

		setDisk(system.Disk{Bytes: gib, FreeBytes: 20 * mib})
		for _, c := range waiting {
			a, err := n.Try(c.method, c.path, c.body, c.caller)
			if err != nil || a.Status != http.StatusServiceUnavailable || !strings.Contains(a.Body, "the disk of path.data at node0 is nearly full") {
				t.Errorf("%s: %d %s, %v; want a refusal that names the disk", c.path, a.Status, a.Body, err)
			}
		}
		story.Must(t, n, http.MethodGet, fmt.Sprintf("/_jeton/check/shop/orders/%099d", 0), "", token)
		calls := func() string { return story.Must(t, n, http.MethodGet, "/_jeton/calls", "").Body }
		w.says("the calls", calls, `"missing_nodes":["node0"]`)
		w.prints(n, "status", "so the node refuses restores")

		story.Must(t, w.Nodes[1], http.MethodPost, shopTokens+"elsewhere", "", team)
		story.Must(t, n, http.MethodPost, shopTokens+"emergency", "", admin)
		story.Must(t, n, http.MethodPost, story.OAuth, story.PasswordGrant("elastic", w.Password))
		story.Must(t, n, http.MethodPut, shopService, serviceWithPaths(2), team)
		story.Must(t, n, http.MethodPut, shopService+"-large", serviceWithPaths(69), team)
		story.Must(t, n, http.MethodPost, shopTokens+"old/_rotate", "", team)
		story.Must(t, n, http.MethodDelete, shopTokens+"old", "", team)
		story.Must(t, n, http.MethodPut, shopAccount, `{"roles":[],"enabled":false}`, team)
		story.Must(t, n, http.MethodPut, shopAccount, `{"roles":[]}`, team)
		w.Add()
		w.WaitReady()

		setDisk(system.Disk{}) // unknown space refuses nothing
		w.says("the calls", calls, `"complete":true`, `"allowed":1`)
		for _, c := range waiting {
			story.Must(t, n, c.method, c.path, c.body, c.caller)
		}
	})
}

func withAuditAndBackups(o *node.Options) {
	o.Settings.AuditEnabled, o.Settings.BackupInterval = new(true), 5*time.Second
}

func hasBackup(dir string) func() bool {
	return func() bool {
		files, _ := filepath.Glob(filepath.Join(dir, "*.backup"))
		return len(files) > 0
	}
}

func TestBackupsAndTheAuditLogLeaveTheReserve(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w, free := startWithFreeSpace(t, withAuditAndBackups)
		n := w.Nodes[0]
		audited := func(token string) bool { return story.LineWith(story.ReadAudit(t, n), "create_service_token", token) }

		free.Store(40 * mib)
		story.Create(t, n, "first-token")
		w.prints(n, "status", "warning: scheduled backups fail at node0")
		testkit.Eventually(t, "a change to be audited after backups have stopped", func() bool { return audited("first-token") })

		free.Store(20 * mib)
		story.Create(t, n, "second-token")
		w.says("a search", func() string { return story.Must(t, n, http.MethodGet, "/_jeton/audit?only=changes", "").Body }, "could not be written in time")
		if audited("second-token") {
			t.Error("the audit log has taken from the reserve")
		}

		free.Store(gib)
		testkit.Eventually(t, "the queued event", func() bool { return audited("second-token") })
		testkit.Eventually(t, "a backup", hasBackup(filepath.Join(story.DataDir(n), "backups")))
		w.prints(n, "status -o json", `"attention": []`)

		free.Store(20 * mib)
		story.Create(t, n, "third-token")
		if n.Stop(); !audited("third-token") {
			t.Error("a stop has lost the queued event")
		}
	})
}

func TestBackupsOnAnotherDiskIgnoreTheReserve(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		elsewhere := t.TempDir()
		_, free := startWithFreeSpace(t, func(o *node.Options) {
			o.Settings.BackupInterval, o.Settings.BackupPath = 5*time.Second, elsewhere
		})
		free.Store(20 * mib)
		testkit.Eventually(t, "a backup", hasBackup(elsewhere))
	})
}

func TestTheReserveShrinksWithTheState(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w, free := startWithFreeSpace(t, func(*node.Options) {})
		n := w.Nodes[0]
		team := story.Holder(t, n, "shop", shopTeam)
		free.Store(20 * mib)
		w.storeLargestRoles(1)
		testkit.Eventually(t, "an early snapshot", func() bool {
			_, index := story.NewestSnapshot(n)
			return index > 0
		})
		free.Store(33 * mib) // enough for an empty state only
		w.prints(n, "status", "33mb of 1gb is free, so the node refuses")

		story.Must(t, n, http.MethodDelete, "/_security/role/large0", "")
		testkit.EventuallyWithin(t, 3*time.Minute, "the team's change to pass", func() bool {
			a, err := n.Try(http.MethodPut, shopAccount, `{"roles":[]}`, team)
			return err == nil && a.Status == http.StatusOK
		})
	})
}
