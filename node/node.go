// Package node runs one node. It finds out from the data directory how far the node
// has come (new, bootstrapping, joining, member, removed), and starts and stops the parts
// in the right order.
//
// It connects cluster and fsm to the interfaces that security and cluster
// define. It has no rules of its own about tokens, privileges or the wire format.
package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"jeton/auth/files"
	"jeton/auth/oidc"
	"jeton/client/dnscache"
	"jeton/cluster"
	"jeton/cluster/clocks"
	"jeton/cluster/peer"
	"jeton/console"
	"jeton/fsm"
	"jeton/httpapi"
	"jeton/internal/capacity"
	"jeton/internal/integrity"
	"jeton/internal/overload"
	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
	"jeton/model/token"
	"jeton/node/internal/clientport"
	"jeton/node/settings"
	"jeton/ops"
	"jeton/ops/comparison"
	"jeton/security"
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
	security *security.Service
	admin    *ops.Service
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

func (n *Node) start(ctx context.Context) error {
	s := n.opts.Settings
	err := n.readDirectory()
	if err != nil {
		return err
	}
	n.openMemory()
	if err := n.runGate(); err != nil {
		return err
	}
	if n.pod, err = n.openPod(); err != nil {
		return err
	}
	how, err := n.startup()
	if err != nil {
		return err
	}
	n.logStart(how.plan)
	n.logIgnored()
	n.warnOfDamagedCaches()
	n.dns = n.openDNS()
	if n.secret, err = n.joinSecret(); err != nil {
		return err
	}
	if err := n.checkBackups(); err != nil {
		return err
	}
	// Create the directory here so that the server owns it: tools that edit files in
	// it may run as another user. An existing one may be read-only.
	if err := localfile.MkdirAll(n.opts.ConfigDir); err != nil {
		n.log.Debug("cannot create the config directory", "error", err)
	}
	n.files = files.OpenTokens(n.opts.Machine, filepath.Join(n.opts.ConfigDir, "service_tokens"), n.log)
	n.users = files.OpenUsers(n.opts.Machine, n.opts.ConfigDir, s.PathData, n.log)
	n.roles = files.OpenRoles(n.opts.Machine, filepath.Join(n.opts.ConfigDir, "roles.yml"), n.log)
	// Bind both ports before publishing any address: with port 0 only the listener
	// knows the port.
	peers, err := n.listenForPeers()
	if err != nil {
		return err
	}
	clients, err := n.listenForClients()
	if err != nil {
		return errors.Join(err, peers.Close())
	}
	published := publishAddress(s.HTTPPublish(), s.HTTPPublishPort, clients)
	n.client, n.url = clientport.New(n.opts.Machine, s, clients), "http://"+published
	if s.HTTPTLS() {
		n.url = "https://" + published
	}
	if n.opts.Now == nil {
		n.opts.Now = time.Now
	}
	if n.certs == nil {
		n.certs = &certificates{id: n.id, hosts: hostsOf(n.opts.Settings), state: n.state, log: n.log}
	}
	id := n.id.ID
	if n.repair != nil {
		id = n.repair.ID
	}
	n.adapter = &adapter{
		state: n.state,
		certs: n.certs,
		self: peer.Node{
			ID:               id,
			Name:             s.NodeName,
			TransportAddress: publishAddress(s.TransportPublish(), s.TransportPublishPort, peers),
			HTTPAddress:      published,
		},
		opened:    make(chan struct{}),
		closing:   n.ctx.Done(),
		diskSpace: n.diskSpace,
	}
	if n.repair != nil {
		n.adapter.withdraw(damagedReason)
	}
	if n.supervisor.pausing() {
		n.adapter.withdraw(restartingReason)
		n.certs.current.Store(n.supervisor.restart.certificate)
		n.certs.trusted.Store(n.supervisor.restart.trusted)
	}
	n.clock, n.comparer = n.openClock(), n.newComparer()
	n.certs.now, n.adapter.clock = n.clock.Now, n.clock
	n.log.Info("other nodes and clients connect to this node at its published addresses",
		"transport", n.adapter.self.TransportAddress, "http", published, "not_published", settings.OtherAddresses(s.TransportPublish(), s.HTTPPublish()))
	n.reserve = &capacity.DiskReserve{Node: s.NodeName, Dir: s.PathData, Machine: n.opts.Machine}
	if err := n.startAudit(ctx, id); err != nil {
		return errors.Join(err, peers.Close())
	}
	if err := n.openServices(); err != nil {
		return errors.Join(err, peers.Close())
	}
	n.adapter.security, n.adapter.admin = n.security, n.admin
	n.metrics = newMetrics(n.opts.Version, newNodeCollector(n.reading), newCertCollector(n.certReading),
		newAuditCollector(n.auditStats), newKeyCollector(n.security.FetchedKeys), newBudgetCollector(n.security.LocalBudgets),
		newOutageCollector(n.security.LocalOutages), expiredCollector(n.expiredInUse), n.rotationDueGauge(), unguardedCollector(n.state.Current),
		newCallCollector(n.security.LocalCalls()), newLogStoreCollector(n.adapter.logStore), raftMetrics())
	// Serve clients before joining, which may take long: /livez must answer, and
	// file tokens work without a cluster.
	handler := httpapi.New(httpapi.Config{
		Security:         n.security,
		Admin:            n.admin,
		Logger:           n.log,
		RequestTimeout:   s.RequestTimeout,
		MaxContentLength: s.HTTPMaxContentLength,
		TokenService:     s.TokenService(),
		URL:              n.url,
		Metrics:          n.metrics.expose,
		Observe:          n.observe,
		Console:          n.console(),
		Login:            n.loginPages(),
		Stopping:         n.client.Stopping,
		Gate:             n.gate,
	})
	if err := n.client.Serve(handler, n.gate, n.certs.forClients, n.log); err != nil {
		return errors.Join(err, peers.Close())
	}
	if err := n.runStartup(ctx, how, peers); err != nil {
		return errors.Join(err, peers.Close())
	}
	n.dropRescue()
	n.background.Go(func() { n.clock.Run(n.ctx) })
	n.background.Go(n.keepCertificates)
	n.background.Go(n.keepIntegrity)
	n.background.Go(n.keepTokens)
	n.background.Go(func() { n.security.KeepOutages(n.ctx) })
	n.background.Go(func() { n.security.KeepFleet(n.ctx, n.Leads) })
	n.background.Go(n.keepKeys)
	n.background.Go(n.warnOfDifferences)
	n.background.Go(n.watchDisk)
	n.background.Go(n.watchMemory)
	if n.provider != nil {
		n.background.Go(func() { n.provider.Watch(n.ctx, n.log) })
	}
	if s.BackupInterval > 0 {
		n.background.Go(n.backups.keep)
	}
	if n.pod != nil {
		n.background.Go(n.pod.lead)
		n.background.Go(n.pod.shedClients)
	}
	return nil
}

// openServices creates the services of this node.
func (n *Node) openServices() error {
	s := n.opts.Settings
	hashing, err := token.ParseAlgorithm(s.PasswordHashing)
	if err != nil {
		return err
	}
	provider, ok := s.Provider()
	if ok {
		provider.Machine = n.opts.Machine
		n.provider = oidc.New(provider)
	}
	var auditor security.Auditor
	if n.audit != nil {
		auditor = searchableLog{n.audit, n.crashes}
	}
	n.security, err = security.New(security.ServiceConfig{Config: security.Config{
		Log:             n.adapter,
		Peers:           n.adapter,
		State:           n.state,
		Files:           n.files,
		FileUsers:       n.users,
		FileRoles:       n.roles,
		PasswordHashing: hashing,
		Tokens:          security.TokenService{Enabled: s.TokenService(), Timeout: s.TokenTimeout, LoginLifetime: s.LoginLifetime},
		RequireTLS:      s.ProductionWithoutTLS(),
		AuthTimeout:     s.AuthTimeout,
		Auditor:         auditor,
		Now:             n.clock.Now,
		Bounds:          n.clock,
		Disk:            n.reserve,
		SnapshotOverdue: n.adapter.snapshotOverdue,
		Memory:          n.memory,
		Logger:          n.log,
	}, ServesTLS: s.HTTPTLS(), DefaultIssuer: n.opts.DefaultIssuer, Provider: provider.Described(), Lending: n.lending()})
	if err != nil {
		return err
	}
	n.admin = ops.New(ops.Config{
		Security:        n.security,
		Peers:           n.adapter,
		State:           n.state,
		PasswordHashing: hashing,
		Stats:           n.stats,
		Certificates:    n.certs.report,
		NewCA:           newCA,
		MaxLevel:        n.maxLevel(),
		TempDir:         s.PathData,
		Disk:            n.reserve,
		Memory:          n.memory,
		RequestTimeout:  s.RequestTimeout,
		Now:             n.clock.Now,
		Reached:         n.clock.Reached,
		ConfirmTime:     n.clock.Confirm,
		Report:          n.report,
		Compare:         n.comparer.Compare,
		VerifyFiles:     n.verifyFiles,
		Logger:          n.log,
	})
	return nil
}

// open starts Raft. It takes ownership of the listener.
func (n *Node) open(peers net.Listener, bootstrap bool) error {
	dir := n.id.path(raftDir)
	if err := localfile.MkdirPrivate(dir); err != nil {
		return err
	}
	topics := map[string]cluster.Handler{clocks.Topic: n.clock.Answer, comparison.Topic: n.comparer.Answer}
	for topic, h := range n.security.Topics() {
		topics[topic] = h
	}
	for topic, h := range n.admin.Topics() {
		topics[topic] = h
	}
	timing, pause, err := failpoints(n.opts.Timing)
	if err != nil {
		return err
	}
	n.cluster, err = cluster.Open(cluster.Config{
		Self:        n.adapter.self,
		Moved:       n.opts.Settings.Moved,
		Dir:         dir,
		Listener:    peers,
		Dial:        n.dns.DialContext,
		Lookup:      n.dns.LookupHost,
		Clock:       n.leaseClock(),
		Certificate: n.certs.certificate,
		Roots:       n.certs.pool,
		Bootstrap:   bootstrap,
		Level:       n.maxLevel(),
		Floor:       n.floorAhead(),
		StoredLevel: n.storedLevel,
		Secret:      n.secret,
		Hosts:       n.opts.Settings.SeedHosts,
		Cluster:     n.clusterName,
		Others:      n.otherClusters,
		Machine:     n.state,
		Registry:    registry{n.adapter},
		Topics:      topics,
		Logger:      n.log,
		Timing:      timing,
		Proposing:   n.adapter.proposing,
		WrongSecret: n.security.AuditWrongSecret,
		Guards:      n.security.Lender(),
		Pause:       pause,
		Removed:     n.wasRemoved,
		Fatal:       func(err error) { n.stopped(asLostData(err)) },
		Repairs:     repairs{n.adapter},
		Cured:       n.cured,
		Installing:  n.comparer.Installing,
		Disk:        n.reserve,

		OtherCluster:     n.metOtherCluster,
		Lateness:         func() time.Duration { return n.gate.Lateness().Recent },
		MemoryLimit:      n.memory.Enforced,
		SpareDescriptors: spareDescriptors,
	})
	if err != nil {
		return err
	}
	n.recordLeases()
	n.adapter.cluster.Store(n.cluster)
	close(n.adapter.opened)
	return nil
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
func (n *Node) Ready(ctx context.Context) error { return n.live().security.CatchUp(ctx) }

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
	return n.live().admin.LocalHealth(ctx).Status == "green"
}

// CreateJoinToken creates a token with which another node can join.
func (n *Node) CreateJoinToken(ctx context.Context) (string, error) {
	t, err := n.live().admin.CreateLocalJoinToken(ctx)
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
		_ = n.security.Lender().Close(ctx) // it only sets leasesReturned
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

// listen binds a port; setting is the prefix of the settings that the error names.
func (n *Node) listen(setting, address string) (net.Listener, error) {
	l, err := n.opts.Machine.Listen(address)
	if err != nil {
		return nil, fmt.Errorf("cannot listen on %s: %w; set [%s.host] (or [network.host]) to an address of this machine and [%s.port] to a free port", address, err, setting, setting)
	}
	return l, nil
}

// publishAddress is the host:port to publish.
func publishAddress(host string, port int, l net.Listener) string {
	if port == 0 {
		port = l.Addr().(*net.TCPAddr).Port
	}
	return net.JoinHostPort(host, strconv.Itoa(port))
}

// logHandler handles every log line. It adds the id of the request, and redacts
// credentials: errors, names and headers may quote what a client has sent.
type logHandler struct{ slog.Handler }

func withRequestIDs(log *slog.Logger) *slog.Logger { return slog.New(logHandler{log.Handler()}) }

// Handle implements slog.Handler.
func (h logHandler) Handle(ctx context.Context, r slog.Record) error {
	line := slog.NewRecord(r.Time, r.Level, token.Redact(r.Message), r.PC)
	r.Attrs(func(a slog.Attr) bool {
		line.AddAttrs(withoutCredentials(a))
		return true
	})
	if id := security.RequestID(ctx); id != "" {
		line.AddAttrs(slog.String("request_id", id))
	}
	return h.Handler.Handle(ctx, line)
}

func withoutCredentials(a slog.Attr) slog.Attr {
	text := a.Value.Resolve().String()
	if clean := token.Redact(text); clean != text {
		return slog.String(a.Key, clean)
	}
	return a
}

// WithAttrs implements slog.Handler.
func (h logHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return logHandler{h.Handler.WithAttrs(attrs)}
}

// WithGroup implements slog.Handler.
func (h logHandler) WithGroup(name string) slog.Handler {
	return logHandler{h.Handler.WithGroup(name)}
}
