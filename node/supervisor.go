package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"jeton/client/sleep"
	"jeton/fsm"
	"jeton/internal/integrity"
	"jeton/internal/system/localfile"
)

// supervisor starts a node again in the same process after it has found damage, or has failed to install a snapshot.
// Nothing of the previous run survives but its rescue or restart, and the clients' port, so that /livez keeps
// answering. The Node that Start returns passes its calls on to the latest run.
type supervisor struct {
	opts    Options
	clients net.Listener // nil until a run has bound it
	current atomic.Pointer[Node]

	transport string // the address that a run has bound, which matters if transport.port is 0
	rescue    rescue
	resumed   *repair  // the latest plan from which the node has resumed, or nil
	restart   *restart // nil unless the node starts again after a failed installation, or is resuming

	cancel  context.CancelFunc // ends watch
	watched chan struct{}      // closed when watch has returned
	running bool               // whether current still runs; only watch uses this field before watched is closed

	done chan struct{} // closed when the node stops by itself
	err  error         // set before done is closed
}

// Start starts a node. It returns once the node listens and Raft runs; the node may
// not know a leader yet. A new node has also created or joined its cluster by then, and a
// damaged one has rejoined it. ctx bounds only the start.
func Start(ctx context.Context, o Options) (*Node, error) {
	if err := o.Settings.CheckMistakes(); err != nil {
		return nil, err
	}
	s := &supervisor{opts: o, watched: make(chan struct{}), done: make(chan struct{})}
	n, err := s.start(ctx)
	if err != nil {
		return nil, localfile.ExplainOwner(err, o.Settings.PathData, o.ConfigDir)
	}
	s.current.Store(n)
	s.running = true
	var watching context.Context
	watching, s.cancel = context.WithCancel(context.Background())
	go s.watch(watching)
	// The caller keeps the result for good, so it must not be a run, whose state would stay in memory.
	handle := &Node{opts: o, supervisor: s, url: n.url}
	handle.replaced.Store(true)
	return handle, nil
}

// fullDiskRetry is the pause between starts on a disk that takes no write at all, such as a full btrfs.
const fullDiskRetry = 10 * time.Second

// start begins a run. If that finds damage, it begins a run that waits, and then a run that resumes or
// repairs the node.
func (s *supervisor) start(ctx context.Context) (*Node, error) {
	for {
		n := &Node{opts: s.opts, supervisor: s, log: withRequestIDs(s.opts.Logger), state: fsm.NewOfLevel(cmp.Or(s.opts.Level, fsm.Level)), done: make(chan struct{})}
		n.backups = &backups{n: n}
		n.ctx, n.cancel = context.WithCancel(context.Background())
		err := n.start(ctx)
		if err == nil {
			s.finishRestart(n)
			return n, nil
		}
		switch found, damaged := errors.AsType[*lostData](err); {
		case damaged:
			s.restart = nil
			err = n.abandon(found)
		case errors.Is(err, errWaitEnded):
			n.giveWay()
			err = nil
		case s.restart != nil && n.mayStartLater(err):
			err = s.continueRestart(ctx, n, err)
		case s.rescue.unsaved() && ctx.Err() == nil && !errors.Is(err, errSuperseded):
			n.log.Error("this damaged node cannot ask for its repair, and its state is only in memory; trying again", "error", err)
			sleep.For(ctx, joinRetryMax)
			err = ctx.Err()
			n.giveWay()
			s.rescue.try(s.rescue.persist)
		case localfile.IsFull(err) && n.id != nil && n.id.Phase == phaseMember && n.cluster == nil:
			n.log.Error("this node starts once its disk has room; see docs/operate/disk.md", "error", err)
			sleep.For(ctx, fullDiskRetry) // the run answers /livez meanwhile
			err = ctx.Err()
			n.giveWay()
		case integrity.IsUnreadable(err):
			err = fmt.Errorf("%w; the disk or its file system is damaged; see %s", err, integrity.Runbook)
			fallthrough
		default:
			_ = n.close(ctx)
		}
		if err != nil {
			return nil, errors.Join(err, s.closeClients())
		}
	}
}

// watch replaces each run that finds damage or fails to install a snapshot, until the node stops.
func (s *supervisor) watch(ctx context.Context) {
	defer close(s.watched)
	for n := s.current.Load(); ; s.current.Store(n) {
		select {
		case <-n.done:
		case <-ctx.Done():
		}
		stopped, err := n.outcome()
		if !stopped {
			return
		}
		if found, damaged := errors.AsType[*lostData](err); damaged || errors.Is(err, integrity.ErrNotInstalled) {
			if damaged {
				err = n.abandon(found)
			} else {
				err = s.beginRestart(n)
			}
			if err = cmp.Or(err, ctx.Err()); err == nil {
				n, err = s.start(ctx)
			}
			if s.running = err == nil; s.running {
				continue
			}
		}
		s.rescue.try(s.rescue.persistNow)
		s.err = err
		close(s.done)
		return
	}
}

// stop ends the supervision, and then the run, if there is one.
func (s *supervisor) stop(ctx context.Context) error {
	if c := s.current.Load().cluster; c != nil {
		_ = c.CheckLog() // if the log has just been deleted, watch saves the state
	}
	s.cancel()
	<-s.watched
	if !s.running {
		return s.closeClients()
	}
	return s.current.Load().stop(ctx)
}

// live returns the latest run of the node that has started.
func (n *Node) live() *Node {
	if latest := n.supervisor.current.Load(); latest != nil && n.replaced.Load() {
		return latest
	}
	return n
}

// listenForPeers binds the cluster's port, where the other nodes have known an earlier run.
func (n *Node) listenForPeers() (net.Listener, error) {
	s, address := n.supervisor, n.opts.Settings.TransportBind()
	l, err := n.listen("transport", cmp.Or(s.transport, address))
	if err != nil && s.transport != "" { // another program may have been given a port that the system chose
		l, err = n.listen("transport", address)
	}
	if err == nil {
		host, _, _ := net.SplitHostPort(address) // it has just been bound
		s.transport = publishAddress(host, 0, l)
	}
	return l, err
}

// listenForClients binds the clients' port, unless an earlier run has.
func (n *Node) listenForClients() (net.Listener, error) {
	s := n.supervisor
	if s.clients == nil {
		var err error
		if s.clients, err = n.listen("http", n.opts.Settings.HTTPBind()); err != nil {
			return nil, err
		}
	}
	l := &clientListener{Listener: s.clients, keep: &n.replaced}
	return l, l.setDeadline(time.Time{})
}

func (s *supervisor) closeClients() error {
	if s.clients == nil {
		return nil
	}
	if err := s.clients.Close(); !errors.Is(err, net.ErrClosed) {
		return err
	}
	return nil
}

// clientListener is one run's use of the clients' port.
type clientListener struct {
	net.Listener
	keep     *atomic.Bool // whether Close leaves the port open for the next run
	released atomic.Bool
	closing  sync.Once
}

// Accept implements net.Listener.
func (l *clientListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil && l.released.Load() {
		return nil, net.ErrClosed
	}
	return conn, err
}

// Close implements net.Listener.
func (l *clientListener) Close() (err error) {
	l.closing.Do(func() {
		if !l.keep.Load() {
			err = l.Listener.Close()
			return
		}
		l.released.Store(true)
		err = l.setDeadline(time.Now()) // wakes Accept
	})
	return err
}

func (l *clientListener) setDeadline(t time.Time) error {
	return l.Listener.(interface{ SetDeadline(time.Time) error }).SetDeadline(t) // see machine.Network
}
