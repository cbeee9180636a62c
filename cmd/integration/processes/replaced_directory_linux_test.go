package processes_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// The node cannot look for its log in what has taken the directory's place, so only the open file shows the deletion.
func TestANodeNoticesThatItsLogWasDeletedBehindADirectoryThatItCannotEnter(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can run a node as a different user")
	}
	t.Parallel()
	testkit.Long(t)
	for name, replace := range map[string]func(data string) error{
		"root's directory": func(data string) error { return os.Mkdir(data, 0o700) },
		"a file":           func(data string) error { return os.WriteFile(data, nil, 0o600) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			must := func(errs ...error) {
				t.Helper()
				if err := errors.Join(errs...); err != nil {
					t.Fatal(err)
				}
			}
			home, err := os.MkdirTemp("", "replaced") // only root may enter the parent of t.TempDir
			must(err)
			t.Cleanup(func() { _ = os.RemoveAll(home) })
			p, data, config := programtest.NewProcess(t, "node0"), filepath.Join(home, "data"), filepath.Join(home, "config")
			p.Dir = home
			must(os.Mkdir(config, 0o755), os.Chown(home, 54321, 54321))
			startUnprivileged(p)
			url := p.Ready()
			programtest.MustClient(t, url, "token", "create", fleetServer+"/before")

			must(os.Chown(home, 0, 0), os.Chmod(home, 0o755)) // so the node cannot create the directory again
			// The pause keeps the node from seeing that the directory is merely missing.
			p.Freeze()
			must(os.RemoveAll(data), replace(data))
			p.Thaw()
			if created := programtest.Client(t, url, "token", "create", fleetServer+"/after"); created.Code == 0 {
				t.Fatal("the node has acknowledged a write into a deleted file")
			}
			p.WaitLogged("its state is only in memory, so do not stop it")

			must(os.Remove(data), os.Chown(home, 54321, 54321))
			p.WaitLogged("has saved its state")
		})
	}
}
