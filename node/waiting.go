package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"time"

	"jeton/client/sleep"
	"jeton/cluster/peer"
	"jeton/cluster/raftstore"
	"jeton/internal/integrity"
	"jeton/internal/system/localfile"
	"jeton/internal/system/logthrottle"
)

// The pause between two checks of a waiting node's files doubles from recheckMin to recheckMax.
const recheckMin, recheckMax = time.Second, 20 * time.Second

// errWaitEnded ends a waiting run, so that the next run resumes, or finishes the repair.
var errWaitEnded = errors.New("this node no longer waits")

// waiter is the run of a damaged node. It asks the cluster for a repair, and meanwhile checks whether the fault has
// passed, because a fault that hits every node leaves nobody to ask. It changes nothing at raftDir.
type waiter struct {
	*rescue
	n          *Node
	members    peer.JoinToken
	request    peer.RepairRequest
	unlock     func() // nil while the data directory is not locked
	recheckErr error  // why the latest recheck has failed

	unwritten, unrepaired logthrottle.Throttle
}

// wait is the startup of a damaged node whose repair the cluster has not admitted.
func (n *Node) wait(ctx context.Context, peers net.Listener) (err error) {
	n.supervisor.restart = nil // a start that tried to resume may have found the plan on its disk again
	w := &waiter{rescue: &n.supervisor.rescue, n: n}
	fromDisk := w.plan == nil // this process has not found the damage itself
	if fromDisk {
		if err := n.loadIdentity(); err != nil {
			return err
		}
		w.plan, w.certs, w.recorded = n.repair, n.certs, true
		if w.unlock, err = lockDamaged(n.id); err != nil {
			return err
		}
	}
	defer w.release()
	if !fromDisk && w.plan.Backoff > 0 { // the node has resumed before, so its first recheck waits too
		w.persistAndLock(ctx)
	} else if w.recheck(ctx) {
		return errWaitEnded
	}
	if w.members, w.request, err = n.repairRequest(); err != nil {
		return err
	}
	if fromDisk && len(w.members.Addresses) == 0 {
		w.logWaiting(errors.New(w.plan.whyAlone()))
		return w.plan.errAlone()
	}
	stop, err := peer.AnswerCallBacks(peers, w.plan.Key, n.log)
	if err != nil {
		return err
	}
	return errors.Join(w.run(ctx), stop())
}

func (w *waiter) release() {
	if w.unlock != nil {
		w.unlock()
	}
}

// repairAnswer is the outcome of one request.
type repairAnswer struct {
	joined peer.Joined
	err    error
}

// run returns when the node resumes, is admitted or refused, or stops. Requests run in the background, because
// they can take longer than a fault lasts.
func (w *waiter) run(ctx context.Context) error {
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	w.announce()
	answers, retry := make(chan repairAnswer, 1), joinRetryMin
	ask, recheck := time.After(0), time.After(w.plan.Backoff)
	reason := errors.New("no member has answered")
	held := false // whether the latest request was only a report
	for {
		select {
		case <-recheck:
			if w.recheck(ctx) {
				return errWaitEnded
			}
			recheck = time.After(w.plan.Backoff)
		case <-ask:
			if held && w.whyNoRepair() == "" && w.recheck(ctx) { // the files may have just come back
				return errWaitEnded
			}
			request := w.nextRequest()
			held = request.Waits != ""
			asking.Go(func() { answers <- w.ask(ctx, request) })
		case answer := <-answers:
			if err := w.conclude(answer); err != nil {
				return err
			}
			if ctx.Err() == nil {
				reason = answer.err
				w.logWaiting(reason)
			}
			ask, retry = time.After(retry), min(2*retry, joinRetryMax)
		case <-ctx.Done():
			return fmt.Errorf("%w; this node has not been repaired yet (%w); see %s", w.plan.Damage, reason, integrity.Runbook)
		}
	}
}

func (w *waiter) announce() {
	next := "asks the cluster to replace it by a new member"
	if why := w.whyNoRepair(); why != "" {
		next = "waits, because " + why
	}
	w.n.log.Error(w.plan.Damage.Error() + "; this node serves nothing from its data, and " + next + "; see " + integrity.Runbook)
}

func (w *waiter) logWaiting(reason error) {
	if !w.unrepaired.Due(logthrottle.Own) {
		return
	}
	log := w.n.log.With("reason", reason)
	if w.recheckErr != nil {
		log = log.With("files", w.recheckErr)
	}
	log.Warn("this damaged node has not been repaired, and keeps its files as they are; see " + integrity.Runbook)
}

// persistAndLock writes what the data directory lacks, and locks the directory against a recovery.
func (w *waiter) persistAndLock(ctx context.Context) {
	if w.n.id.lacks(repairFile) { // the locked directory may have been replaced
		w.release()
		w.unlock = nil
	}
	if err := w.persist(ctx); err != nil && w.unwritten.Due(logthrottle.Own) {
		w.n.log.Error(cannotPersist, "error", err)
	}
	if w.unlock == nil {
		w.unlock, _ = lockDamaged(w.n.id) // the next call tries again
	}
}

// whyNoRepair returns "" if the node may ask for its repair now.
func (w *waiter) whyNoRepair() string {
	dir := w.n.id.path(raftDir)
	switch damage := w.plan.Damage; {
	case errors.Is(damage, integrity.ErrRollback):
		return "its log may be the only right one: recover from this node, or repeat the lost revocations before you replace it"
	case looksUnmounted(dir) && !errors.Is(damage, integrity.ErrDeleted):
		return volumeMayReturn(dir)
	case w.plan.Displaced && w.n.id.lacks(raftDir):
		return "the volume may come back: mount it at " + w.n.id.dir + ", or replace the node if it is lost"
	case w.plan.justMoved(w.n.clock.Now()):
		return "its log may come back within " + movedPatience.String()
	case len(w.members.Addresses) == 0:
		return w.plan.whyAlone()
	case !w.recorded: // after a crash, the node would not have the key of its successor
		return "it cannot write to its disk"
	}
	return ""
}

// nextRequest adds what the node has learnt while it waits.
func (w *waiter) nextRequest() peer.RepairRequest {
	request := w.request
	request.Waits = w.whyNoRepair()
	if errors.Is(w.recheckErr, integrity.ErrOtherOwner) { // see integrity.MayBeLateCopy
		request.Cause = integrity.Damaged(w.n.id.path(raftLog), integrity.ErrOtherOwner).Error()
	}
	return request
}

// ask requests the repair. If there is a reason not to, it only reports that reason for the cluster's status.
func (w *waiter) ask(ctx context.Context, request peer.RepairRequest) repairAnswer {
	if request.Waits == "" {
		joined, err := peer.RequestRepair(ctx, w.n.dns.DialContext, w.members, request)
		return repairAnswer{joined, err}
	}
	return repairAnswer{err: peer.ReportDamage(ctx, w.n.dns.DialContext, w.members, request)}
}

// conclude records an admission or a refusal, and returns how the run ends. It returns nil for any other answer.
func (w *waiter) conclude(answer repairAnswer) error {
	refusal, refused := errors.AsType[*peer.Refusal](answer.err)
	if answer.err != nil && !refused {
		return nil
	}
	id, plan := w.n.id, w.plan
	w.plan = nil
	switch {
	case !refused:
		plan.Joined = &answer.joined
		if err := integrity.WriteJSON(id.path(repairFile), plan); err != nil {
			return err
		}
		return errWaitEnded
	case plan.Retired:
		return w.n.recordRemoval()
	case refusal.Reason == integrity.CopyRefusal:
		plan.Copy = true
		return errors.Join(plan.errRefused(refusal.Reason), integrity.WriteJSON(id.path(repairFile), plan))
	}
	return plan.errRefused(refusal.Reason)
}

// recheck reports whether the files are intact. The next runs then try to start under the node's old id.
func (w *waiter) recheck(ctx context.Context) bool {
	w.persistAndLock(ctx)
	w.plan.Backoff = min(max(2*w.plan.Backoff, recheckMin), recheckMax)
	if !w.plan.Resumable {
		return false
	}
	if w.recheckErr = w.checkFiles(ctx); w.recheckErr == nil {
		w.recheckErr = w.setPlanAside()
	}
	if w.recheckErr != nil {
		return false
	}
	w.n.supervisor.restart = w.n.newRestart(w.plan)
	w.n.supervisor.resumed, w.plan = w.plan, nil
	return true
}

// settleTime is how long an intact log must stay unchanged. A program that is still copying it would overwrite the
// node's first writes.
const settleTime = 500 * time.Millisecond

func (w *waiter) checkFiles(ctx context.Context) error {
	id := w.n.id
	before, err := os.Stat(id.path(raftLog))
	if err != nil {
		return err
	}
	if err := errors.Join(w.n.checkIdentity(), raftstore.Recheck(id.path(raftDir), id.ID, w.plan.Promises)); err != nil {
		return err
	}
	if !sleep.For(ctx, settleTime) {
		return ctx.Err()
	}
	if after, err := os.Stat(id.path(raftLog)); err != nil || !after.ModTime().Equal(before.ModTime()) {
		return errors.New("another program is still writing " + id.path(raftLog))
	}
	return nil
}

// setPlanAside keeps the successor's id and key, because a request for the repair may still commit.
func (w *waiter) setPlanAside() error {
	id := w.n.id
	_ = integrity.WriteJSON(id.path(repairFile), w.plan) // for its backoff; a full disk must not prolong the outage
	if id.lacks(repairFile) {
		return nil
	}
	return errors.Join(os.Rename(id.path(repairFile), id.path(resumedFile)), localfile.SyncDir(id.dir))
}
