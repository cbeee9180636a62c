//go:build unix

package callers_test

import (
	"io"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/testkit"
)

func TestEveryCommandFindsAStringInWhatSurroundsIt(t *testing.T) {
	tell(t, 1, func(s *site) {
		for _, form := range []string{
			"HEADTAIL.", "(HEADTAIL)", "_HEADTAIL_", "<code>HEADTAIL</code>", `{"stdout":"HEADTAIL\n"}`,
			"created shop/web/host1; give this string\nHEADTAIL\n", "\x1b[01;31mHEAD\x1b[m\x1b[KTAIL",
			"> HEAD\n> TAIL\n>\n> Regards, Ann", "HEAD… Sorry, here is all of it:\n| HEAD |\n| TAIL |",
		} {
			text := strings.TrimSpace(s.ann.Succeeds("jeton token create shop/web --enroll").Stdout)
			text = strings.NewReplacer("HEAD", text[:70], "TAIL", text[70:]).Replace(form)
			s.ann.Input(text).Succeeds("jeton token inspect --value-file -", "enrollment string")
			s.machine(text).Succeeds("jeton enroll " + s.newDirectory())
		}
		two := s.ann.Succeeds("jeton token create shop/web").Stdout + s.ann.Succeeds("jeton token create shop/web --enroll").Stdout
		s.ann.Input(two).Succeeds("jeton token revoke --value-file -", "service token", "enrollment string")
	})
}

func TestWithoutATerminalACommandSaysWhatItWaitsFor(t *testing.T) {
	tell(t, 1, func(s *site) {
		text := s.ann.Succeeds("jeton token create shop/web --enroll").Stdout
		for line, notice := range map[string]string{
			"jeton enroll " + s.newDirectory():   "waiting for the enrollment string on stdin",
			"jeton token inspect --value-file -": "waiting for input on stdin",
		} {
			var screen testkit.Log
			stdin, ssh := io.Pipe()
			s.Cleanup(func() { _ = ssh.Close() })
			ended := make(chan int, 1)
			go func() { ended <- commandtest.Run(s.T, strings.Fields(line), stdin, &screen, &screen, s.ann.Env) }()
			testkit.Eventually(s.T, notice, func() bool { return screen.Count(notice) == 1 })
			_, _ = io.WriteString(ssh, text)
			if _ = ssh.Close(); <-ended != 0 {
				s.Error(&screen)
			}
		}
	})
}
