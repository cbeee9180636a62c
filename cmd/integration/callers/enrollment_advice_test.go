//go:build unix

package callers_test

import (
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/node/nodetest"
)

func TestARestoreNamesTheMachinesThatItLocksOut(t *testing.T) {
	tell(t, 1, func(s *site) {
		steady, again, late := s.enroll("shop/web/steady --expires 15m"), s.enroll("shop/web/again --expires 15m"), s.newDirectory()
		unused := s.ann.Succeeds("jeton token create shop/web/late --enroll").Stdout
		backup := filepath.Join(s.TempDir(), "backup")
		s.admin.Succeeds("jeton backup save " + backup)
		time.Sleep(10 * time.Minute)
		s.machine(unused).Succeeds("jeton enroll " + late)
		s.machine(s.ann.Succeeds("jeton token rotate shop/web/again --enroll").Stdout).Succeeds("jeton enroll " + again)
		added := s.enroll("shop/web/added")
		s.ann.Succeeds("jeton token create shop/web/delivered")

		for _, flags := range []string{"--dry-run ", ""} {
			s.admin.Succeeds("jeton backup restore --yes "+flags+backup, "'jeton token create ACCOUNT/NAME --enroll': shop/web/added\n")
		}
		s.admin.Succeeds("jeton backup restore --yes --bring-back "+backup,
			"'jeton token rotate ACCOUNT/NAME --enroll': shop/web/again shop/web/late\n", "'jeton token renew': shop/web/steady\n")
		s.wantStatus(http.StatusOK, s.file(steady, "token"))
		for dir, repair := range map[string]string{added: "create shop/web/added", again: "rotate shop/web/again", late: "rotate shop/web/late"} {
			s.wantStatus(http.StatusUnauthorized, s.file(dir, "token"))
			s.machine(s.ann.Succeeds("jeton token " + repair + " --enroll").Stdout).Succeeds("jeton enroll " + dir)
			s.wantStatus(http.StatusOK, s.file(dir, "token"))
		}

		other := newSite(s.T, nodetest.StartWith(s.T, 1, nodetest.Options{Settings: []string{story.TokenServiceOn, "xpack.security.http.ssl.enabled=true"}}))
		other.admin.Succeeds("jeton backup restore --yes "+backup, "--enroll': shop/web/late\n", "--enroll': shop/web/again shop/web/steady\n", "enrolled after the backup")
	})
}

func TestAdviceAboutAnEnrolledMachineIsToEnrollAgain(t *testing.T) {
	tell(t, 1, func(s *site) {
		dir := s.enroll("shop/web/host1 --expires 20m")
		leak := s.ann.Input(s.file(dir, "token"))
		leak.Succeeds("jeton token inspect --value-file -", "jeton token rotate", "--enroll --grace 0")
		time.Sleep(11 * time.Minute)
		s.machine("").Succeeds("jeton token renew --identity "+dir, "renewed")
		leak.Succeeds("jeton token revoke --value-file -", "was renewed from", "--enroll --grace 0")

		text := s.ann.Succeeds("jeton token rotate shop/web/host1 --enroll").Stdout
		s.wantStatus(http.StatusOK, s.file(dir, "token"))
		time.Sleep(2 * time.Minute)
		s.admin.Succeeds("jeton status", "is still in use", "'jeton enroll'")
		s.machine(text).Succeeds("jeton enroll " + dir)
		s.ann.Succeeds("jeton token revoke --value-file "+dir+"/token", "jeton token create", "--enroll")
	})
}
