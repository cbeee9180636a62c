package recovery_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"jeton/internal/testing/disktest"
	"jeton/internal/testing/testkit"
)

func TestADamagedDirectoryWithAnUnreadablePageStartsOrSaysThatItIsDamaged(t *testing.T) {
	testkit.Long(t)
	testkit.OnlyVirtual(t, "the story gets no temporary directory of its own on the disk")
	forEachDirectory(t, func(t *testing.T, prepare func(*testing.T) *site) {
		disktest.InNamespace(t, func(t *testing.T) {
			disk := disktest.Btrfs(t)
			if err := os.Setenv("GOTMPDIR", disk.Dir); err != nil { // for the node; this process runs no other test
				t.Fatal(err)
			}
			testkit.Virtual(t, func(t *testing.T) {
				sweep(prepare(t), *sweepWays/10, func(random *rand.Rand, intact image, way int, free func(int) bool) damage {
					path, size := intact.victim(way), os.Getpagesize()
					page := random.IntN(max(1, (len(intact[path])+size-1)/size))
					for way%4 == 0 && free(page) { // most of the log is unused
						page = random.IntN(page)
					}
					return damage{
						text:      fmt.Sprintf("way %d of seed %d, in which page %d of %s is unreadable", way, *sweepSeed, page, path),
						image:     intact,
						harmless:  isCache(path) || path == logPath && free(page),
						failReads: func(dir string) func() { return disk.FailReads(t, filepath.Join(dir, path), int64(page*size)) },
					}
				})
			})
		})
	})
}
