//go:build linux

package mishaps

import (
	"flag"
	"path/filepath"
	"testing"
	"time"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
	"jeton/test/releases"
)

var (
	baseline    = flag.String("mishaps.baseline", releases.Latest, "compare with the release of this commit; the default is the latest release")
	programFlag = flag.String("mishaps.program", "", "test this program instead of building one")
)

func TestMain(m *testing.M) {
	testkit.Parallel = 32                       // the rows mostly wait
	programtest.HTTP.Timeout = 10 * time.Second // a revocation may wait for a lease, but no node is restarted meanwhile
	testkit.Main(m)
}

// install copies a program to where the nodes' account can run it.
func install(t *testing.T, program string) string {
	dir := t.TempDir()
	programtest.RunIn(t, dir, "install", program, "jeton")
	programtest.RunIn(t, dir, "chmod", "755", ".", "..")
	return filepath.Join(dir, "jeton")
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
