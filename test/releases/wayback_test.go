package releases

import (
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

// These tests follow docs/operate/upgrade.md#return-with-a-fresh-backup.

func TestAnUpgradedClusterReturnsToTheLatestReleaseWithAFreshBackup(t *testing.T) {
	old, next := release(t, latestRelease), current(t)
	nodes := newCluster(t, old)
	first := nodes[0]
	s := newShop(first, old)
	for _, n := range nodes {
		n.stop()
		n.start(next)
		n.waitGreen(next)
	}
	first.waitUpgraded()
	s.changeAccess(first, next)
	first.command(next, "settings", "set", "auth.consistency=quorum", "autopilot.replace_slow_leader=false", "service_token.max_lifetime=90d")
	first.command(next, "service", "update", "shop/search", "--tls-host", "old.example")
	first.write("pass.txt", "a long passphrase")
	first.command(next, "backup", "save", "back.backup", "--passphrase-file", "pass.txt")
	first.command(next, "backup", "decrypt", "back.backup", "plain.backup", "--passphrase-file", "pass.txt")
	t.Run("jq", func(t *testing.T) {
		wantNewerRecords(t, first.dir, latestLevel)
		wantNewerRecords(t, first.dir, 16, "shop/search") // tls_hosts needs level 17, so the search can find a record
	})
	records, ca := first.command(next, "export"), first.command(next, "ca", "cert")

	// The same machines form a new cluster of the older release.
	for _, n := range nodes {
		n.stop()
		must(t, os.Rename(n.path("data"), n.path("data.newer")))
	}
	formCluster(old, nodes)
	restore := []string{"backup", "restore", "plain.backup", "--passphrase-file", "pass.txt"}
	if _, notes, err := first.tryCommand(old, restore...); err != nil || !strings.Contains(notes, fromAnotherCluster) {
		t.Fatalf("the restore: %v, want success and %q in:\n%s", err, fromAnotherCluster, notes)
	}
	first.until("has switched to the backup's CA", func() bool {
		trusted, _, err := first.tryCommand(old, "ca", "cert")
		return err == nil && trusted == ca
	})

	for _, n := range nodes {
		s.wantChangedAccess(n)
	}
	if restored := first.command(next, "export"); restored != records {
		t.Errorf("the older release has the records\n%s\nwant\n%s", restored, records)
	}
	// The operator must set the other settings again.
	if settings := string(first.get("/_cluster/settings")); !strings.Contains(settings, `"90d"`) || strings.Contains(settings, "quorum") {
		t.Errorf("the settings are %s, want service_token.max_lifetime without auth.consistency", settings)
	}
}

// This is why the page demands a cluster that has restored nothing.
func TestAFreshBackupDoesNotUndoTheBackupFromBeforeTheUpgrade(t *testing.T) {
	old, next := release(t, latestRelease), current(t)
	upgraded, returned := newNode(t, "upgraded"), newNode(t, "returned")
	upgraded.bootstrap(old)
	s := newShop(upgraded, old)
	upgraded.command(old, "backup", "save", "before.backup")
	upgraded.stop()
	upgraded.start(next)
	s.changeAccess(upgraded, next)
	upgraded.command(next, "backup", "save", "back.backup")

	returned.bootstrap(old)
	returned.command(old, "backup", "restore", upgraded.path("before.backup"))
	returned.wantStatus(http.StatusOK, "a token that was revoked after the backup", s.revoked)
	if _, notes, err := returned.tryCommand(old, "backup", "restore", upgraded.path("back.backup")); err != nil || strings.Contains(notes, fromAnotherCluster) {
		t.Fatalf("the second restore: %v, want success without %q in:\n%s", err, fromAnotherCluster, notes)
	}
	returned.wantStatus(http.StatusOK, "a secret that was replaced after the upgrade", s.previousSecret)
	returned.wantStatus(http.StatusUnauthorized, "a token that was created after the upgrade", s.created)
}

// fromAnotherCluster is a note of a restore, unless the cluster has already restored a backup of the same origin.
const fromAnotherCluster = "The backup is from another cluster"

// shop has the Authorization headers of a cluster's callers, named by what changeAccess does to them.
type shop struct {
	kept, revoked, invalidated, previousSecret, ofDisabledAccount, previousPassword string
	created, newSecret, newPassword, repairJob                                      string
}

func newShop(n *node, program string) *shop {
	for _, account := range []string{"shop/web", "shop/cron", "ops/repair"} {
		n.command(program, "account", "create", account)
	}
	for _, name := range []string{"orders", "search", "stock"} {
		n.command(program, "service", "create", "shop/"+name, "--service-url", "https://"+name+".example", "--rule", "web: accounts=shop/web")
	}
	n.do(http.MethodPut, "/_security/user/ann", `{"password":"anns-password","roles":[]}`)
	return &shop{
		kept:              n.createToken("shop/web", "kept", ""),
		revoked:           n.createToken("shop/web", "leaked", ""),
		invalidated:       "Bearer " + n.do(http.MethodPost, grants, passwordGrant("elastic", password)).AccessToken,
		previousSecret:    n.createToken("shop/web", "rotated", ""),
		ofDisabledAccount: n.createToken("shop/cron", "nightly", ""),
		previousPassword:  basic("ann", "anns-password"),
		repairJob:         n.createToken("ops/repair", "job", ""),
	}
}

func (s *shop) changeAccess(n *node, program string) {
	n.command(program, "token", "revoke", "shop/web/leaked")
	n.command(program, "account", "disable", "shop/cron")
	n.do(http.MethodDelete, grants, `{"token":"`+strings.TrimPrefix(s.invalidated, "Bearer ")+`"}`)
	n.do(http.MethodPut, "/_security/user/ann/_password", `{"password":"anns-new-password"}`)
	s.newPassword = basic("ann", "anns-new-password")
	s.newSecret = "Bearer " + n.command(program, "token", "rotate", "shop/web/rotated", "--grace", "0")
	s.created = n.createToken("shop/web", "created", "")
}

func (s *shop) wantChangedAccess(n *node) {
	n.t.Helper()
	n.wantStatus(http.StatusUnauthorized, "a revoked token", s.revoked)
	n.wantStatus(http.StatusUnauthorized, "an invalidated access token", s.invalidated)
	n.wantStatus(http.StatusUnauthorized, "a rotated token's previous secret", s.previousSecret)
	n.wantStatus(http.StatusUnauthorized, "a disabled account's token", s.ofDisabledAccount)
	n.wantStatus(http.StatusUnauthorized, "a previous password", s.previousPassword)
	n.wantStatus(http.StatusOK, "a token from before the upgrade", s.kept)
	n.wantStatus(http.StatusOK, "a token from after the upgrade", s.created)
	n.wantStatus(http.StatusOK, "a rotated token's new secret", s.newSecret)
	n.wantStatus(http.StatusOK, "a new password", s.newPassword)
	for caller, want := range map[string]int{s.kept: http.StatusOK, s.repairJob: http.StatusForbidden} {
		if status, text := n.try(caller, http.MethodGet, "/_jeton/check/shop/orders/orders", ""); status != want {
			n.t.Errorf("a call of shop/orders at %s: %d %s, want %d", n.name, status, text, want)
		}
	}
}

// searchInPage matches the page's command that finds newer records, before and after its feature level.
var searchInPage = regexp.MustCompile(`(?m)^\$ (.* plain\.backup \| jq .*level > )` + strconv.Itoa(latestLevel) + `\b(.*)$`)

// wantNewerRecords runs the page's command on the plain.backup in a directory.
func wantNewerRecords(t *testing.T, dir string, level int, want ...string) {
	t.Helper()
	if _, err := exec.LookPath("jq"); err != nil {
		t.Skip("jq is not installed")
	}
	found := searchInPage.FindStringSubmatch(testkit.ReadFile(t, repository+"/docs/operate/upgrade.md"))
	if found == nil {
		t.Fatalf("the page has no command that finds records above level %d; update the page or searchInPage", latestLevel)
	}
	search := exec.Command("sh", "-c", found[1]+strconv.Itoa(level)+found[2])
	search.Dir = dir
	out, err := search.CombinedOutput()
	if err != nil || !slices.Equal(strings.Fields(string(out)), want) {
		t.Fatalf("%s: %v\n%s\nwant %q", search, err, out, want)
	}
}
