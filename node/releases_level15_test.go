package node_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
	"jeton/protect/lending"
)

// goldenLevel15 is what a release has stored of feature levels 13 to 15. test/releases describes the fields.
type goldenLevel15 struct {
	Written                       time.Time
	Records, Unsaved, Unrecovered map[string]json.RawMessage

	Root       string
	GuardToken string `json:"guard_token"`

	IDs          map[string]string
	MissedToken  string `json:"missed_token"`
	RevokedToken string `json:"revoked_token"`
}

// forEachReleaseSinceLevel15 is forEachRelease without the releases before feature level 15.
func forEachReleaseSinceLevel15(t *testing.T, test func(t *testing.T, release string, golden goldenLevel15)) {
	forEachRelease(t, func(t *testing.T, release string) {
		if slices.Contains([]string{"ce82578", "dda1b1e", "4dc7338", "63ae083e", "8e6a1936", "66b49c23"}, filepath.Base(release)) {
			return
		}
		golden := decoded[goldenLevel15](t, goldenFile(t, release, "level15.json"))
		if len(golden.Records) == 0 || len(golden.Unsaved) == 0 || len(golden.Unrecovered) == 0 || golden.RevokedToken == "" {
			t.Fatalf("a part of level15.json is missing: %+v", golden)
		}
		test(t, release, golden)
	})
}

// optionsAt makes a cluster's clock continue from the given time, whatever the date is.
func optionsAt(now time.Time) nodetest.Options {
	var then clock
	then.pass(time.Until(now))
	return nodetest.Options{Settings: []string{story.TokenServiceOn}, Tune: then.tune}
}

func (g goldenLevel15) verifiedRoot(t *testing.T, n *nodetest.Node) string {
	t.Helper()
	return goldenGuard{"bank/vault", g.GuardToken}.verifiedRoot(t, n, g.Written, "vault.example")
}

// goldenGuard is a service with automatic TLS, and a token of that service's account.
type goldenGuard struct{ service, token string }

// verifiedRoot returns the service's root, and checks that it verifies the certificate that the node gives a guard.
// The node's clock must have started at written.
func (g goldenGuard) verifiedRoot(t *testing.T, n *nodetest.Node, written time.Time, hosts ...string) string {
	t.Helper()
	root, _ := story.Must(t, n, http.MethodGet, "/_jeton/service/"+g.service+"/_root", "").JSON(t)["root"].(string)
	certificate := g.certificate(t, n)
	for _, host := range hosts {
		if _, err := certificate.Verify(x509.VerifyOptions{DNSName: host, Roots: testkit.CertPool(root), CurrentTime: written.Add(30 * time.Minute)}); err != nil {
			t.Errorf("the guard's certificate from %s: %v", n.Name, err)
		}
	}
	return strings.TrimSpace(root)
}

// certificate speaks the guard protocol itself.
func (g goldenGuard) certificate(t *testing.T, n *nodetest.Node) *x509.Certificate {
	t.Helper()
	send := func(r lending.Request) (response lending.Response) {
		body, _ := json.Marshal(r) // strings and numbers
		a := story.Must(t, n, http.MethodPost, "/_jeton/service/"+g.service+"/_lease", string(body), nodetest.Bearer(g.token))
		story.Decode(t, a.Body, &response)
		return response
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	public, _ := x509.MarshalPKIXPublicKey(key.Public()) // it supports P-256
	var certificate *x509.Certificate
	testkit.Eventually(t, "the guard's certificate", func() (err error) {
		opened := send(lending.Request{Level: 15, TLS: &lending.CertificateRequest{Key: public}})
		send(lending.Request{Session: opened.Session, End: true})
		if opened.TLS == nil || opened.TLS.DER == nil {
			return fmt.Errorf("the response has %+v", opened.TLS)
		}
		certificate, err = x509.ParseCertificate(opened.TLS.DER)
		return err
	})
	return certificate
}

// wantRootKept checks that a caller which has the release's root still trusts the service's guards.
func (g goldenLevel15) wantRootKept(t *testing.T, n *nodetest.Node) {
	t.Helper()
	if root := g.verifiedRoot(t, n); root != g.Root {
		t.Errorf("%s has the root\n%s\nand the release had\n%s", n.Name, root, g.Root)
	}
}

func TestTheGoldenDataDirectoriesKeepEveryFieldOfLevels13To15(t *testing.T) {
	forEachReleaseSinceLevel15(t, func(t *testing.T, release string, golden goldenLevel15) {
		for _, kind := range []string{"stopped", "killed", "compacted", "recovered"} {
			t.Run(kind, func(t *testing.T) {
				_, _, m := readGolden(t, release, kind)
				var snapshot strings.Builder
				if _, err := m.Snapshot().WriteTo(&snapshot); err != nil {
					t.Fatal(err)
				}
				lines := strings.Split(snapshot.String(), "\n")
				wantGoldenLines(t, lines, golden.Records)
				wantGoldenLines(t, lines, golden.Unsaved)
				if kind != "recovered" {
					wantGoldenLines(t, lines, golden.Unrecovered)
				}
			})
		}
	})
}

func TestAServiceKeepsItsRootInTheGoldenDataDirectories(t *testing.T) {
	testkit.Long(t)
	forEachReleaseSinceLevel15(t, func(t *testing.T, release string, golden goldenLevel15) {
		for _, kind := range []string{"stopped", "killed", "compacted", "recovered"} {
			t.Run(kind, func(t *testing.T) {
				t.Parallel()
				testkit.Virtual(t, func(t *testing.T) {
					c := nodetest.StartWith(t, 0, optionsAt(golden.Written))
					c.Password = "golden-elastic"
					n := c.Prepare("node0")
					extract(t, filepath.Join(release, kind+".tar.gz"), n.Dir)
					n.Restart()
					c.WaitReady()
					golden.wantRootKept(t, n)
				})
			})
		}
	})
}

func TestAServiceKeepsAutomaticTLSUnderANewRootAfterAGoldenBackupIsRestored(t *testing.T) {
	testkit.Long(t)
	forEachReleaseSinceLevel15(t, func(t *testing.T, release string, golden goldenLevel15) {
		for file, passphrase := range map[string]string{"plain.backup": "", "sealed.backup": `{"passphrase":"golden-passphrase"}` + "\n"} {
			t.Run(file, func(t *testing.T) {
				t.Parallel()
				testkit.Virtual(t, func(t *testing.T) {
					c := nodetest.StartWith(t, 1, optionsAt(golden.Written))
					n := c.Nodes[0]
					restoreGolden(t, c, passphrase+string(goldenFile(t, release, file)))
					if service := story.Must(t, n, http.MethodGet, "/_jeton/service/bank/vault", "").Body; !strings.Contains(service, `"tls":"auto"`) {
						t.Errorf("the service is %s", service)
					}
					if golden.verifiedRoot(t, n) == golden.Root {
						t.Error("the new cluster has the previous cluster's root")
					}
				})
			})
		}
	})
}

func TestAGoldenClusterFinishesTheRepairThatItsReleaseBegan(t *testing.T) {
	testkit.Long(t)
	forEachReleaseSinceLevel15(t, func(t *testing.T, release string, golden goldenLevel15) {
		testkit.Virtual(t, func(t *testing.T) {
			c := nodetest.Declare(t, 3, optionsAt(golden.Written)) // the nodes find each other's new addresses in the seed hosts
			c.Password = "golden-elastic"
			healthy, repaired, waiting := c.Nodes[0], c.Nodes[1], c.Nodes[2]
			for i, kind := range []string{"member-healthy", "member-repaired", "member-waiting"} {
				extract(t, filepath.Join(release, kind+".tar.gz"), c.Nodes[i].Dir)
			}
			var plan struct{ ID string }
			if err := json.Unmarshal(goldenFile(t, story.DataDir(waiting), "repair.json"), &plan); err != nil {
				t.Fatal(err)
			}
			damagedLog := goldenFile(t, story.LogFile(waiting))

			c.StartAll(healthy, repaired)
			starting := waiting.Begin()
			c.Eventually("the health to report both members", func() error {
				health := c.Leader().Do(http.MethodGet, story.ClusterHealth, "").Body + c.Leader().Do(http.MethodGet, story.Members, "").Body
				if !strings.Contains(health, "autopilot.repair is false") || !strings.Contains(health, "repaired itself") {
					return fmt.Errorf("it is %s", health)
				}
				return nil
			})
			if status, text := starting.Readiness(); status != http.StatusServiceUnavailable {
				t.Errorf("the readiness of the damaged node: %d %s", status, text)
			}

			story.Must(t, c.Leader(), http.MethodPut, story.ClusterSettings, `{"persistent":{"autopilot.repair":true}}`)
			starting.Wait()
			c.WaitReady()
			story.WantOneCluster(t, c, 3)
			for n, id := range map[*nodetest.Node]string{healthy: golden.IDs["member-healthy"], repaired: golden.IDs["member-repaired"], waiting: plan.ID} {
				if n.ID() != id {
					t.Errorf("%s has the ID %s, want %s", n.Name, n.ID(), id)
				}
				story.WantStatus(t, http.StatusOK, n.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(golden.MissedToken)), "the newest token at "+n.Name)
				story.WantStatus(t, http.StatusUnauthorized, n.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(golden.RevokedToken)), "a revoked token at "+n.Name)
				golden.wantRootKept(t, n)
			}
			if kept := goldenFile(t, story.DataDir(waiting), "raft", "damaged-"+golden.IDs["member-waiting"], "raft.db"); !slices.Equal(kept, damagedLog) {
				t.Error("the node has changed its damaged log")
			}
			wantGoldenCredentials(t, waiting, release, false)
		})
	})
}
