//go:build linux

package gray

import (
	"flag"
	"log/slog"
	"runtime"
	"testing"
	"time"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

const (
	warmUp    = 3 * time.Second  // of traffic before the fault
	promise   = 15 * time.Second // how soon the cluster must react
	faultEnd  = 30 * time.Second
	patience  = 25 * time.Second // for one operation
	lease     = 6 * time.Second  // auth.lease, with its margin
	stoppedAt = faultEnd + lease // the judged operations have ended
	// A finding clears after 30 clean seconds. These bounds allow for the intervals of measurements, and for a backlog.
	clearsAfter  = faultEnd + 20*time.Second
	clearsBefore = faultEnd + 40*time.Second
)

type handover int

const (
	forbidden handover = iota
	allowed
	required
)

type row struct {
	name         string
	mtu          int
	leaderWithin []string // the start of the leader's command line
	settings     map[string]string
	atFollowers  bool // some writers list only a follower, because failover would hide its errors

	at          int // the faulty node
	fault, cure fault

	handover handover
	recovers bool // changes take under a second again, and no check fails
	// growth is how much longer a revocation may take. It can wait for two writes of the faulty node, and a write that
	// enlarges the log's file has a third sync.
	growth time.Duration
	// stopped is for a disk whose writes take over a second. Revocations, and the changes that clients send to that node,
	// wait for those writes even after a handover. So the row follows the finding's advice, and stops the node.
	stopped bool
	codes   []string // each sample must have one of these at the faulty node
	deposed []string // these count too, once a different node has been elected
	control bool     // no finding may name a node
	// ambiguous is for a fault whose first lost polls look like a fault of one follower.
	ambiguous bool
}

var diskSlow, nodeSlow = []string{"disk_slow"}, []string{"node_slow"}

var rows = []row{
	{name: "LeaderDisk1s", at: leader, fault: fsyncTakes(time.Second),
		handover: required, recovers: true, stopped: true, codes: diskSlow},
	{name: "LeaderDisk200ms", at: leader, fault: fsyncTakes(200 * time.Millisecond),
		handover: required, recovers: true, growth: 200 * time.Millisecond, codes: diskSlow},
	{name: "LeaderMTU", at: leader, fault: dropsJumboFrames, mtu: 9000,
		handover: required, recovers: true, codes: []string{"large_messages_lost"}},
	{name: "DescriptorsIdleClients", at: leader, fault: collectsIdleClients, leaderWithin: []string{"prlimit", "--nofile=80"},
		atFollowers: true, handover: allowed, recovers: true},
	{name: "DescriptorsLowered", at: leader, fault: losesDescriptors,
		atFollowers: true, handover: allowed, recovers: true, codes: []string{"descriptors_low"}},

	{name: "FollowerDisk500ms", at: follower, fault: fsyncTakes(500 * time.Millisecond), cure: fsyncTakes(0), codes: diskSlow},
	{name: "FollowerFlaps", at: follower, fault: flaps, codes: nodeSlow},
	{name: "FollowerLoss", at: follower, fault: loses(30), codes: nodeSlow},
	{name: "LeaderLoss", at: leader, fault: loses(30), handover: allowed, codes: []string{"leader_slow"}, deposed: nodeSlow, ambiguous: true},
	{name: "ReplacementOff", at: leader, fault: fsyncTakes(200 * time.Millisecond),
		settings: map[string]string{"autopilot.replace_slow_leader": "false"}, codes: diskSlow},

	{name: "ControlEqualDisks", fault: everywhere(fsyncTakes(200 * time.Millisecond)), control: true},
	{name: "ControlDistantReplica", at: replica, fault: roundTripTakes(150 * time.Millisecond), control: true},
}

var programFlag = flag.String("gray.program", "", "test this program instead of building one")

func TestMain(m *testing.M) {
	slog.SetDefault(slog.New(slog.DiscardHandler)) // the middleware logs each check that no node decides
	runtime.GOMAXPROCS(16)                         // a thread that polls a seccomp listener or forks must not hold up packets
	testkit.Main(m)
}

// prepare moves the test into its own namespaces, and returns the program.
func prepare(t *testing.T) string {
	testkit.OnlyIn(t, testkit.Gray)
	programtest.EnterNamespaces(t, "--net")
	if *programFlag != "" {
		return *programFlag
	}
	return programtest.MustBuild(t)
}

func TestGray(t *testing.T) {
	program := prepare(t)
	for _, r := range rows {
		t.Run(r.name, func(t *testing.T) { r.play(t, program) })
	}
}

func (r row) play(t *testing.T, program string) {
	t.Parallel()
	tr := startTraffic(startCluster(t, program, r), r)
	time.Sleep(time.Until(tr.faultAt))
	r.fault(tr, tr.nodes[r.at])
	time.Sleep(faultEnd)
	if r.cure != nil {
		r.cure(tr, tr.nodes[r.at])
		time.Sleep(clearsBefore - faultEnd + 3*time.Second)
	}
	if r.stopped {
		time.Sleep(stoppedAt - faultEnd)
		tr.nodes[r.at].Kill()
		time.Sleep(2 * lease)
	}
	tr.stop()
	r.judge(tr)
}
