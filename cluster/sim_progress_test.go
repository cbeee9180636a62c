package cluster

import (
	"io"
	"math/rand/v2"
	"time"
)

// These faults leave a healthy majority, and last until that majority has committed an entry. A profile with them
// must have no other faults, and sound disks.

// progressWithin is how long a healthy majority may take to commit an entry during a fault.
const progressWithin = 5 * time.Second

// mustProgress fails the run unless the other nodes commit an entry while one node is lost.
func (w *simWorld) mustProgress(rng *rand.Rand, lost, how string) {
	var healthy []*simNode
	for _, id := range without(w.ids(rng), lost) {
		healthy = append(healthy, w.byID(id))
	}
	if !w.commitsWithin(progressWithin, healthy) {
		w.fail("a healthy majority accepts no write while %s %s", lost, how)
	}
}

// loseVoter partitions, pauses or crashes one voter.
func loseVoter(w *simWorld, rng *rand.Rand, _ time.Duration) {
	n := w.nodes[rng.IntN(simVoters)]
	switch l := n.alive(); rng.IntN(3) {
	case 0:
		w.cut([]string{n.id}, w.ids(rng))
		w.mustProgress(rng, n.id, "is partitioned")
		w.net.heal()
	case 1:
		l.wire.pause(true)
		w.mustProgress(rng, n.id, "is paused")
		l.wire.pause(false)
	default:
		n.crash()
		w.mustProgress(rng, n.id, "is down")
		n.restart()
	}
}

// loseSender lets a voter fall behind, and partitions the leader halfway through the snapshot that it then sends.
// The majority that remains needs the snapshot's receiver.
func loseSender(w *simWorld, rng *rand.Rand, _ time.Duration) {
	ids := w.ids(rng)
	behind := w.nodes[rng.IntN(simVoters)]
	behind.crash()
	sleepUntil(w.over, 900*time.Millisecond)
	senders := make(chan string, 1)
	w.onTransfer.Store(new(func(from, to string) {
		if to == behind.id && w.onTransfer.Swap(nil) != nil {
			w.cut([]string{from}, ids)
			senders <- from
		}
	}))
	behind.start()
	for began := time.Now(); len(senders) == 0 && time.Since(began) < time.Second; {
		time.Sleep(10 * time.Millisecond)
	}
	if w.onTransfer.Swap(nil) == nil {
		w.mustProgress(rng, <-senders, "is partitioned halfway through a snapshot")
		w.net.heal()
	}
}

// midway runs when half of a snapshot has arrived. Sometimes the transfer stalls, or its connection breaks.
func (w *simWorld) midway(from, to string) error {
	if hook := w.onTransfer.Load(); hook != nil {
		(*hook)(from, to)
	}
	switch {
	case !w.disturbed():
	case w.net.chance(w.profile.mishaps) == 0:
		return io.ErrUnexpectedEOF
	case w.net.chance(w.profile.mishaps) == 0:
		sleepUntil(w.over, w.net.chance(2*simPatience))
	}
	return nil
}
