//go:build unix

package callers_test

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/testkit"
)

func TestOnlyReplaceMovesRunningProcessesToADifferentCluster(t *testing.T) {
	for name, start := range testkit.Sample(2, map[string][2]func(*testing.T) *site{
		"plain to plain": {plainSite, plainSite}, "plain to TLS": {plainSite, loneSite},
		"TLS to plain": {loneSite, plainSite}, "TLS to TLS": {loneSite, loneSite},
	}) {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				staging, production := start[0](t), start[1](t)
				staging.admin.Succeeds(createService + " --outage 1h")
				production.ann.Succeeds(createService)
				dirs := map[string]string{"shop/orders/a": staging.enroll("shop/orders/a"), "shop/web/a": staging.enroll("shop/web/a")}
				call, _ := staging.serve(dirs["shop/orders/a"], dirs["shop/web/a"])
				fixed := commandtest.Start(t, nil, "proxy", "shop/orders=0", "--to", "shop/orders=http://127.0.0.1:1", "--identity", dirs["shop/web/a"], "--url", staging.cluster.Nodes[0].URL())
				fixed.Ready()
				for token, dir := range dirs {
					m := production.machine(production.ann.Succeeds("jeton token create --enroll " + token).Stdout)
					m.Exits(1, "jeton enroll "+dir, "a working identity of a different cluster", "--replace")
					staging.wantStatus(http.StatusOK, staging.file(dir, "token"))
					m.Succeeds("jeton enroll --replace " + dir)
				}
				time.Sleep(11 * time.Minute)
				call()
				production.admin.Succeeds("jeton fleet list", "guard", "proxy")
				for _, s := range []*site{staging, production} {
					// The search is incomplete if a guard has left before its last report.
					if audit := s.admin.Do("jeton audit -o json").Stdout; !strings.Contains(audit, "create_service_token") || strings.Contains(audit, "authentication_failed") {
						t.Errorf("a cluster has received a token of the other:\n%s", audit)
					}
				}
				heard := strings.HasPrefix(staging.cluster.Nodes[0].URL(), "http:") // the guard no longer trusts the previous CA
				if said := staging.admin.Succeeds("jeton token revoke shop/web/a"); heard && strings.Contains(said.Stderr, "may admit") {
					t.Errorf("the guard has kept its outage time in the previous cluster:\n%s", said.Text())
				}
				staging.wantStatus(http.StatusUnauthorized, staging.file(dirs["shop/web/a"], "token"))
				testkit.WantIn(t, staging.admin.Do("jeton audit -o json").Stdout, "authentication_failed") // so the search above would have found such a token
			})
		})
	}
}

func loneSite(t *testing.T) *site { return tlsSite(t, 1) }

func TestAnIdentityThatMayStillWorkNeedsReplace(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		staging, production := loneSite(t), loneSite(t)
		earlier, revoked, unreachable := staging.enroll("shop/web/earlier"), staging.enroll("shop/web/revoked"), staging.enroll("shop/web/unreachable")
		paste := func(name string) commandtest.Terminal {
			return production.machine(production.ann.Succeeds("jeton token create --enroll shop/web/" + name).Stdout)
		}
		if err := os.Remove(earlier + "/cluster.json"); err != nil {
			t.Fatal(err)
		}
		paste("earlier").Exits(1, "jeton enroll "+earlier, "a working identity")
		staging.ann.Succeeds("jeton token revoke shop/web/revoked")
		paste("revoked").Succeeds("jeton enroll "+revoked, "warning: replacing an identity")
		staging.cluster.Nodes[0].Stop()
		paste("unreachable").Exits(1, "jeton enroll "+unreachable, "does not answer", "--replace")
	})
}

func TestARecoveryLocksNoMachineOut(t *testing.T) {
	tell(t, 1, func(s *site) {
		s.ann.Succeeds(createService)
		survivor, asleep := s.cluster.Nodes[0], s.enroll("shop/web/asleep")
		call, _ := s.serve(s.enroll("shop/orders/a"), s.enroll("shop/web/a"))
		survivor.Stop()
		s.machine("").Succeeds("jeton node recover --confirm --config " + filepath.Join(survivor.Dir, "config") + " -E path.data=" + filepath.Join(survivor.Dir, "data"))
		survivor.RestartAtSameAddress()
		s.cluster.WaitReady()
		s.addNode()
		time.Sleep(3 * time.Minute)
		s.leave(survivor)
		time.Sleep(loginLifetime + time.Minute)
		call()
		s.machine(s.ann.Succeeds("jeton token rotate shop/web/asleep --enroll").Stdout).Succeeds("jeton enroll " + asleep)
	})
}

func TestAnInterruptedReplacementSendsNoTokenUntilItIsRepeated(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		staging, production := plainSite(t), plainSite(t)
		dir := staging.enroll("shop/web/a")
		obstacle := dir + "/cluster.json"
		if err := errors.Join(os.Remove(obstacle), os.Mkdir(obstacle, 0o700)); err != nil {
			t.Fatal(err)
		}
		m := production.machine(production.ann.Succeeds("jeton token create shop/web/a --enroll").Stdout)
		m.Exits(1, "jeton enroll --replace "+dir, "again with the same string")
		m.Exits(1, "jeton token renew --identity "+dir, "was interrupted")
		if err := os.Remove(obstacle); err != nil {
			t.Fatal(err)
		}
		m.Succeeds("jeton enroll --replace " + dir)
		production.wantStatus(http.StatusOK, production.file(dir, "token"))
	})
}

func TestACommandAtARestoredCopyDoesNotMoveTheDirectory(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		production, drill := loneSite(t), loneSite(t)
		dir, backup := production.enroll("shop/web/a"), filepath.Join(t.TempDir(), "backup")
		production.admin.Succeeds("jeton backup save " + backup)
		drill.admin.Succeeds("jeton backup restore --yes " + backup)
		drill.machine("").Succeeds("jeton token renew --identity " + dir + " --url " + drill.cluster.Nodes[0].URL() + " --cacert " + drill.caFile)
		production.wantURLs(dir, production.cluster.Nodes[0].URL())
	})
}
