package node_test

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/raftstore"
	"jeton/fsm"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// forEachRelease runs the test with each directory that test/releases has written.
func forEachRelease(t *testing.T, test func(t *testing.T, release string)) {
	t.Parallel()
	files, err := filepath.Glob("testdata/releases/*/credentials.json")
	if err != nil || len(files) < 2 {
		t.Fatalf("golden directories %v: %v", files, err)
	}
	for _, file := range files {
		t.Run(filepath.Base(filepath.Dir(file)), func(t *testing.T) { test(t, filepath.Dir(file)) })
	}
}

// readGolden applies the snapshot and the log of a golden data directory to a new machine.
func readGolden(t *testing.T, release, kind string) (*raftstore.Store, raftstore.Contents, *fsm.Machine) {
	t.Helper()
	dir := t.TempDir()
	extract(t, filepath.Join(release, kind+".tar.gz"), dir)
	return readStopped(t, dir)
}

// readStopped is readGolden for the directory of a stopped node.
func readStopped(t *testing.T, dir string) (*raftstore.Store, raftstore.Contents, *fsm.Machine) {
	t.Helper()
	m := fsm.New()
	store, err := raftstore.OpenStopped(filepath.Join(dir, "data", "raft"), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })
	contents, err := store.Read(m)
	if err != nil {
		t.Fatal(err)
	}
	return store, contents, m
}

func goldenFile(t *testing.T, path ...string) []byte {
	t.Helper()
	return []byte(testkit.ReadFile(t, filepath.Join(path...)))
}

// loggedTypes returns the types of the commands in a log that was never compacted.
func loggedTypes(t *testing.T, store *raftstore.Store, last uint64) map[string]bool {
	t.Helper()
	types := map[string]bool{}
	for index := uint64(1); index <= last; index++ {
		var record raft.Log
		if err := store.Log.GetLog(index, &record); err != nil {
			t.Fatal(err)
		}
		if record.Type != raft.LogCommand {
			continue
		}
		entries, err := raftstore.Unpack(record.Data)
		if err != nil {
			t.Fatal(err)
		}
		for _, entry := range entries {
			types[fsm.NameOf(commandOf(t, entry))] = true
		}
	}
	return types
}

func commandOf(t *testing.T, entry []byte) fsm.Command {
	t.Helper()
	p, err := fsm.Decode(entry)
	if err != nil {
		t.Fatal(err)
	}
	return p.Command
}

func TestTheGoldenLogsHaveEveryCommandTypeOfTheirRelease(t *testing.T) {
	// A test of fsm ensures that these cover every type.
	examples, err := filepath.Glob("../fsm/testdata/entry/v1/*.bin")
	if err != nil || len(examples) == 0 {
		t.Fatalf("no golden entries: %v", err)
	}
	forEachRelease(t, func(t *testing.T, release string) {
		for _, kind := range []string{"stopped", "killed"} {
			store, contents, m := readGolden(t, release, kind)
			logged := loggedTypes(t, store, contents.LastIndex)
			// This one is never logged. Its result is the snapshot of a recovered node.
			_, _, recovered := readGolden(t, release, "recovered")
			logged["recover_cluster"] = len(recovered.Current().Lineage()) > 0
			// A release writes this one only after 90 days. Its golden entry in fsm stands in for it.
			logged["prune_calls"] = true
			for _, example := range examples {
				c := commandOf(t, goldenFile(t, example))
				if fsm.LevelOf(c) <= m.Current().Level() && !logged[fsm.NameOf(c)] {
					t.Errorf("%s has no %s", kind, fsm.NameOf(c))
				}
			}
		}
	})
}

// A snapshot has every record and the outcome of every command, so equal snapshots prove
// that this build makes the same of the log as the release did.
func TestAGoldenLogReplaysToTheSnapshotThatItsReleaseMadeOfIt(t *testing.T) {
	forEachRelease(t, func(t *testing.T, release string) {
		_, log, replayed := readGolden(t, release, "killed")
		later, compacted, restored := readGolden(t, release, "compacted")
		if log.SnapshotIndex != 0 || compacted.SnapshotIndex < replayed.Index() {
			t.Fatalf("snapshots at %d and %d, want none and one of the whole log", log.SnapshotIndex, compacted.SnapshotIndex)
		}
		// While a service has an outage time, a node writes its row whenever it runs.
		applyLogged(t, replayed, later, log.LastIndex+1, compacted.LastIndex)
		var got, want strings.Builder
		for m, text := range map[*fsm.Machine]*strings.Builder{replayed: &got, restored: &want} {
			if _, err := m.Snapshot().WriteTo(text); err != nil {
				t.Fatal(err)
			}
		}
		if got.String() != want.String() {
			t.Errorf("the log replays to\n%s\nand the release made\n%s", &got, &want)
		}
	})
}

// applyLogged applies the commands that a log has from the index first to the index last.
func applyLogged(t *testing.T, m *fsm.Machine, store *raftstore.Store, first, last uint64) {
	t.Helper()
	for index := first; index <= last; index++ {
		var record raft.Log
		if err := store.Log.GetLog(index, &record); err != nil {
			t.Fatal(err)
		}
		if record.Type != raft.LogCommand {
			continue
		}
		entries, err := raftstore.Unpack(record.Data)
		if err == nil {
			err = m.Apply(index, entries...)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// goldenCredential is how a release responded to a credential.
type goldenCredential struct {
	Authorization string
	Status        int
	Username      string
	Roles         []string
	Cluster       map[string]bool
}

// wantGoldenCredentials checks that each credential has the identity and the privileges that
// it had in the release, and then revokes the service tokens.
func wantGoldenCredentials(t *testing.T, n *nodetest.Node, release string, withFiles bool) {
	t.Helper()
	var credentials map[string]goldenCredential
	if err := json.Unmarshal(goldenFile(t, release, "credentials.json"), &credentials); err != nil {
		t.Fatal(err)
	}
	wantGoldenUsed(t, n, release)
	wantGoldenServices(t, n, release)
	wantGoldenPeople(t, n, release)
	for what, want := range credentials {
		if !withFiles && strings.HasPrefix(what, "file ") {
			continue
		}
		as := nodetest.Header("Authorization", want.Authorization)
		who := n.Do(http.MethodGet, story.WhoAmI, "", as)
		got := goldenCredential{Authorization: want.Authorization, Status: who.Status}
		if who.Status == http.StatusOK {
			has := n.Do(http.MethodPost, "/_security/user/_has_privileges", `{"cluster":["monitor","manage_token","manage_security"]}`, as)
			for _, body := range []string{who.Body, has.Body} {
				if err := json.Unmarshal([]byte(body), &got); err != nil {
					t.Fatal(err)
				}
			}
		}
		if len(got.Roles) == 0 {
			got.Roles = nil
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, want %+v", what, got, want)
		}
		if token, ok := who.JSON(t)["token"].(map[string]any); ok && token["type"] == "_service_account_index" {
			account := "/_security/service/" + want.Username
			story.WantStatus(t, http.StatusOK, n.Do(http.MethodGet, account, ""), "the account of "+what)
			story.WantStatus(t, http.StatusOK, n.Do(http.MethodDelete, account+"/credential/token/"+token["name"].(string), ""), "the revocation of "+what)
			story.WantStatus(t, http.StatusUnauthorized, n.Do(http.MethodGet, story.WhoAmI, "", as), what+" after its revocation")
			if !strings.HasPrefix(want.Username, "elastic/") {
				roles, _ := json.Marshal(want.Roles)
				story.WantStatus(t, http.StatusOK, n.Do(http.MethodPut, account, `{"roles":`+string(roles)+`}`), "a change of the account of "+what)
			}
		}
	}
	for path, part := range map[string]string{
		"/_security/role/reader":    "logs-*",
		"/_security/user/ada":       "Zoë",
		"/_security/privilege":      "data:read/*",
		"/_security/_query/service": "apps/disabled",
	} {
		if a := n.Do(http.MethodGet, path, ""); a.Status != http.StatusOK || !strings.Contains(a.Body, part) {
			t.Errorf("%s: %d %s, want %q", path, a.Status, a.Body, part)
		}
	}
}

// wantGoldenUsed checks that what works only once has still been used, or has still not been.
func wantGoldenUsed(t *testing.T, n *nodetest.Node, release string) {
	t.Helper()
	if name := filepath.Base(release); name == "ce82578" || name == "dda1b1e" { // before feature level 3
		return
	}
	var used struct {
		UsedJWT    string `json:"used_jwt"`
		UnusedJWT  string `json:"unused_jwt"`
		RevokedKey string `json:"revoked_key_sha256"`
	}
	if err := json.Unmarshal(goldenFile(t, release, "used.json"), &used); err != nil {
		t.Fatal(err)
	}
	exchange := func(jwt string) nodetest.Answer {
		return n.Do(http.MethodPost, "/oauth2/token", "grant_type=urn:ietf:params:oauth:grant-type:jwt-bearer&assertion="+jwt,
			nodetest.Header("Content-Type", "application/x-www-form-urlencoded"), nodetest.Header("Authorization", ""))
	}
	story.WantStatus(t, http.StatusOK, exchange(used.UnusedJWT), "an unused single-use JWT")
	for _, jwt := range []string{used.UsedJWT, used.UnusedJWT} {
		if a := exchange(jwt); a.Status != http.StatusBadRequest || !strings.Contains(a.Body, "already used") {
			t.Errorf("a used JWT: %d %s", a.Status, a.Body)
		}
	}
	again := n.Do(http.MethodPost, "/_security/service/_import", `{"keys":[{"account":"apps/legacy","name":"again","sha256":"`+used.RevokedKey+`"}]}`)
	if !strings.Contains(again.Body, `"retired":1`) {
		t.Errorf("a second import of a revoked key: %d %s", again.Status, again.Body)
	}
}

func TestANodeServesTheGoldenDataDirectoriesAsTheirReleaseDid(t *testing.T) {
	testkit.Long(t)
	forEachRelease(t, func(t *testing.T, release string) {
		for _, kind := range []string{"stopped", "killed", "compacted", "recovered"} {
			t.Run(kind, func(t *testing.T) {
				t.Parallel()
				testkit.Virtual(t, func(t *testing.T) {
					var later clock // after the certificates in the directory have expired
					later.pass(2 * 365 * 24 * time.Hour)
					c := nodetest.StartWith(t, 0, nodetest.Options{Settings: []string{"xpack.security.authc.token.enabled=true"}, Tune: later.tune})
					c.Password = "golden-elastic"
					n := c.Prepare("node0")
					extract(t, filepath.Join(release, kind+".tar.gz"), n.Dir)
					n.Restart()
					c.WaitReady()
					wantGoldenCredentials(t, n, release, true)
				})
			})
		}
	})
}

// restoreGolden also gives elastic the password of the golden files, which no restore does.
func restoreGolden(t *testing.T, c *nodetest.Cluster, body string) {
	t.Helper()
	story.Must(t, c.Nodes[0], http.MethodPost, story.RestorePath, body)
	story.Must(t, c.Nodes[0], http.MethodPut, "/_security/user/elastic/_password", `{"password":"golden-elastic"}`)
	c.Password = "golden-elastic"
}

func TestTheGoldenBackupsAreRestored(t *testing.T) {
	testkit.Long(t)
	forEachRelease(t, func(t *testing.T, release string) {
		for file, passphrase := range map[string]string{"plain.backup": "", "sealed.backup": `{"passphrase":"golden-passphrase"}` + "\n"} {
			t.Run(file, func(t *testing.T) {
				t.Parallel()
				testkit.Virtual(t, func(t *testing.T) {
					c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.authc.token.enabled=true"}})
					n := c.Nodes[0]
					restoreGolden(t, c, passphrase+string(goldenFile(t, release, file)))
					wantGoldenCredentials(t, n, release, false)
				})
			})
		}
	})
}
