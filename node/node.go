// Package node runs one node. It finds out from the data directory how far the node
// has come (new, bootstrapping, joining, member, removed), and starts and stops the parts
// in the right order.
//
// It connects cluster and fsm to the interfaces that auth, ops and cluster
// define, and protect to those of the store.
// It has no rules of its own about tokens, privileges or the wire format.
package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"jeton/auth"
	"jeton/auth/files"
	"jeton/auth/oidc"
	"jeton/client/dnscache"
	"jeton/cluster"
	"jeton/cluster/clocks"
	"jeton/cluster/peer"
	"jeton/console"
	"jeton/fsm"
	"jeton/internal/capacity"
	"jeton/internal/integrity"
	"jeton/internal/overload"
	"jeton/internal/system/machine"
	"jeton/node/internal/clientport"
	"jeton/node/settings"
	"jeton/ops"
	"jeton/ops/comparison"
	"jeton/protect"
	"jeton/store"
	"jeton/store/purge"
)

// FeatureLevel is the highest feature level that this release supports.
const FeatureLevel = fsm.Level

// Options are what Start needs beside the settings.
type Options struct {
	Settings  settings.Settings
	ConfigDir string
	// Bootstrap creates a new cluster from a fresh data directory; JoinToken joins
	// an existing one. Both are ignored if the directory belongs to a cluster.
	Bootstrap bool
	JoinToken string
	// Password is the first password of the user elastic in a new cluster; ""
	// means a random one.
	Password string
	// ShowPassword is called with a random password once the cluster exists; nil
	// leaves the password in path.data/initial_password.
	ShowPassword func(password string)
	Version      string // of jeton
	Logger       *slog.Logger
	Timing       cluster.Timing // zero: the defaults
	// UpkeepInterval is how often token uses are recorded and expired records are
	// purged; 0 is a minute.
	UpkeepInterval time.Duration
	// Level is the newest feature level that the node knows, so that tests can run nodes of
	// different releases. 0 is fsm.Level.
	Level int
	// Now is the machine's clock; nil is time.Now.
	Now func() time.Time
	// DefaultIssuer, if not "", is what the first trust sets the cluster setting oauth.issuer to,
	// unless that is set. `jeton dev` uses it.
	DefaultIssuer string
	// AuditRoom is how many audit events may be queued; 0 is the default.
	AuditRoom int
	// RefuseGrowth makes the node refuse new records once the state takes two thirds of the process's memory limit,
	// or of a smaller voter's. Without it, the node only warns. `jeton start` sets it.
	RefuseGrowth bool
	// Machine is what the node runs on. Only tests set it.
	Machine machine.Machine
}

// Node is one running node.
type Node struct {
	opts     Options
	log      *slog.Logger
	id       *identity
	certs    *certificates
	dns      *dnscache.Cache
	clock    *clocks.Clock
	secret   *peer.JoinSecret // nil without one
	state    *fsm.Machine
	files    *files.TokenStore
	users    *files.UserStore
	roles    *files.RoleStore
	adapter  *adapter
	core     *auth.Core
	store    *store.Store
	purge    *purge.Job
	protect  *protect.Local
	ops      *ops.Local
	cluster  *cluster.Cluster
	client   *clientport.Port // nil until it listens
	url      string           // for clients
	gate     *overload.Gate
	metrics  *metrics
	rates    console.Rates
	provider *oidc.Provider // nil: the settings name none
	backups  *backups
	audit    auditLog     // nil if the audit log is off
	crashes  *crashRecord // nil without audit
	pod      *pod         // nil outside of a StatefulSet
	contacts contacts     // with other clusters
	rejoined bool         // it was a member before this start

	reserve *capacity.DiskReserve
	disk    atomic.Pointer[capacity.DiskReading] // nil until it has been measured
	memory  *capacity.MemoryWatch

	supervisor *supervisor
	replaced   atomic.Bool // another run takes this run's place
	repair     *repair     // nil unless this run repairs the node
	resumed    *repair     // nil unless the node has resumed under its id after a fault
	resumedErr error       // why this run could not read the resumedFile
	comparer   *comparison.Comparer
	findings   findings

	lent           atomic.Bool // guards may hold leases from this node
	leasesReturned atomic.Bool // no guard holds a lease, and none will get one

	ctx        context.Context // canceled when the node stops
	cancel     context.CancelFunc
	background sync.WaitGroup

	done chan struct{} // closed when this run stops by itself
	once sync.Once
	err  error // set before done is closed
}

// wasRemoved is called when it is certain that this node was removed. close erases the
// node's secrets once nothing uses them.
func (n *Node) wasRemoved() {
	switch leaving := n.adapter.leaving.Load(); {
	case n.resumed != nil && !leaving: // its request for a repair may have committed after all
		n.stopped(&lostData{Damage: n.resumed.Damage, retired: true})
	case n.resumedErr != nil && !leaving:
		n.stopped(fmt.Errorf("this node cannot tell whether it was removed or repaired: %w; make that file readable and start the node again, "+
			"or empty path.data, which contains keys; see %s", n.resumedErr, integrity.Runbook))
	default:
		n.stopped(n.recordRemoval())
	}
}

// recordRemoval returns the error with which a removed node stops.
func (n *Node) recordRemoval() error {
	err := n.id.setPhase(phaseRemoved)
	if !n.adapter.leaving.Load() {
		err = errors.Join(n.id.errRemoved(), err)
	}
	n.log.Warn("this node was removed from the cluster. It stops, and deletes its keys and its copy of the cluster's state; it keeps backups, logs and the config directory")
	return err
}

// stopped records why the node stops by itself.
func (n *Node) stopped(err error) {
	n.once.Do(func() {
		n.err = err
		close(n.done)
	})
}

// outcome reports whether this run has stopped by itself, and why.
func (n *Node) outcome() (stopped bool, err error) {
	select {
	case <-n.done:
		return true, n.err
	default:
		return false, nil
	}
}

// Name is the node's name.
func (n *Node) Name() string { return n.opts.Settings.NodeName }

// ID is the node's id. It changes when the node repairs itself.
func (n *Node) ID() string { return n.live().adapter.self.ID }

// URL is where clients reach the node.
func (n *Node) URL() string { return n.url }

// TransportAddress is where other nodes reach it: host:port.
func (n *Node) TransportAddress() string { return n.live().adapter.own().TransportAddress }

// Leads reports whether this node is the leader as far as it knows.
func (n *Node) Leads() bool {
	c := n.live().cluster
	return c != nil && c.Leads()
}

// Fingerprint is a digest of the node's state and the log index of that state. Nodes at
// the same index have the same digest.
func (n *Node) Fingerprint() (index uint64, digest string) { return n.live().state.Fingerprint() }

// Ready returns nil if the node is a member, has caught up and has just confirmed
// that with a leader; otherwise the error says what is missing.
func (n *Node) Ready(ctx context.Context) error { return n.live().core.CatchUp(ctx) }

// Cluster is the name and the UUID of the node's cluster as text for messages; "" while
// the node does not know them.
func (n *Node) Cluster() string { return n.live().clusterName() }

// Members are the names of the cluster's members.
func (n *Node) Members() []string {
	var names []string
	for _, m := range n.live().adapter.Members() {
		names = append(names, m.Name)
	}
	slices.Sort(names)
	return names
}

// Voters returns the numbers of voters and of members in Raft's configuration, as
// this node knows it.
func (n *Node) Voters() (voters, members int) {
	for _, m := range n.live().adapter.Members() {
		members++
		if m.Voter {
			voters++
		}
	}
	return voters, members
}

// Green reports whether the cluster's health is green, as this node sees it.
func (n *Node) Green(ctx context.Context) bool {
	return n.live().ops.LocalHealth(ctx).Status == "green"
}

// CreateJoinToken creates a token with which another node can join.
func (n *Node) CreateJoinToken(ctx context.Context) (string, error) {
	t, err := n.live().ops.CreateLocalJoinToken(ctx)
	return t.Value, err
}

// CACertificate is the PEM of the cluster's CA.
func (n *Node) CACertificate() ([]byte, error) { return n.live().certs.caPEM() }

// Done is closed when the node stops by itself: because it left, was removed, can
// no longer apply the log, or has damage that it cannot repair. Stop must still be called.
func (n *Node) Done() <-chan struct{} { return n.supervisor.done }

// Err waits for Done and returns why the node stopped; nil if it left.
func (n *Node) Err() error {
	<-n.supervisor.done
	return n.supervisor.err
}

// Stop stops the node: it reports that it is not ready, recalls the leases of guards, transfers
// leadership, writes a snapshot, finishes open requests for as long as ctx allows, and closes its stores.
// The node stays a member of its cluster.
//
// Leadership is transferred while clients are still served: pending writes finish with
// the next leader, and the other nodes do not wait for this node's slow clients.
func (n *Node) Stop(ctx context.Context) error { return n.supervisor.stop(ctx) }

func (n *Node) stop(ctx context.Context) error {
	if n.client != nil {
		n.client.Announce()
	}
	if n.cluster != nil {
		// First, because the guards report their last uses as they leave.
		_ = n.protect.Lender().Close(ctx) // it only sets leasesReturned
		n.stopOutages(ctx)
		n.recordUses(ctx, time.Second)
		n.gatherCalls(ctx)
		n.cluster.HandOver(ctx)
		n.cluster.Snapshot(ctx)
		n.restoreIdentity()
	}
	return n.close(ctx)
}

func (n *Node) close(ctx context.Context) error {
	n.cancel()
	var errs []error
	if n.client != nil {
		errs = append(errs, n.client.Close(ctx))
	}
	if n.cluster != nil {
		n.recordCalls(ctx, time.Second) // those that were served during the stop
		// Only now does the audit log have the guards' last reports. The next process cannot have started yet.
		if n.leasesReturned.Load() {
			n.lent.Store(false)
			n.recordLeases()
		}
		if !n.replaced.Load() { // closeCluster has closed it
			errs = append(errs, n.cluster.Close())
		}
	}
	n.background.Wait()
	if n.files != nil {
		n.files.Close()
		n.users.Close()
		n.roles.Close()
	}
	errs = append(errs, n.closeAudit(ctx))
	if n.id != nil && n.id.Phase == phaseRemoved {
		errs = append(errs, n.id.erase())
	}
	return errors.Join(errs...)
}
