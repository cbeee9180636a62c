package releases

import (
	"net/http"
	"net/url"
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

// newerField is a field that a service uses, and that releases below its feature level do not know.
type newerField struct {
	level   int
	service string
	// add and remove are flags of `jeton service update`.
	add, remove []string
}

var newerFields = []newerField{
	{17, "shop/orders", []string{"--rule", "incident-42: accounts=ops/repair expires=4h"}, []string{"--remove-rule", "incident-42"}},
	{17, "shop/search", []string{"--tls-host", "old.example"}, []string{"--tls-host", ""}},
	{15, "shop/stock", []string{"--tls", "auto"}, []string{"--tls", ""}},
}

func TestAnUpgradedClusterReturnsToTheSeventhReleaseWithAFreshBackup(t *testing.T) {
	wantReturnWithAFreshBackup(t, release(t, seventhRelease), seventhLevel, current(t))
}

func TestAnUpgradedClusterReturnsToTheSixthReleaseWithAFreshBackup(t *testing.T) {
	wantReturnWithAFreshBackup(t, release(t, sixthRelease), sixthLevel, current(t))
}

func TestAClusterOfTheLatestReleaseReturnsToTheSeventhReleaseWithAFreshBackup(t *testing.T) {
	wantReturnWithAFreshBackup(t, release(t, seventhRelease), seventhLevel, release(t, latestRelease))
}

func wantReturnWithAFreshBackup(t *testing.T, old string, oldLevel int, next string) {
	nodes := newCluster(t, old)
	first := nodes[0]
	s := newShop(first, old)
	for _, n := range nodes {
		n.stop()
		n.start(next)
		n.waitGreen(next)
	}
	first.until("has raised its feature level", func() bool { return first.clusterLevel() >= latestLevel })
	s.changeAccess(first, next)
	first.command(next, "settings", "set", "auth.consistency=quorum", "autopilot.replace_slow_leader=false", "service_token.max_lifetime=90d")
	first.write("pass.txt", "a long passphrase")
	save := func() {
		first.command(next, "backup", "save", "back.backup", "--force", "--passphrase-file", "pass.txt")
	}
	restore := []string{"backup", "restore", first.path("back.backup"), "--passphrase-file", first.path("pass.txt")}

	// Each newer field prevents the restore, until the operator has found and removed that field.
	rehearsal := newNode(t, "rehearsal")
	rehearsal.bootstrap(old)
	for _, f := range newerFields {
		first.command(next, append([]string{"service", "update", f.service}, f.add...)...)
		save()
		if f.level > oldLevel {
			rehearsal.wantRestoreRefused(old, restore, s.kept)
			first.wantNewerRecords(oldLevel, f.service)
			first.command(next, append([]string{"service", "update", f.service}, f.remove...)...)
			save()
		}
		first.wantNewerRecords(oldLevel)
	}
	rehearsal.stop()
	records, ca := first.command(next, "export"), first.command(next, "ca", "cert")

	// The same machines form a new cluster of the older release.
	for _, n := range nodes {
		n.stop()
		must(t, os.Rename(n.path("data"), n.path("data.newer")))
	}
	first.bootstrap(old)
	for _, n := range nodes[1:] {
		n.start(old, "--join", first.command(old, "node", "join-token"))
	}
	first.waitGreen(old)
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
	old, next := release(t, seventhRelease), current(t)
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

// This is why the page says to wait after a change of oauth.audiences.
func TestTheSeventhReleaseDoesNotRestrictATokenWhoseAudienceWasListedLater(t *testing.T) {
	old, next := release(t, seventhRelease), current(t)
	upgraded, returned := newNode(t, "upgraded"), newNode(t, "returned")
	upgraded.bootstrap(next)
	s := newShop(upgraded, next)
	grant := url.Values{"grant_type": {"client_credentials"}, "resource": {"https://orders.example"}}.Encode()
	access := "Bearer " + upgraded.as(basic("shop/web", strings.TrimPrefix(s.kept, "Bearer ")), http.MethodPost, "/oauth2/token", grant).AccessToken
	upgraded.command(next, "settings", "set", "oauth.audiences=https://orders.example")
	upgraded.wantStatus(http.StatusUnauthorized, "an access token for a listed audience", access)
	upgraded.command(next, "backup", "save", "back.backup")

	returned.bootstrap(old)
	returned.command(old, "backup", "restore", upgraded.path("back.backup"))
	returned.wantStatus(http.StatusOK, "an access token for a listed audience", access)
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

// wantRestoreRefused checks that the node refuses a restore and its dry run, and takes nothing from the backup.
func (n *node) wantRestoreRefused(program string, restore []string, tokenOfBackup string) {
	n.t.Helper()
	contents := func() string {
		return n.command(program, "export") + n.command(program, "ca", "cert") + string(n.get("/_cluster/settings"))
	}
	before := contents()
	for _, args := range [][]string{slices.Concat(restore, []string{"--dry-run"}), restore} {
		const refusal = "not all members of the cluster support this change, and nothing was changed"
		if _, stderr, err := n.tryCommand(program, args...); err == nil || !strings.Contains(stderr, refusal) {
			n.t.Fatalf("jeton %s: %v, want %q in:\n%s", strings.Join(args, " "), err, refusal, stderr)
		}
	}
	if after := contents(); after != before {
		n.t.Errorf("a refused restore has changed\n%s\nto\n%s", before, after)
	}
	n.wantStatus(http.StatusUnauthorized, "a token of a refused backup", tokenOfBackup)
}

// searchInPage matches the page's command that finds newer records, before and after its feature level.
var searchInPage = regexp.MustCompile(`(?m)^\$ (.* back\.backup \| jq .*level > )\d+(.*)$`)

// wantNewerRecords runs the page's command on the node's back.backup. That command needs jq.
func (n *node) wantNewerRecords(level int, want ...string) {
	n.t.Helper()
	found := searchInPage.FindStringSubmatch(testkit.ReadFile(n.t, repository+"/docs/operate/upgrade.md"))
	if found == nil {
		n.t.Fatal("the page has no command that finds newer records; update searchInPage")
	}
	search := exec.Command("sh", "-c", found[1]+strconv.Itoa(level)+found[2])
	search.Dir = n.dir
	out, err := search.CombinedOutput()
	if err != nil || !slices.Equal(strings.Fields(string(out)), want) {
		n.t.Fatalf("%s: %v\n%s\nwant %q", search, err, out, want)
	}
}
