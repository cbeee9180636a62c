package recovery_test

import (
	"flag"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"jeton/cluster/raftstore"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

var (
	sweepWays = flag.Int("sweep.ways", 60/testkit.Stride(2), "in how many ways each data directory is damaged")
	sweepSeed = flag.Uint64("sweep.seed", 1, "the seed of the damage")
)

// The sweep uses a lone node, which cannot hide damage by a repair.
func TestADamagedDirectoryStartsAsItWasOrSaysThatItIsDamaged(t *testing.T) {
	forEachDirectory(t, func(t *testing.T, prepare func(*testing.T) *site) {
		testkit.Virtual(t, func(t *testing.T) { sweep(prepare(t), *sweepWays, drawDamage) })
	})
}

func forEachDirectory(t *testing.T, test func(t *testing.T, prepare func(*testing.T) *site)) {
	t.Parallel()
	for name, prepare := range map[string]func(t *testing.T) *site{
		"a log": func(t *testing.T) *site {
			s := newSite(t, 1, quickly(withoutSnapshots))
			s.fill("token", 60)
			// An entry of several pages.
			story.Must(t, s.Leader(), http.MethodPut, "/_security/role/large", `{"metadata":{"text":"`+strings.Repeat("x", 10_000)+`"}}`)
			return s
		},
		"a log and a journal": func(t *testing.T) *site {
			s := newSite(t, 1, quickly(withoutSnapshots))
			s.extendLog(s.Leader())
			s.fill("token", 10)
			s.crashes = true
			return s
		},
		"snapshots and a log": func(t *testing.T) *site {
			s := newSite(t, 1, quickly(withSnapshots))
			s.awaitSnapshots()
			s.awaitSnapshots()
			return s
		},
		"a log that only the newest snapshot reaches": func(t *testing.T) *site {
			s := newSite(t, 1, quickly(func(o *node.Options) {
				withSnapshots(o)
				o.Timing.TrailingLogs = 1
			}))
			s.awaitSnapshots()
			return s
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, prepare)
		})
	}
}

// quickly lets a node lead long before its first comparison adds an entry.
func quickly(tune func(*node.Options)) func(*node.Options) {
	return func(o *node.Options) {
		tune(o)
		o.Timing.Heartbeat = 100 * time.Millisecond
	}
}

func sweep(s *site, ways int, draw func(random *rand.Rand, intact image, way int, free func(page int) bool) damage) {
	n := s.Nodes[0]
	s.revoke()
	testkit.Eventually(s.t, "the first comparison", func() bool { return story.HasAgreed(n, s.Nodes) })
	state := stateOf(n)
	n.KeepAddress()
	if s.crashes {
		s.crash(n)
	} else {
		n.Drop()
	}
	intact := readImage(s.t, story.DataDir(n))
	free := freePages(s.t, story.LogFile(n)) // first, because opening the store moves the journal's entries
	vote := voteOf(n)
	random := rand.New(rand.NewPCG(*sweepSeed, 0))
	started := 0
	for way := range ways {
		d := draw(random, intact, way, free)
		d.write(s.t, story.DataDir(n))
		if found := voteOf(n); found != vote && !strings.Contains(found, "is damaged") {
			s.t.Errorf("%s: the store has %s, want %s", d.text, found, vote)
		}
		makeReadable := d.write(s.t, story.DataDir(n))
		switch err := n.TryStart(""); {
		case err == nil:
			started++
			s.WaitReady()
			if found := stateOf(n); found != state {
				s.t.Errorf("%s: the node starts with %s, want %s", d.text, found, state)
			}
			n.Drop()
		case d.harmless || !strings.Contains(err.Error(), "is damaged") || !strings.Contains(err.Error(), runbook) || strings.Contains(err.Error(), "\n"):
			s.t.Errorf("%s: %v", d.text, err)
		default:
			makeReadable()
			if !maps.Equal(d.image.store(), readImage(s.t, story.DataDir(n)).store()) {
				s.t.Errorf("%s: the start has changed the damaged log or snapshots", d.text)
			}
		}
	}
	s.t.Logf("%d ways in %d files: %d started as they were, and %d said that they are damaged", ways, len(intact), started, ways-started)
}

func stateOf(n *nodetest.Node) string {
	index, digest := n.Fingerprint()
	return fmt.Sprintf("the state %.8s at index %d", digest, index)
}

// voteOf returns the term and the vote of a stopped node, or why its store does not open.
func voteOf(n *nodetest.Node) string {
	store, err := raftstore.OpenStopped(filepath.Dir(story.LogFile(n)), slog.New(slog.DiscardHandler))
	if os.IsNotExist(err) {
		return "a log that is damaged"
	}
	if err != nil {
		return err.Error()
	}
	defer store.Close()
	term, _ := store.Stable.GetUint64([]byte("CurrentTerm")) // what is missing shows as a difference
	voteTerm, _ := store.Stable.GetUint64([]byte("LastVoteTerm"))
	candidate, _ := store.Stable.Get([]byte("LastVoteCand"))
	return fmt.Sprintf("term %d, and a vote for %q in term %d", term, candidate, voteTerm)
}

// freePages returns a function that tells whether bbolt itself finds a page of the file unused.
func freePages(t *testing.T, path string) func(page int) bool {
	db, err := bbolt.Open(path, 0, &bbolt.Options{ReadOnly: true, PreLoadFreelist: true})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	var free []bool
	if err := db.View(func(tx *bbolt.Tx) error {
		for {
			page, err := tx.Page(len(free))
			if page == nil {
				return err
			}
			free = append(free, page.Type == "free")
		}
	}); err != nil {
		t.Fatal(err)
	}
	return func(page int) bool { return page >= len(free) || free[page] }
}

// image has the content of each file of a data directory, by its path there.
type image map[string]string

const logPath, journalPath = "raft/raft.db", "raft/raft.journal"

func readImage(t *testing.T, dir string) image {
	files := image{}
	if err := fs.WalkDir(os.DirFS(dir), ".", func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			files[path] = testkit.ReadFile(t, filepath.Join(dir, path))
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return files
}

func (files image) write(t *testing.T, dir string) {
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	for path, content := range files {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, path)), 0o700); err != nil {
			t.Fatal(err)
		}
		testkit.WriteFile(t, filepath.Join(dir, path), content)
	}
}

// store returns the log and the snapshots.
func (files image) store() image {
	store := maps.Clone(files)
	maps.DeleteFunc(store, func(path, _ string) bool { return !isInStore(path) })
	return store
}

func isInStore(path string) bool {
	return path == logPath || path == journalPath || strings.HasPrefix(path, "raft/snapshots/")
}

// isCache reports whether a node can do without a file.
func isCache(path string) bool {
	return !isInStore(path) && !slices.Contains([]string{"node.json", "node.key", "node.crt", "ca.crt"}, path)
}

type damage struct {
	text     string
	image    image
	harmless bool // the node must start
	// failReads, unless it is nil, makes a part of the written image unreadable.
	failReads func(dir string) (undo func())
}

func (d damage) write(t *testing.T, dir string) (makeReadable func()) {
	d.image.write(t, dir)
	if d.failReads == nil {
		return func() {}
	}
	return d.failReads(dir)
}

// victim returns the log or its journal in every second way, and all files in turn in the others.
func (files image) victim(way int) (path string) {
	if way%4 == 0 && files[journalPath] != "" {
		return journalPath
	}
	if way%2 == 0 {
		return logPath
	}
	return slices.Sorted(maps.Keys(files))[way/2%len(files)]
}

func drawDamage(random *rand.Rand, intact image, way int, free func(page int) bool) damage {
	path := intact.victim(way)
	data, pageSize := []byte(intact[path]), os.Getpagesize()
	if path != logPath {
		pageSize = min(pageSize, max(1, len(data)/4))
	}
	pages := len(data) / pageSize
	if path == journalPath { // the rest of the file is unused
		pages = strings.LastIndex(intact[path], "compare_states")/pageSize + 3
	}
	page := func(n int) []byte { return data[n*pageSize:][:pageSize] }
	d := damage{image: maps.Clone(intact)}
	var touched []int // pages; nil if the file is cut or gone
	switch kind := random.IntN(20); {
	case kind == 0 || pages == 0:
		d.text, data = "is missing", nil
	case kind <= 2:
		data = data[:[]int{0, random.IntN(pages) * pageSize, random.IntN(len(data))}[random.IntN(3)]]
		d.text = fmt.Sprintf("is cut to %d bytes", len(data))
	case kind <= 4:
		touched = []int{random.IntN(pages)}
		clear(page(touched[0]))
		d.text = fmt.Sprintf("has zeros in page %d", touched[0])
	case kind <= 6:
		touched = []int{random.IntN(pages), random.IntN(pages)}
		first := slices.Clone(page(touched[0]))
		copy(page(touched[0]), page(touched[1]))
		copy(page(touched[1]), first)
		d.text = fmt.Sprintf("has the pages %v swapped", touched)
	default:
		at, bit := random.IntN(len(data)), random.IntN(8)
		if path == logPath && kind <= 16 { // most of the file is unused, and the structure is at the start of a page
			for at = random.IntN(pages); free(at); at = random.IntN(pages) {
			}
			at = at*pageSize + random.IntN([]int{pageSize, 200}[kind%2])
		}
		if path == journalPath {
			at %= pages * pageSize
		}
		data[at] ^= 1 << bit
		d.text, touched = fmt.Sprintf("has bit %d of byte %d flipped", bit, at), []int{at / pageSize}
	}
	if d.image[path] = string(data); data == nil {
		delete(d.image, path)
	}
	d.text = fmt.Sprintf("way %d of seed %d, in which %s %s", way, *sweepSeed, path, d.text)
	d.harmless = isCache(path) || path == logPath && touched != nil && !slices.ContainsFunc(touched, func(n int) bool { return !free(n) })
	return d
}
