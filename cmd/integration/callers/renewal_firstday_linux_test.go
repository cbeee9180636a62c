package callers_test

import (
	"context"
	"log/slog"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/client"
	"jeton/cmd/internal/cli/renewal"
	"jeton/internal/testing/testkit"
)

// mount mounts a file or directory over itself, as containers do.
func mount(t *testing.T, path string) (unmount func()) {
	if err := syscall.Mount(path, path, "", syscall.MS_BIND, ""); err != nil {
		t.Skipf("nothing can be mounted here; run this as root: %v", err)
	}
	unmount = func() { _ = syscall.Unmount(path, syscall.MNT_DETACH) }
	t.Cleanup(unmount)
	return unmount
}

func TestAFileThatCannotBeReplacedSaysSoAtTheStart(t *testing.T) {
	for advice, obstruct := range map[string]func(t *testing.T, path string){
		"mount its directory": func(t *testing.T, path string) { mount(t, path) },
		"move it to a directory": func(t *testing.T, path string) {
			mount(t, filepath.Dir(path))
			must(t, syscall.Mount("", filepath.Dir(path), "", syscall.MS_REMOUNT|syscall.MS_BIND|syscall.MS_RDONLY, ""))
		},
		"chattr": func(t *testing.T, path string) {
			if out, err := exec.Command("chattr", "+i", path).CombinedOutput(); err != nil {
				t.Skipf("this needs root and chattr: %v %s", err, out)
			}
			t.Cleanup(func() { must(t, exec.Command("chattr", "-i", path).Run()) })
		},
	} {
		t.Run(advice, func(t *testing.T) {
			testkit.Virtual(t, func(t *testing.T) {
				w := newWorld(t, 1)
				path := w.monthly(t, "stuck", "--renewable")
				obstruct(t, path)
				wantWarnedOnce(t, w.firstMinutes(t, nil, "--token-file", path), path+" cannot be replaced", advice)
				testkit.WantIn(t, w.admin(t).Printed(0, "token", "renew", "--token-file", path), "is not due", "warning: "+path+" cannot be replaced", advice)
			})
		})
	}
}

func TestAProblemLastsUntilItsRemedy(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		w := newWorld(t, 1)
		path := w.monthly(t, "guard")
		jeton, err := client.New(client.Config{URL: w.node.URL(), Dialer: testkit.Machine(t)})
		must(t, err)
		ctx, stop := context.WithCancel(t.Context())
		keeper := renewal.Start(ctx, jeton, path, nil, slog.New(slog.DiscardHandler))
		defer keeper.Wait()
		defer stop()
		awaitProblem := func(advice string) {
			testkit.Eventually(t, "the advice "+advice, func() bool {
				problem := keeper.Problem()
				return problem != nil && strings.Contains(problem.Error(), advice)
			})
		}
		awaitProblem("with --renewable")

		unmount := mount(t, path)
		delivered := filepath.Join(t.TempDir(), "token")
		w.admin(t).Must("token", "rotate", "shop/orders/guard", "--expires", "30d", "--renewable", "--output-file", delivered)
		testkit.WriteFile(t, path, valueIn(t, delivered))
		awaitProblem("mount its directory")

		unmount()
		testkit.EventuallyWithin(t, 2*time.Minute, "the problem is gone", func() bool { return keeper.Problem() == nil })
	})
}
