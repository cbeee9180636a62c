//go:build linux && !race && !realtime

package soak_test

import (
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"jeton/internal/integrity"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

// repairTime is how soon a damaged node must vote again.
const repairTime = time.Minute

// damage is what a step has done to a node's disk, until the node has overcome it. Only one node has lasting damage at a time.
type damage struct {
	id string // that the node had
	// costsData is set if the node may have to rejoin as a new member. After other damage it must keep its id.
	costsData bool
}

// A harm is one way to damage a file.
type harm struct {
	name string
	do   func(e *estate, path string)
}

var (
	// A running node notices these within seconds if they hit its log.
	obviousHarms = []harm{{"is deleted", (*estate).deleteFile}, {"is replaced", (*estate).replaceFile}, {"is emptied", (*estate).emptyFile}}
	// These may hit nothing that the node needs, or stay hidden until it reads the file.
	subtleHarms = []harm{{"has flipped bits", (*estate).flipBits}, {"has a zeroed page", (*estate).zeroPage}, {"is truncated", (*estate).truncateFile}}
	allHarms    = slices.Concat(obviousHarms, subtleHarms, subtleHarms, []harm{{"is replaced by a copy", (*estate).replaceByCopy}})
)

// The files of path.data that a step damages. A damaged identity needs an operator, so it is not among them.
var (
	logFiles      = []string{"raft/raft.db"}
	snapshotFiles = []string{"raft/snapshots/*[0-9]/*"}
	// Only a running node has a journal here, and it then has those entries in memory too.
	cacheFiles = []string{"raft/raft.journal", "raft/end.json", "raft/peers.json", "raft/members.json", "ca.json", "clock.json", "comparison.json", "lent", "returned"}
)

func (e *estate) deleteFile(path string) { e.must(os.Remove(path)) }
func (e *estate) emptyFile(path string)  { e.must(os.Truncate(path, 0)) }

func (e *estate) replaceFile(path string)   { e.replaceBy(path, "the file of another program\n") }
func (e *estate) replaceByCopy(path string) { e.replaceBy(path, testkit.ReadFile(e.t, path)) }

func (e *estate) replaceBy(path, content string) {
	testkit.WriteFile(e.t, path+".new", content)
	e.must(os.Rename(path+".new", path))
}

func (e *estate) truncateFile(path string) {
	_, offset := e.usedByte(path)
	e.must(os.Truncate(path, offset))
}

func (e *estate) flipBits(path string) {
	for range 1 + e.random.IntN(3) {
		value, offset := e.usedByte(path)
		e.overwrite(path, offset, []byte{value ^ 1<<e.random.IntN(8)})
	}
}

func (e *estate) zeroPage(path string) {
	const page = 4096
	_, offset := e.usedByte(path)
	offset -= offset % page
	e.overwrite(path, offset, make([]byte, min(page, int64(len(testkit.ReadFile(e.t, path)))-offset)))
}

// usedByte picks a byte that is not zero, because much of a log's file has never been written.
func (e *estate) usedByte(path string) (value byte, offset int64) {
	data := testkit.ReadFile(e.t, path)
	for range len(data) {
		if i := e.random.IntN(len(data)); data[i] != 0 {
			return data[i], int64(i)
		}
	}
	return 0, 0
}

// overwrite changes a file in place, so that a running node sees the change.
func (e *estate) overwrite(path string, offset int64, data []byte) {
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	e.must(err)
	defer file.Close()
	_, err = file.WriteAt(data, offset)
	e.must(err)
}

// storedID returns the id in a node's data directory.
func (e *estate) storedID(m *member) string {
	identity, err := integrity.ReadJSON[struct{ ID string }](filepath.Join(story.DataDir(m.Node), "node.json"))
	e.must(err)
	return identity.ID
}

// damaged returns the node that has damage, or nil.
func (e *estate) damaged() *member {
	if i := slices.IndexFunc(e.nodes, func(m *member) bool { return m.damage.Load() != nil }); i >= 0 {
		return e.nodes[i]
	}
	return nil
}

// repairable returns the nodes that have not repaired themselves. A node does that once a day, and a run is shorter.
func (e *estate) repairable() []*member {
	return slices.DeleteFunc(slices.Clone(e.nodes), func(m *member) bool { return m.repairedAs == e.storedID(m) })
}

// victim picks a node of a healthy cluster that can repair itself. If there is none, an operator replaces one.
func (e *estate) victim() *member {
	if len(e.repairable()) == 0 {
		e.replaceNode()
		e.steady()
	}
	return pick(e.run, e.repairable()...)
}

// harmFile damages one of the files that match the patterns, if the node has any.
func (e *estate) harmFile(m *member, patterns []string, how harm, costsData bool) {
	var paths []string
	for _, pattern := range patterns {
		matches, err := filepath.Glob(filepath.Join(story.DataDir(m.Node), pattern))
		e.must(err)
		paths = append(paths, matches...)
	}
	if len(paths) > 0 {
		path := pick(e.run, paths...)
		e.tell("%s of %s %s", strings.TrimPrefix(path, story.DataDir(m.Node)+"/"), m.name, how.name)
		m.damage.Store(&damage{e.storedID(m), costsData})
		m.harmed.Store(path, true)
		how.do(e, path)
	}
}

// damageStoppedNode leaves the node down, so that other steps and faults come before its start.
func (e *estate) damageStoppedNode() {
	candidates := e.repairable()
	if e.damaged() != nil || len(candidates) == 0 {
		return
	}
	m := pick(e.run, candidates...)
	if i := slices.IndexFunc(candidates, func(m *member) bool { return m.stopped }); i >= 0 {
		m = candidates[i]
	} else {
		if e.setClocksRight(); m.lagging.IsZero() {
			m.lagging = time.Now()
		}
		e.stopNode(m, e.oneIn(2))
	}
	for range pick(e.run, 0, 0, 1, 4) {
		e.harmFile(m, cacheFiles, pick(e.run, allHarms...), false)
	}
	e.harmFile(m, pick(e.run, logFiles, logFiles, snapshotFiles, nil), pick(e.run, allHarms...), true)
}

// destroyLog damages the log of a running node in a way that the node must notice and repair by itself.
func (e *estate) destroyLog() {
	m := e.victim()
	e.harmLog(m, pick(e.run, obviousHarms...))
	e.awaitNewID(m)
	e.awaitRecovery(m)
	e.verifyNodes()
}

// harmLog damages the log of a running node, and a user may revoke something at once.
func (e *estate) harmLog(m *member, how harm) {
	e.mayGiveUp(m, "the disk of "+m.name+" fails", func() { e.harmFile(m, logFiles, how, true) })
	if e.oneIn(2) {
		pick(e.run, revokeToken, revokeValue, invalidate, disableAccount)(e.run)
	}
}

// mayGiveUp does something after which a running node may give up its data. That excuses as much as a graceful shutdown.
func (e *estate) mayGiveUp(m *member, text string, act func()) {
	e.happen(text, func() { m.known = nil }, func() { e.movingGuards(act) })
}

func (e *estate) awaitNewID(m *member) {
	for began := time.Now(); e.storedID(m) == m.damage.Load().id && e.broken() == ""; e.pass(time.Second) {
		if time.Since(began) > repairTime {
			e.fail("available: %s has not repaired itself", m.name)
		}
	}
}

// damageRunningNode causes damage that may stay hidden until the node reads its files again, at a start or for an
// operator. While the node runs, only damage to its log excuses anything.
func (e *estate) damageRunningNode() {
	m, files := e.victim(), pick(e.run, logFiles, logFiles, snapshotFiles, cacheFiles)
	restart, inLog := e.oneIn(2), slices.Equal(files, logFiles)
	if inLog {
		e.harmLog(m, pick(e.run, subtleHarms...))
	} else { // a start cannot replace a snapshot from the state in memory
		e.harmFile(m, files, pick(e.run, allHarms...), restart && slices.Equal(files, snapshotFiles))
	}
	e.pass(pick(e.run, 2*time.Second, 10*time.Second))
	switch {
	case e.damaged() == nil: // it has no snapshot
		return
	case restart:
		e.stopNode(m, e.oneIn(2))
		e.healNodes()
	case inLog:
		var verified bool
		e.mayGiveUp(m, "jeton node verify", func() { verified = e.command("", "node", "verify").ok })
		if !verified {
			e.awaitNewID(m)
		}
		e.awaitRecovery(m)
	default:
		e.operate("node", "verify")
		e.awaitRecovery(m)
	}
	e.verifyNodes()
}

// verifyNodes expects success exactly if all nodes can take part, and no finding about a node that is intact.
func (e *estate) verifyNodes() {
	e.tell("jeton node verify")
	got, whole := e.command("", "node", "verify"), len(e.healthy()) == len(e.nodes)
	if got.ok != whole || testkit.FirstAlarm(got.text) != "" {
		e.fail("truthful: %d nodes are healthy, and none of them is damaged, but the verification says:\n%s", len(e.healthy()), got.text)
	}
}

// startNodes starts the nodes that are down. A damaged one starts first, and may have to wait for a majority.
func (e *estate) startNodes() {
	waiting := e.damaged()
	if waiting != nil && waiting.Node.Node == nil {
		defer waiting.Begin().Wait()
	}
	for _, m := range e.nodes {
		if m.Node.Node == nil && m != waiting {
			m.Restart()
		}
	}
}

// needsSeedHosts reports whether a node may have lost both its log and its address book. Only discovery.seed_hosts
// can then tell it where to ask for its repair.
func (m *member) needsSeedHosts() bool {
	_, err := integrity.ReadJSON[struct{}](filepath.Join(story.DataDir(m.Node), "raft", "peers.json"))
	d := m.damage.Load()
	return err != nil && d != nil && d.costsData
}

// awaitRecovery expects a green cluster without an operator's help. The damage excuses nothing afterwards.
func (e *estate) awaitRecovery(m *member) {
	other := e.nodes[(slices.Index(e.nodes, m)+1)%len(e.nodes)]
	e.operate("health", "--url", other.url, "--wait-for-status", "green", "--wait-for-nodes", "3", "--timeout", flagOf(repairTime))
	d, id := m.damage.Swap(nil), e.storedID(m)
	if id == d.id {
		return
	}
	e.tell("%s has rejoined as a new member", m.name)
	if m.repairedAs = id; !d.costsData {
		e.fail("available: %s has given up its data, although it had lost none", m.name)
	}
}

// checkAlarms fails if a text from a node calls an intact node damaged. No damage makes a state differ.
func (e *estate) checkAlarms(from *member, text string) {
	for line := range strings.Lines(text) {
		if testkit.FirstAlarm(line) == "" {
			continue
		}
		about := from
		if i := slices.IndexFunc(e.nodes, func(m *member) bool { return strings.Contains(line, m.Dir) }); i >= 0 {
			about = e.nodes[i]
		}
		if about.damage.Load() == nil && !about.findsHarmedCache(line) || testkit.ReportsDifference(line) {
			e.fail("truthful: a false alarm about %s: %s", about.name, line)
		}
	}
}

var damagedCache = regexp.MustCompile(`"(/\S+) is damaged: .*does without that file`)

// findsHarmedCache reports whether a line is about a cache that a step has damaged. A node notices that only when it
// starts, which may be long afterwards.
func (m *member) findsHarmedCache(line string) bool {
	match := damagedCache.FindStringSubmatch(line)
	if match == nil {
		return false
	}
	_, harmed := m.harmed.Load(match[1])
	return harmed
}

var failedSession = regexp.MustCompile(`/_lease user=(\S+) .*status=500`)

// noteEarlierSession allows for the row that a damaged node leaves if it gives up while it opens a guard's session.
// The guard never learns of that session, so revocations warn about it; see docs/internals/outage-protocol.md.
func (e *estate) noteEarlierSession(m *member, line string) {
	if match := failedSession.FindStringSubmatch(line); match != nil && m.damage.Load() != nil {
		e.locked(func() { e.lose(new(entrance), match[1]) })
	}
}

// watchedLog passes the log of a node to checkAlarms, and notes when the node is elected or resumes.
type watchedLog struct {
	estate *estate
	node   *member
}

// Write implements io.Writer.
func (w watchedLog) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "this node leads the cluster") {
		w.estate.elected.Store(&election{w.node, time.Now()})
	}
	if strings.Contains(string(line), "resumes under its id") {
		w.node.resumes.Add(1)
		w.estate.tell("%s resumes", w.node.name)
		w.estate.tally.note(nodeResumes)
	}
	w.estate.noteEarlierSession(w.node, string(line))
	w.estate.checkAlarms(w.node, string(line))
	return len(line), nil
}

func (e *estate) watchLog(m *member, log *slog.Logger) *slog.Logger {
	return slog.New(slog.NewMultiHandler(log.Handler(), slog.NewTextHandler(watchedLog{e, m}, nil)))
}
