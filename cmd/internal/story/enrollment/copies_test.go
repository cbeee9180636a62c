//go:build unix

package enrollment_test

import (
	"os"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestOnlyOneCopyOfADirectoryEnrollsAfterAttemptsThatFailed(t *testing.T) {
	tell(t, 1, func(s *site) {
		m, image := s.machine(s.ann.run("jeton token create shop/web/host1 --enroll").stdout), s.newDirectory()
		m.exits(1, "jeton enroll "+image+" --url https://"+testkit.FreeAddress(s.T), "cannot reach")
		s.ann.run("jeton account disable shop/web")
		m.exits(1, "jeton enroll "+image, "is disabled")
		s.ann.run("jeton account enable shop/web")

		clone := s.newDirectory()
		if err := os.CopyFS(clone, os.DirFS(image)); err != nil {
			s.Fatal(err)
		}
		m.run("jeton enroll " + image)
		m.exits(1, "jeton enroll "+clone, "has already enrolled with this string")

		s.cluster.Nodes[0].Stop()
		m.run("jeton enroll "+image, "is already enrolled")
	})
}
