//go:build unix

package callers_test

import (
	"os"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestOnlyOneCopyOfADirectoryEnrollsAfterAttemptsThatFailed(t *testing.T) {
	tell(t, 1, func(s *site) {
		m, image := s.machine(s.ann.Succeeds("jeton token create shop/web/host1 --enroll").Stdout), s.newDirectory()
		m.Exits(1, "jeton enroll "+image+" --url https://"+testkit.FreeAddress(s.T), "cannot reach")
		s.ann.Succeeds("jeton account disable shop/web")
		m.Exits(1, "jeton enroll "+image, "is disabled")
		s.ann.Succeeds("jeton account enable shop/web")

		clone := s.newDirectory()
		if err := os.CopyFS(clone, os.DirFS(image)); err != nil {
			s.Fatal(err)
		}
		m.Succeeds("jeton enroll " + image)
		m.Exits(1, "jeton enroll "+clone, "has already enrolled with this string")

		s.cluster.Nodes[0].Stop()
		m.Succeeds("jeton enroll "+image, "is already enrolled")
	})
}
