package node_test

import (
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/internal/integrity"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/model/service"
	"jeton/node"
	"jeton/node/nodetest"
)

// goldenLevel17 is what a release has stored of feature levels 16 and 17, and of a fault that passes.
// test/releases describes the fields.
type goldenLevel17 struct {
	Written          time.Time
	Records, Unsaved map[string]json.RawMessage

	CallerToken  string `json:"caller_token"`
	Expires      time.Time
	Root         string
	PreviousRoot string `json:"previous_root"`
	GuardToken   string `json:"guard_token"`
	Callers      service.Callers

	ID           string
	LatestToken  string `json:"latest_token"`
	RevokedToken string `json:"revoked_token"`
}

// level17Directories are the archives of a lone node that starts without help.
var level17Directories = []string{"stopped", "killed", "compacted", "recovered", "resumed"}

// forEachReleaseSinceLevel17 is forEachRelease without the releases before feature level 17.
func forEachReleaseSinceLevel17(t *testing.T, test func(t *testing.T, release string, golden goldenLevel17)) {
	forEachRelease(t, func(t *testing.T, release string) {
		if slices.Contains([]string{"ce82578", "dda1b1e", "4dc7338", "63ae083e", "8e6a1936", "66b49c23", "a248c1ed"}, filepath.Base(release)) {
			return
		}
		golden := decoded[goldenLevel17](t, goldenFile(t, release, "level17.json"))
		if len(golden.Records) == 0 || len(golden.Unsaved) == 0 || len(golden.Callers.Callers) == 0 || golden.RevokedToken == "" {
			t.Fatalf("a part of level17.json is missing: %+v", golden)
		}
		test(t, release, golden)
	})
}

// goldenClinic is a lone node with a release's service clinic/charts. Its clock continues from a chosen time.
type goldenClinic struct {
	goldenLevel17
	t       *testing.T
	release string
	cluster *nodetest.Cluster
	node    *nodetest.Node
	log     *logBook
}

func (g goldenLevel17) prepare(t *testing.T, release string, now time.Time) goldenClinic {
	log, options := new(logBook), optionsAt(now)
	setClock := options.Tune
	options.Tune = func(name string, o *node.Options) {
		setClock(name, o)
		log.tune(name, o)
	}
	c := nodetest.StartWith(t, 0, options)
	c.Password = "golden-elastic"
	return goldenClinic{goldenLevel17: g, t: t, release: release, cluster: c, node: c.Prepare("node0"), log: log}
}

func (g goldenClinic) extract(kind string) {
	g.t.Helper()
	extract(g.t, filepath.Join(g.release, kind+".tar.gz"), g.node.Dir)
}

func (g goldenClinic) start() {
	g.t.Helper()
	g.node.Restart()
	g.cluster.WaitReady()
}

func (g goldenClinic) path(name string) string { return filepath.Join(story.DataDir(g.node), name) }

func (g goldenClinic) rename(from, to string) {
	g.t.Helper()
	if err := os.Rename(g.path(from), g.path(to)); err != nil {
		g.t.Fatal(err)
	}
}

// wantRules checks the three rules of clinic/charts. temporary is the status for the rule that lasts until Expires.
func (g goldenClinic) wantRules(temporary int) {
	g.t.Helper()
	for path, want := range map[string]int{"open": http.StatusOK, "temporary": temporary, "ended": http.StatusForbidden} {
		story.WantStatus(g.t, want, g.node.Do(http.MethodGet, "/_jeton/check/clinic/charts/"+path, "", nodetest.Bearer(g.CallerToken)), "GET /"+path)
	}
}

// verifiedRoot returns the root of clinic/charts, and checks that it verifies a guard's certificate for both hosts.
func (g goldenClinic) verifiedRoot() string {
	g.t.Helper()
	return goldenGuard{"clinic/charts", g.GuardToken}.verifiedRoot(g.t, g.node, g.Written, "charts.example", "archive.example")
}

func (g goldenClinic) wantRootKept() {
	g.t.Helper()
	if root := g.verifiedRoot(); root != g.Root {
		g.t.Errorf("the root is\n%s\nand the release had\n%s\nwhich had replaced\n%s", root, g.Root, g.PreviousRoot)
	}
}

// wantLatestChanges checks the last changes before the fault, and all earlier credentials.
func (g goldenClinic) wantLatestChanges() {
	g.t.Helper()
	story.WantStatus(g.t, http.StatusOK, g.node.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(g.LatestToken)), "the latest token")
	story.WantStatus(g.t, http.StatusUnauthorized, g.node.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(g.RevokedToken)), "a revoked token")
	g.wantRules(http.StatusOK)
	g.wantRootKept()
	wantGoldenCredentials(g.t, g.node, g.release, true)
}

func (g goldenClinic) wantResumed() {
	g.t.Helper()
	if id := g.node.ID(); id != g.ID {
		g.t.Errorf("the node has the ID %s, want %s", id, g.ID)
	}
	g.cluster.Eventually("the node to report its fault", func() error {
		if members := g.node.Do(http.MethodGet, story.Members, "").Body; !strings.Contains(members, "(that fault has passed)") {
			return errors.New(members)
		}
		return nil
	})
}

// goldenPlan has the fields of resumed.json that a later repair.json must take over.
type goldenPlan struct {
	ID, Key  string
	Promises integrity.Promises
}

func (g goldenLevel17) wantStored(t *testing.T, m *fsm.Machine) {
	t.Helper()
	var snapshot strings.Builder
	if _, err := m.Snapshot().WriteTo(&snapshot); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(snapshot.String(), "\n")
	wantGoldenLines(t, lines, g.Records)
	wantGoldenLines(t, lines, g.Unsaved)
	if got, want := storedCalls(m.Current(), "clinic/charts"), reportedCalls(g.Callers); !maps.Equal(got, want) {
		t.Errorf("clinic/charts has the calls %v, want %v", got, want)
	}
}

func TestTheGoldenFilesKeepEveryFieldOfLevels16And17(t *testing.T) {
	forEachReleaseSinceLevel17(t, func(t *testing.T, release string, golden goldenLevel17) {
		for _, kind := range level17Directories {
			t.Run(kind, func(t *testing.T) {
				_, _, m := readGolden(t, release, kind)
				golden.wantStored(t, m)
			})
		}
		wantGoldenBackups(t, release, golden.Records)
	})
}

func TestARuleExpiresAndAReplacedRootStaysInTheGoldenDataDirectories(t *testing.T) {
	testkit.Long(t)
	forEachReleaseSinceLevel17(t, func(t *testing.T, release string, golden goldenLevel17) {
		for _, kind := range level17Directories {
			t.Run(kind+" before the expiry", func(t *testing.T) {
				t.Parallel()
				testkit.Virtual(t, func(t *testing.T) {
					g := golden.prepare(t, release, golden.Written)
					g.extract(kind)
					g.start()
					g.wantRules(http.StatusOK)
					g.wantRootKept()
				})
			})
			t.Run(kind+" after the expiry", func(t *testing.T) {
				t.Parallel()
				testkit.Virtual(t, func(t *testing.T) {
					g := golden.prepare(t, release, golden.Expires)
					g.extract(kind)
					g.start()
					g.wantRules(http.StatusForbidden)
				})
			})
		}
	})
}

func TestARuleKeepsItsExpiryAndNoRootReturnsAfterAGoldenBackupIsRestored(t *testing.T) {
	testkit.Long(t)
	forEachReleaseSinceLevel17(t, func(t *testing.T, release string, golden goldenLevel17) {
		for file, passphrase := range map[string]string{"plain.backup": "", "sealed.backup": `{"passphrase":"golden-passphrase"}` + "\n"} {
			restore := func(t *testing.T, now time.Time) goldenClinic {
				c := nodetest.StartWith(t, 1, optionsAt(now))
				restoreGolden(t, c, passphrase+string(goldenFile(t, release, file)))
				return goldenClinic{goldenLevel17: golden, t: t, release: release, cluster: c, node: c.Nodes[0]}
			}
			t.Run(file+" before the expiry", func(t *testing.T) {
				t.Parallel()
				testkit.Virtual(t, func(t *testing.T) {
					g := restore(t, golden.Written)
					g.wantRules(http.StatusOK)
					if root := g.verifiedRoot(); root == golden.Root || root == golden.PreviousRoot {
						t.Error("the new cluster has a root of the previous cluster")
					}
				})
			})
			t.Run(file+" after the expiry", func(t *testing.T) {
				t.Parallel()
				testkit.Virtual(t, func(t *testing.T) { restore(t, golden.Expires).wantRules(http.StatusForbidden) })
			})
		}
	})
}

// The release's request for a repair may still commit, so the next plan must have the same ID and key.
func TestAGoldenNodeThatHasResumedKeepsItsPlanForTheNextFault(t *testing.T) {
	testkit.Long(t)
	forEachReleaseSinceLevel17(t, func(t *testing.T, release string, golden goldenLevel17) {
		testkit.Virtual(t, func(t *testing.T) {
			g := golden.prepare(t, release, golden.Written)
			g.extract("resumed")
			resumed := decoded[goldenPlan](t, goldenFile(t, g.path("resumed.json")))
			if resumed.ID == "" || resumed.Key == "" || resumed.Promises.LastIndex == 0 {
				t.Fatalf("a part of resumed.json is missing: %+v", resumed)
			}
			g.start()
			g.wantResumed()
			g.wantLatestChanges()

			g.rename("raft", "raft.away")
			testkit.Eventually(t, "the next plan", func() error {
				_, err := os.Stat(g.path("repair.json"))
				return err
			})
			next := decoded[goldenPlan](t, goldenFile(t, g.path("repair.json")))
			if next.ID != resumed.ID || next.Key != resumed.Key || !next.Promises.Keep(resumed.Promises) {
				t.Errorf("the next plan is %+v, and the release had %+v", next, resumed)
			}
			g.rename("raft.away", "raft")
			g.cluster.WaitReady()
			g.wantResumed()
		})
	})
}

func TestAGoldenNodeThatWaitsForItsLogResumesOnlyFromItsLatestFiles(t *testing.T) {
	testkit.Long(t)
	forEachReleaseSinceLevel17(t, func(t *testing.T, release string, golden goldenLevel17) {
		testkit.Virtual(t, func(t *testing.T) {
			g := golden.prepare(t, release, golden.Written)
			g.extract("log-away")
			older := t.TempDir()
			extract(t, filepath.Join(release, "recovered.tar.gz"), older)
			if err := os.CopyFS(g.path("raft"), os.DirFS(filepath.Join(older, "data", "raft"))); err != nil {
				t.Fatal(err)
			}
			testkit.WantError(t, g.node.TryStart(""), "it knows no other member")
			if !strings.Contains(g.log.String(), "it is an older copy") {
				t.Errorf("the node does not say why it refuses the files:\n%s", g.log.String())
			}

			g.rename("raft", "raft.older")
			g.rename("raft.away", "raft")
			g.start()
			g.wantResumed()
			g.wantLatestChanges()
		})
	})
}

// A recovery issues a certificate by the machine's clock, and the golden CA expires. So this test starts no node.
func TestAGoldenNodeIsRecoveredFromTheStateThatItSavedDuringItsFault(t *testing.T) {
	testkit.Long(t)
	forEachReleaseSinceLevel17(t, func(t *testing.T, release string, golden goldenLevel17) {
		testkit.Virtual(t, func(t *testing.T) {
			g := golden.prepare(t, release, golden.Written)
			g.extract("log-away")
			if err := os.RemoveAll(g.path("raft.away")); err != nil {
				t.Fatal(err)
			}
			if _, err := node.Recover(t.Context(), story.RecoverOptions(g.node)); err != nil {
				t.Fatal(err)
			}
			_, _, m := readStopped(t, g.node.Dir)
			golden.wantStored(t, m)
			for name, want := range map[string]bool{"latest": true, "revoked": false} {
				if _, exists := m.Current().ServiceToken("clinic/desk", name); exists != want {
					t.Errorf("the token %s exists: %t, want %t", name, exists, want)
				}
			}
		})
	})
}
