package cluster_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"jeton/internal/testing/memnet"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const (
	// A healthy majority serves within spareLimit. If it needs the receiver, it serves within neededLimit plus
	// the time of one transfer, which is 0 on a healthy link.
	spareLimit, neededLimit = 20 * time.Second, time.Minute
	// faultLasts outlasts the 30 s after which a receiver closes a silent connection.
	faultLasts = 35 * time.Second

	// smallSnapshot gets Raft's shortest deadline, 10 s. Raft allows 10 s for each full 256 KiB.
	smallSnapshot = 128 << 10
	// crawlRate, in bytes per second, delivers even the largest TLS record before the receiver gives up.
	crawlRate = 1 << 10
)

// transferFault is what happens to a transfer.
type transferFault struct {
	name string
	// strike holds the transfer up. It is called before a write, and must not wait. The test calls then at the
	// same instant, and end after the fault. Both may be nil.
	strike, then, end func(*transferScene)
	// lost returns the node that is not healthy during the fault, apart from the receiver. It may be nil.
	lost func(*transferScene) *nodetest.Node
}

func theSender(s *transferScene) *nodetest.Node    { return s.sender }
func theReceiver(s *transferScene) *nodetest.Node  { return s.receiver }
func theBystander(s *transferScene) *nodetest.Node { return s.bystander }

// The faults of the connection alone. A frozen connection never recovers.
var (
	linkFreezes = transferFault{name: "the connection freezes", strike: func(s *transferScene) { s.link.Freeze() }}
	linkIsReset = transferFault{name: "the connection is reset", strike: linkFreezes.strike, then: func(s *transferScene) { s.link.Reset() }}
	// The sender does not learn of the restart.
	linkDiesSilently = transferFault{
		name:   "the connection freezes and the receiver restarts",
		strike: linkFreezes.strike,
		then: func(s *transferScene) {
			s.kill(s.receiver)
			s.start(s.receiver)
		},
	}
)

func linkCrawls(rate int) transferFault {
	return transferFault{
		name:   "the connection crawls",
		strike: func(s *transferScene) { s.link.Crawl(rate) },
		end:    func(s *transferScene) { s.link.Crawl(0) },
	}
}

// senderIsDeposed partitions the sender, except for the connection of the transfer, which crawls.
func senderIsDeposed(rate int) transferFault {
	return transferFault{
		name: "the connection crawls and the sender is deposed",
		lost: theSender,
		strike: func(s *transferScene) {
			s.link.Crawl(rate)
			s.during = func(w memnet.Write) {
				if w.Link != s.link && (w.From == s.sender.Name || w.To == s.sender.Name) {
					w.Link.Freeze()
				}
			}
		},
		end: func(s *transferScene) {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.during = nil
			s.link.Crawl(0)
		},
	}
}

// nodeFaults returns the faults of a whole node.
func nodeFaults(role string, node func(*transferScene) *nodetest.Node) []transferFault {
	freeze := func(s *transferScene) { s.host(node(s)).Freeze() }
	return []transferFault{{
		name:   role + " freezes",
		lost:   node,
		strike: freeze,
		end:    func(s *transferScene) { s.host(node(s)).Resume() },
	}, {
		name:   role + " vanishes",
		lost:   node,
		strike: func(s *transferScene) { s.host(node(s)).Vanish() },
		end: func(s *transferScene) {
			s.kill(node(s))
			s.host(node(s)).Reboot()
			s.start(node(s))
		},
	}, {
		name:   role + " restarts",
		strike: freeze, // so that the transfer gets no further until the node has stopped
		then: func(s *transferScene) {
			s.kill(node(s))
			s.link.Reset()
			s.host(node(s)).Resume()
			s.start(node(s))
		},
	}}
}

// withoutBystander also kills the third voter, so that the majority needs the receiver.
func (f transferFault) withoutBystander() transferFault {
	return transferFault{
		name:   f.name + " without the third voter",
		lost:   theBystander,
		strike: f.strike,
		then: func(s *transferScene) {
			s.kill(s.bystander)
			s.call(f.then)
		},
		end: func(s *transferScene) {
			s.call(f.end)
			s.start(s.bystander)
		},
	}
}

func (s *transferScene) call(step func(*transferScene)) {
	if step != nil {
		step(s)
	}
}

var (
	linkFaults = []transferFault{linkFreezes, linkCrawls(crawlRate), linkIsReset, linkDiesSilently}
	joinFaults = slices.Concat(linkFaults, []transferFault{senderIsDeposed(crawlRate)},
		nodeFaults("the sender", theSender), nodeFaults("the receiver", theReceiver))

	// memnet has no TCP, so a sender cannot notice that its peer has vanished. Only Raft's deadline ends a stalled
	// snapshot, after 10 s for each 256 KiB. These cases rest on that deadline while they carry a snapshot, and keep
	// their limits only because smallSnapshot gets 10 s:
	//   - linkFreezes and linkDiesSilently: the receiver's catch-up, and without the third voter also the service.
	//   - "the receiver vanishes": the receiver's catch-up.
	//   - linkCrawls without the third voter: the service, whose limit here allows no time for the transfer.
	// Only real sockets can show the first two for a large snapshot.
	catchUpFaults = append(slices.Clone(joinFaults), linkFreezes.withoutBystander(), linkCrawls(crawlRate).withoutBystander(),
		linkIsReset.withoutBystander(), linkDiesSilently.withoutBystander())
)

// suffer runs the transfer with a fault at a stage. transferTime is how long the faulty link needs for the
// transfer, if the fault leaves the majority no faster way.
func (s *transferScene) suffer(f transferFault, at stage, transferTime time.Duration) {
	s.transferUntil(at, func() { f.strike(s) })
	struck := time.Now()
	s.call(f.then)

	var lost *nodetest.Node
	if f.lost != nil {
		lost = f.lost(s)
	}
	majority, limit := s.except(lost, s.receiver), spareLimit
	if len(majority) < 2 {
		majority, limit = append(majority, s.receiver), neededLimit+transferTime
	}
	longest := s.wantService(majority, struck, faultLasts, limit)
	s.t.Logf("the longest wait for service was %s of %s", longest.Round(100*time.Millisecond), limit)

	s.call(f.end)
	s.wantRecovery()
}

// TestAMajorityServesWhereverATransferStops tries each fault at each stage with SUITES=large. Otherwise each stage
// gets one fault, in rotation, and only the middle of a follower's snapshot gets every fault. A plain
// `go test` runs every fifth of those cases.
func TestAMajorityServesWhereverATransferStops(t *testing.T) {
	testkit.OnlyVirtual(t, "no connection can be given a fault")
	testkit.Long(t)
	t.Parallel()
	const bySnapshot = "catch-up by snapshot"
	turn, cases := 0, 0
	for _, transfer := range []struct {
		name    string
		stages  []stage
		faults  []transferFault
		prepare func(t *testing.T) *transferScene
	}{
		{"join", slices.Concat(joinStages, raftStages), joinFaults, func(t *testing.T) *transferScene {
			s := newTransferScene(t, false)
			s.prepareJoin()
			return s
		}},
		{"new member", slices.Concat(snapshotStages, entryStages), joinFaults, func(t *testing.T) *transferScene {
			s := newTransferScene(t, true)
			s.addSnapshot(1, smallSnapshot)
			s.addEntries()
			s.prepareJoin()
			return s
		}},
		{bySnapshot, slices.Concat(raftStages, snapshotStages), catchUpFaults, func(t *testing.T) *transferScene {
			s := newTransferScene(t, true)
			s.stopReceiver()
			s.addSnapshot(1, smallSnapshot)
			return s
		}},
		{"catch-up by entries", entryStages, catchUpFaults, func(t *testing.T) *transferScene {
			s := newTransferScene(t, false)
			s.stopReceiver()
			s.addEntries()
			return s
		}},
	} {
		for _, at := range transfer.stages {
			faults, central := transfer.faults, transfer.name == bySnapshot && at.part == middlePart
			if !central && !testkit.Large.Chosen() {
				faults = []transferFault{faults[turn%len(faults)]}
				turn++
			}
			for _, fault := range faults {
				if cases++; cases%testkit.Stride(5) != 0 {
					continue
				}
				t.Run(fmt.Sprintf("%s/%s, %s/%s", transfer.name, at.cargo, at.part, fault.name), func(t *testing.T) {
					t.Parallel()
					testkit.Virtual(t, func(t *testing.T) { transfer.prepare(t).suffer(fault, at, 0) })
				})
			}
		}
	}
}

// The snapshot is so large that Raft's deadline does not end the transfer within the limit.
func TestADeposedLeadersCrawlingSnapshotDoesNotStopItsSuccessor(t *testing.T) {
	testkit.OnlyVirtual(t, "no connection can be given a fault")
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newTransferScene(t, true)
		s.stopReceiver()
		s.addSnapshot(2, 1_000_000)
		s.suffer(senderIsDeposed(crawlRate), stage{snapshot, firstPart}, 0)
	})
}

func TestASnapshotArrivesAtTwoMegabitsPerSecond(t *testing.T) {
	testkit.OnlyVirtual(t, "no connection can be given a fault")
	testkit.Long(t)
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const rate, roles, roleSize = 2_000_000 / 8, 9, 1_000_000
		const transferTime = roles * roleSize / rate * time.Second // 36 s
		s := newTransferScene(t, true)
		s.stopReceiver()
		s.addSnapshot(roles, roleSize)

		sent, slow := 0, linkCrawls(rate)
		slow.strike = func(s *transferScene) {
			s.link.Crawl(rate)
			s.during = func(w memnet.Write) {
				if w.To == s.receiver.Name {
					w.Link.Crawl(rate) // a second attempt is no faster
					sent += len(w.Data)
				}
			}
		}
		s.suffer(slow.withoutBystander(), stage{snapshot, header}, transferTime)

		s.mu.Lock()
		defer s.mu.Unlock()
		if sent < roles*roleSize || sent > (roles+1)*roleSize {
			t.Errorf("the receiver was sent %d bytes, want one snapshot of %d bytes", sent, s.loads[0].size)
		}
	})
}
