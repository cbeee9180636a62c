//go:build linux && !race && !realtime

package soak_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing/synctest"
	"time"

	"jeton/internal/integrity"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

// The steps in this file take files away from any number of nodes, and give them back. No operator helps.

const (
	// noticing is how long a running node may take to notice that a file is gone.
	noticing = 11 * time.Second
	// restartPause is how long a service manager waits before it starts a node again.
	restartPause = 5 * time.Second
	nodeResumes  = "a node resumes under its id"
)

// A passingFault changes a file or a directory, and later undoes that.
type passingFault struct {
	path, what string // the path is below the node's directory
	strike     func(e *estate, path string) (undo func())
	// instant is set if the files are intact again as soon as strike returns.
	instant bool
	// If the fault ends within this time, a node that keeps running must keep its id.
	patience time.Duration
}

func (f passingFault) String() string { return f.path + " " + f.what }

var (
	// A node asks for its repair as soon as it notices one of these faults.
	logFaults = []passingFault{
		{path: "data/raft/raft.db", what: "is deleted", strike: untilPutBack((*estate).deleteFile)},
		{path: "data/raft/raft.db", what: "is emptied", strike: untilPutBack((*estate).emptyFile)},
		{path: "data/raft/raft.db", what: "is overwritten", strike: untilPutBack((*estate).overwriteStart)},
	}
	storeFaults = slices.Concat(logFaults, []passingFault{
		{path: "data/raft/raft.db", what: "is replaced by a copy", strike: (*estate).copyInPlace, instant: true},
		{path: "data/raft/raft.db", what: "is moved", strike: (*estate).moveAway, patience: 10 * time.Second},
		{path: "data/raft", what: "is moved", strike: (*estate).moveAway, patience: 10 * time.Second},
		{path: "data/raft", what: "is unmounted", strike: (*estate).unmount, patience: time.Hour},
	})
	// A node that started without its data directory would be a new node.
	dataUnmounted = passingFault{path: "data", what: "is unmounted", strike: (*estate).unmount, patience: 10 * time.Second}
	// A running node would write the files back: see deleteIdentities.
	identityDeleted = passingFault{path: "data", what: "lacks an identity file", strike: func(e *estate, dir string) func() {
		return untilPutBack((*estate).deleteFile)(e, filepath.Join(dir, pick(e.run, identityFiles...)))
	}}
	identityFiles = []string{"node.json", "ca.crt", "node.crt", "node.key"}
)

func untilPutBack(harm func(*estate, string)) func(*estate, string) func() {
	return func(e *estate, path string) func() {
		content := testkit.ReadFile(e.t, path)
		harm(e, path)
		return func() { e.must(os.WriteFile(path, []byte(content), 0o600)) }
	}
}

// overwriteStart destroys both meta pages of a log.
func (e *estate) overwriteStart(path string) { e.overwrite(path, 0, make([]byte, 2*os.Getpagesize())) }

func (e *estate) copyInPlace(path string) func() {
	e.replaceByCopy(path)
	return func() {}
}

func (e *estate) moveAway(path string) func() {
	away := filepath.Join(e.t.TempDir(), "away")
	e.must(os.Rename(path, away))
	return func() { e.must(os.Rename(away, path)) }
}

// unmount leaves an empty directory. The volume's return hides whatever the node has written there.
func (e *estate) unmount(path string) func() {
	moveBack := e.moveAway(path)
	e.must(os.Mkdir(path, 0o700))
	return func() {
		e.moveAway(path)
		moveBack()
	}
}

// What the nodes do during a passing fault.
const whileRunning, whileStopped, withRestart = "keep running", "start during it", "restart during it"

func (e *estate) drawPassingFault() {
	when := pick(e.run, whileRunning, whileRunning, whileStopped, withRestart)
	faults := slices.Concat(storeFaults, map[string][]passingFault{whileRunning: {dataUnmounted}, whileStopped: {identityDeleted}}[when])
	e.passFault(pick(e.run, faults...), e.someNodes(), when, pick(e.run, time.Second, 6*time.Second, 20*time.Second, 45*time.Second))
}

// someNodes picks one node, two nodes or all nodes.
func (e *estate) someNodes() (some []*member) {
	for _, i := range e.random.Perm(len(e.nodes))[:pick(e.run, 1, 2, 3, 3)] {
		some = append(some, e.nodes[i])
	}
	return some
}

// passFault lets the same fault hit the victims for a while. All nodes must serve within a minute of its end.
func (e *estate) passFault(f passingFault, victims []*member, when string, lasts time.Duration) {
	e.tally.note("fault: "+f.String(), fmt.Sprintf("a fault hits %d of the nodes, which %s", len(victims), when))
	e.mayRevoke()
	if when == whileStopped {
		e.stopNodes(victims)
	}
	began, end := time.Now(), e.strike(f, victims...)
	var starts sync.WaitGroup
	defer starts.Wait()
	if when == withRestart {
		time.Sleep(pick(e.run, 0, time.Second, 5*time.Second))
		e.stopNodes(victims)
	}
	if when != whileRunning {
		e.superviseStarts(&starts, victims, lasts+3*repairTime)
	}
	if !f.instant {
		if when == whileStopped {
			e.mayRevoke()
		} else { // as after a crash, a node that waits has not recorded its stop, so a revocation warns
			e.movingGuards(e.mayRevoke)
		}
		e.pass(lasts)
	}
	for _, m := range victims {
		// After an earlier fault, a node asks for its repair before it checks its files.
		if when == whileRunning && (time.Since(began) < f.patience || f.instant && m.resumes.Load() == 0) {
			m.damage.Store(&damage{id: m.damage.Load().id})
		}
	}
	e.bringUp("the fault ends", victims, func() {
		deadline := time.Now().Add(repairTime)
		end()
		e.pass(time.Until(began.Add(noticing)))
		e.awaitService(deadline)
	})
	for _, m := range victims {
		e.awaitRecovery(m)
	}
	e.verifyNodes()
}

// mayRevoke gives the nodes something that they must not forget.
func (e *estate) mayRevoke() {
	if e.hasMajority() && e.oneIn(2) {
		e.avoidDeadlines()
		e.revokeSomething()
	}
}

func (e *estate) stopNodes(members []*member) {
	crash := e.oneIn(2)
	for _, m := range members {
		e.stopNode(m, crash)
	}
}

// strike begins a fault at all victims in the same instant. Its end leaves out the nodes that have been repaired.
func (e *estate) strike(f passingFault, victims ...*member) (end func()) {
	var names []string
	for _, m := range victims {
		names = append(names, m.name)
		m.damage.Store(&damage{id: e.storedID(m), costsData: true})
	}
	undo := map[*member]func(){}
	e.happen(fmt.Sprint(f, " at ", names), func() {
		for _, m := range victims {
			m.diskAway, m.known, m.lagging = true, nil, time.Now()
		}
	}, func() {
		e.movingGuards(func() {
			synctest.Wait() // a copy from the middle of a write would not be intact
			for _, m := range victims {
				undo[m] = f.strike(e, filepath.Join(m.Dir, f.path))
			}
		})
	})
	return func() {
		synctest.Wait()
		for _, m := range victims {
			if !m.hasNewID() {
				undo[m]()
			}
		}
	}
}

// hasNewID reports whether a damaged node has been repaired. Its identity may be missing.
func (m *member) hasNewID() bool {
	identity, err := integrity.ReadJSON[struct{ ID string }](filepath.Join(story.DataDir(m.Node), "node.json"))
	return err == nil && identity.ID != m.damage.Load().id
}

// superviseStarts is a service manager, which starts stopped nodes until they stay up.
func (e *estate) superviseStarts(starts *sync.WaitGroup, members []*member, limit time.Duration) {
	deadline := time.Now().Add(limit)
	for _, m := range members {
		e.tell("%s starts", m.name)
		e.locked(func() { m.process++ }) // a node that waits gets calls too
		starts.Go(func() {
			for ; time.Now().Before(deadline); time.Sleep(restartPause) {
				err := m.TryStartFor(time.Until(deadline), "")
				if err == nil {
					return
				}
				e.tell("%s exits: %v", m.name, err)
			}
		})
	}
}

func (e *estate) awaitService(deadline time.Time) {
	e.awaitBy(deadline, "all nodes serve again", func() bool {
		ctx, cancel := context.WithTimeout(e.ctx, time.Second)
		defer cancel()
		synctest.Wait() // for a start that is just ending
		return !slices.ContainsFunc(e.nodes, func(m *member) bool { return m.Node.Node == nil || m.Ready(ctx) != nil || !m.Green(ctx) })
	})
}

// awaitBy keeps calling with all credentials until the condition holds.
func (e *estate) awaitBy(deadline time.Time, what string, holds func() bool) {
	for e.broken() == "" && !holds() {
		if !time.Now().Before(deadline) {
			e.fail("available: it takes too long until %s", what)
		}
		e.pass(min(4*time.Second, time.Until(deadline)))
	}
}

// deleteIdentities is a cleaner of old files. Running nodes must write the files back, and that excuses nothing.
func (e *estate) deleteIdentities() {
	victims, names := e.someNodes(), pick(e.run, identityFiles, []string{pick(e.run, identityFiles...)})
	e.tally.note(fmt.Sprintf("identity files are deleted at %d of the running nodes", len(victims)))
	for _, m := range victims {
		e.tell("%v of %s are deleted", names, m.name)
		m.damage.Store(&damage{id: e.storedID(m)})
		for _, name := range names {
			e.deleteFile(filepath.Join(story.DataDir(m.Node), name))
		}
	}
	if e.oneIn(3) { // before they notice
		for _, m := range victims {
			m.lagging = time.Now()
			e.stopNode(m, false)
		}
		e.bringUp("they start again", victims, e.startNodes)
	}
	e.pass(noticing)
	for _, m := range victims {
		e.awaitRecovery(m)
	}
	e.verifyNodes()
}
