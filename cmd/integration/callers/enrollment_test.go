//go:build unix

package callers_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/program"
	"jeton/cmd/internal/commandtest"
	"jeton/internal/system/machine"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
)

func TestAMachineMakesItsSecretAndItsLifetimeBeginsThen(t *testing.T) {
	tell(t, 3, func(s *site) {
		created := s.ann.Succeeds("jeton token create shop/web/host1 --enroll --expires 10m", "give this string to 'jeton enroll")
		s.ann.Succeeds("jeton token show shop/web/host1", "(not enrolled)", "the string works until")
		time.Sleep(11 * time.Minute) // longer than the lifetime

		dir := s.newDirectory()
		enrolled := s.machine(created.Stdout).Succeeds("jeton enroll "+dir, "enrolled shop/web/host1", cli.Minute(time.Now().Add(10*time.Minute).UnixMilli()))
		value := s.file(dir, "token")
		s.wantStatus(http.StatusOK, value)
		if strings.Contains(created.Text()+enrolled.Text(), value) || strings.Count(s.file(dir, "url"), "https://") != 3 {
			s.Errorf("somebody has seen the secret, or the machine lacks a node: %s%s%s", created.Text(), enrolled.Text(), s.file(dir, "url"))
		}
		for path, want := range map[string]os.FileMode{dir: 0o700, dir + "/token": 0o600} {
			if info, err := os.Stat(path); err != nil || info.Mode().Perm() != want {
				s.Errorf("%s: %v, %v, want the mode %o", path, info, err, want)
			}
		}
		s.ann.Succeeds("jeton token list shop/web", "(renewable)", "127.0.0.1:", "(enrollment string: ann)")
		s.admin.Succeeds("jeton audit --only changes", "enrolled a machine at 127.0.0.1:")

		s.cluster.Nodes[0].Stop() // the only one that ann knows
		time.Sleep(6 * time.Minute)
		s.machine("").Succeeds("jeton token renew --identity "+dir, "renewed shop/web/host1")
	})
}

func TestAStringOnlyEnrollsAndIsInNoBackupOrLog(t *testing.T) {
	tell(t, 1, func(s *site) {
		text := strings.TrimSpace(s.ann.Succeeds("jeton token create shop/web/host1 --enroll").Stdout)
		e, err := token.ParseEnrollment(text)
		if err != nil {
			s.Fatal(err)
		}
		s.wantStatus(http.StatusUnauthorized, text)
		s.wantStatus(http.StatusUnauthorized, e.Bearer.Encode())
		n := s.cluster.Leader()
		asItsOwnSecret := fmt.Sprintf(`{"enrollment_string":%q,"hash":%q}`, text, token.HashFast(e.Secret).Text())
		story.WantStatus(s.T, http.StatusBadRequest, n.Do(http.MethodPost, "/_jeton/enrollment", asItsOwnSecret), "keeping the string's secret")
		n.Do(http.MethodGet, "/_security/user/"+text, "")
		if audit := s.admin.Succeeds("jeton audit -o json").Stdout; strings.Contains(audit, text[:80]) {
			s.Errorf("the audit log has the string:\n%s", audit)
		}

		backup := filepath.Join(s.TempDir(), "backup")
		s.admin.Succeeds("jeton backup save " + backup)
		s.admin.Succeeds("jeton backup restore --yes " + backup)
		s.machine(text).Exits(64, "jeton enroll "+text, "on stdin")
		s.ann.Input(text).Succeeds("jeton token inspect --value-file -", "enrollment string", "valid")
		s.ann.Input(text).Succeeds("jeton token revoke --value-file -", "revoked on all nodes")
		s.admin.Succeeds("jeton backup restore --yes --bring-back " + backup)
		s.machine(text).Exits(1, "jeton enroll "+s.newDirectory(), "does not know this enrollment string")
		s.ann.Succeeds("jeton token show shop/web/host1", "the string no longer works")
	})
}

func TestASecondMachineIsRefusedAndReported(t *testing.T) {
	tell(t, 1, func(s *site) {
		m, dir := s.machine(s.ann.Succeeds("jeton token create shop/web/host1 --enroll --enroll-within 15m --expires 15m").Stdout), s.newDirectory()
		m.Succeeds("jeton enroll " + dir)
		time.Sleep(10 * time.Minute)
		m.Succeeds("jeton token renew --identity "+dir, "renewed")
		m.Succeeds("jeton enroll "+dir, "already enrolled")
		if status := s.admin.Succeeds("jeton status"); strings.Contains(status.Text(), "two holders") {
			s.Fatalf("repeating the command counts as a second machine:\n%s", status.Text())
		}

		time.Sleep(8 * time.Minute) // the string has expired too, but its owner must learn that somebody has used it
		m.Exits(1, "jeton enroll "+s.newDirectory(), "has already enrolled with this string", "--enroll --grace 0")
		s.wantStatus(http.StatusOK, s.file(dir, "token"))
		s.ann.Succeeds("jeton token list shop/web", "has two holders", "a second machine at 127.0.0.1:")
		s.ann.Input(m.Stdin).Exits(1, "jeton token revoke --value-file -", "has already enrolled")

		s.ann.Succeeds("jeton token rotate shop/web/host1 --enroll --grace 0")
		m.Exits(1, "jeton token renew --identity "+dir, "jeton token rotate shop/web/host1 --enroll")
	})
}

// lossy is a network that loses all responses once a request of some size has been sent.
type lossy struct {
	machine.Network
	sent atomic.Bool
}

type lossyConn struct {
	net.Conn
	network *lossy
	writes  int
}

func (l *lossy) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	c, err := l.Network.DialContext(ctx, network, address)
	return &lossyConn{Conn: c, network: l}, err
}

func (c *lossyConn) Write(p []byte) (int, error) {
	if c.writes++; c.writes > 1 && len(p) > 800 { // the first is the handshake
		c.network.sent.Store(true)
	}
	return c.Conn.Write(p)
}

func (c *lossyConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.network.sent.Load() {
		time.Sleep(time.Second) // for the node to finish
		return 0, errors.New("the connection was lost")
	}
	return n, err
}

func TestALostResponseIsHarmlessEvenAfterTheStringHasExpired(t *testing.T) {
	tell(t, 1, func(s *site) {
		text, dir, on := s.ann.Succeeds("jeton token create shop/web/host1 --enroll --enroll-within 5m").Stdout, s.newDirectory(), testkit.Machine(s.T)
		on.Network = &lossy{Network: on.Network}
		var out testkit.Log
		p := &cli.Program{Stdin: strings.NewReader(text), Stdout: &out, Stderr: &out, Machine: on}
		if code := program.Run(s.Context(), p, []string{"jeton", "enroll", dir}); code != 1 || out.Count("again with the same string") != 1 {
			s.Fatalf("exit code %d: %s", code, &out)
		}
		s.ann.Succeeds("jeton token list shop/web", "(renewable)")
		s.machine("").Exits(1, "jeton token renew --identity "+dir, "is not enrolled")

		time.Sleep(10 * time.Minute)
		s.machine(text).Succeeds("jeton enroll "+dir, "enrolled shop/web/host1")
		s.wantStatus(http.StatusOK, s.file(dir, "token"))
		if list := s.ann.Succeeds("jeton token list shop/web"); strings.Contains(list.Text(), "two holders") {
			s.Error(list)
		}
	})
}

func TestARotationRepairsAMachineThatSleptTooLong(t *testing.T) {
	tell(t, 1, func(s *site) {
		dir := s.enroll("shop/web/host1 --expires 10m")
		time.Sleep(15 * time.Minute)
		s.machine("").Exits(1, "jeton proxy shop/orders=0 --identity "+dir, "jeton token rotate shop/web/host1 --enroll")
		s.machine(s.ann.Succeeds("jeton token rotate shop/web/host1 --enroll").Stdout).Succeeds("jeton enroll " + dir)
		s.wantStatus(http.StatusOK, s.file(dir, "token"))
	})
}

func TestATokenThatAPersonDeliveredWorksUntilItsGracePeriodEnds(t *testing.T) {
	tell(t, 1, func(s *site) {
		dir := s.TempDir()
		s.ann.Succeeds("jeton token create shop/web/host1 --output-file " + dir + "/token")
		delivered := s.file(dir, "token")
		late := s.ann.Succeeds("jeton token rotate shop/web/host1 --enroll --enroll-within 5m --grace 15m").Stdout
		time.Sleep(10 * time.Minute)
		s.ann.Succeeds("jeton token list shop/web", "(not enrolled, string expired)")
		s.machine(late).Exits(1, "jeton enroll "+dir, "has expired")
		s.ann.Input(late).Exits(1, "jeton token revoke --value-file -", "nothing to revoke")

		until := "the previous secret works until " + cli.Minute(time.Now().Add(5*time.Minute).UnixMilli())
		s.machine(s.ann.Succeeds("jeton token rotate shop/web/host1 --enroll", until).Stdout).Succeeds("jeton enroll " + dir)
		s.wantStatus(http.StatusOK, delivered)
		s.admin.Succeeds("jeton user left-behind ann", "service token shop/web/host1", "they may know its previous secret")
		time.Sleep(6 * time.Minute)
		s.wantStatus(http.StatusUnauthorized, delivered)
		s.wantStatus(http.StatusOK, s.file(dir, "token"))
		s.admin.Succeeds("jeton user left-behind ann", "enrolled token shop/web/host1")
		s.ann.Succeeds("jeton token rotate shop/web/host1", "warning: the token was for an enrolled machine")
	})
}

func TestOffboardingEndsUnusedStringsAndListsEnrolledTokensApart(t *testing.T) {
	tell(t, 1, func(s *site) {
		dir := s.enroll("shop/web/host1 --expires 10m")
		time.Sleep(6 * time.Minute)
		s.machine("").Succeeds("jeton token renew --identity "+dir, "renewed")
		s.ann.Succeeds("jeton account create shop/ci")
		pipeline := commandtest.NewTerminal(s.T, append(s.ann.Env[1:3:3], "JETON_TOKEN="+strings.TrimSpace(s.ann.Succeeds("jeton token create shop/ci/t").Stdout))...)
		s.admin.Succeeds("jeton account update shop/ci --role shop")
		pipeline.Succeeds("jeton token create shop/web/indirect --enroll")
		unused := s.ann.Succeeds("jeton token create shop/web/host2 --enroll").Stdout
		s.ann.Succeeds("jeton token create shop/web/seen")
		list := s.admin.Succeeds("jeton user disable ann").Stderr
		seen, apart, _ := strings.Cut(list, "had only the enrollment strings")
		if !strings.Contains(seen, "shop/web/seen") || strings.Contains(seen, "shop/web/host") ||
			!strings.Contains(seen, "shop/web/indirect (through service token shop/ci/t; its enrollment string is unused, and works until") ||
			!strings.Contains(apart, "shop/web/host1 (enrolled from 127.0.0.1:") || !strings.Contains(apart, "--enroll --grace 0") {
			s.Error(list)
		}
		s.machine(unused).Exits(1, "jeton enroll "+s.newDirectory(), "has been disabled")
		s.wantStatus(http.StatusOK, s.file(dir, "token"))
	})
}

func TestTheClusterLimitsTheDefaultLifetime(t *testing.T) {
	tell(t, 1, func(s *site) {
		in := func(d time.Duration) string { return time.Now().Add(d).Format(time.DateOnly) }
		s.machine("").Succeeds("jeton token renew --identity "+s.enroll("shop/web/a"), "expires "+in(30*24*time.Hour))
		s.admin.Succeeds("jeton settings set service_token.max_lifetime=2d")
		s.machine("").Succeeds("jeton token renew --identity "+s.enroll("shop/web/b"), "expires "+in(48*time.Hour))
	})
}

func TestAStringWorksAsPeoplePasteIt(t *testing.T) {
	tell(t, 1, func(s *site) {
		ways := testkit.WaysToSave()
		ways["twice"] = func(text string) string { return strings.TrimSpace(text) + text }
		ways["quoted"] = func(text string) string { return `STRING="` + strings.TrimSpace(text) + `"` }
		ways["among other output"] = func(text string) string { return "created shop/web/host1; give this string\n" + text + "$ " }
		ways["wrapped"] = func(text string) string { return "> " + text[:76] + "\r\n> " + text[76:152] + "\r\n> " + text[152:] }
		for name, save := range ways {
			testkit.Case(s.T, name, func(*testing.T) {
				s.machine(save(s.ann.Succeeds("jeton token create shop/web --enroll").Stdout)).Succeeds("jeton enroll " + s.newDirectory())
			})
		}
		s.machine(s.ann.Succeeds("jeton token create shop/web --enroll -o json").Stdout).Succeeds("jeton enroll -o json "+s.newDirectory(), `"enrolled": true`)
	})
}

func TestAMistakeChangesNothing(t *testing.T) {
	tell(t, 1, func(s *site) {
		dir, foreign := s.enroll("shop/web/host1"), s.TempDir()
		testkit.WriteFile(s.T, foreign+"/ca.crt", "of another program")
		text := s.ann.Succeeds("jeton token create shop/web/host2 --enroll").Stdout
		for _, mistake := range []struct{ stdin, dir, message string }{
			{"", s.newDirectory(), "stdin is empty"},
			{s.file(dir, "token"), s.newDirectory(), "not an enrollment string"},
			{text[:len(text)-9], s.newDirectory(), "incomplete or damaged"},
			{text + s.ann.Succeeds("jeton token create shop/web --enroll").Stdout, s.newDirectory(), "several enrollment strings"},
			{text, dir, "it has the token shop/web/host1"},
			{text, foreign, "would be replaced"},
			{text, foreign + "/ca.crt", "nothing was changed"},
		} {
			s.machine(mistake.stdin).Exits(1, "jeton enroll "+mistake.dir, mistake.message)
		}
		s.wantStatus(http.StatusOK, s.file(dir, "token"))
		s.machine(text).Succeeds("jeton enroll " + s.newDirectory())

		s.ann.Exits(64, "jeton token create shop/web --enroll-within 1h", "needs --enroll")
		s.ann.Exits(1, "jeton token create shop/web --enroll --enroll-within 0", "greater than zero")
		s.ann.Exits(64, "jeton token rotate shop/web/host1 --enroll --renewable=false", "always renewable")
		s.ann.Exits(64, "jeton guard shop/web --listen 0 --identity "+dir+" --token-file x", "exclude each other")
		s.ann.Exits(64, "jeton proxy shop/orders=0 --identity=", "is empty")
		testkit.WriteFile(s.T, dir+"/url", "node0:9200")
		s.ann.Exits(1, "jeton token renew --identity "+dir, dir+"/url must list")
	})
}
