package localfile_test

import (
	"path/filepath"
	"testing"
	"testing/synctest"

	"jeton/internal/system/localfile"
	"jeton/internal/testing/testkit"
)

func TestAChildProcessDoesNotKeepALock(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) { // a wait for the lock takes no time
		for range 2 {
			unlock, err := localfile.Lock(filepath.Join(dir, "file"))
			if err != nil {
				t.Fatal(err)
			}
			testkit.Inherit(t, dir)
			unlock()
		}
	})
}
