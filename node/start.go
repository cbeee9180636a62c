package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"time"

	"jeton/auth/files"
	"jeton/cluster"
	"jeton/cluster/clocks"
	"jeton/cluster/peer"
	"jeton/internal/capacity"
	"jeton/internal/system/localfile"
	"jeton/node/internal/clientport"
	"jeton/node/settings"
	"jeton/ops/comparison"
)

// start runs the steps of a start in their order. After an error, close undoes those that have run.
func (n *Node) start(ctx context.Context) error {
	how, err := n.prepare()
	if err != nil {
		return err
	}
	n.openFiles()
	// Bind both ports before publishing any address: with port 0 only the listener
	// knows the port.
	peers, err := n.listenForPeers()
	if err != nil {
		return err
	}
	if err := n.serveAndJoin(ctx, how, peers); err != nil {
		return errors.Join(err, peers.Close())
	}
	n.dropRescue()
	n.runJobs()
	return nil
}

// prepare reads the data directory and checks the settings. It returns how the node will enter its cluster.
func (n *Node) prepare() (how startup, err error) {
	if err := n.readDirectory(); err != nil {
		return how, err
	}
	n.openMemory()
	if err := n.runGate(); err != nil {
		return how, err
	}
	if n.pod, err = n.openPod(); err != nil {
		return how, err
	}
	if how, err = n.startup(); err != nil {
		return how, err
	}
	n.logStart(how.plan)
	n.logIgnored()
	n.warnOfDamagedCaches()
	n.dns = n.openDNS()
	if n.secret, err = n.joinSecret(); err != nil {
		return how, err
	}
	return how, n.checkBackups()
}

// openFiles opens the node's own tokens, users and roles.
func (n *Node) openFiles() {
	// Create the directory here so that the server owns it: tools that edit files in
	// it may run as another user. An existing one may be read-only.
	if err := localfile.MkdirAll(n.opts.ConfigDir); err != nil {
		n.log.Debug("cannot create the config directory", "error", err)
	}
	n.files = files.OpenTokens(n.opts.Machine, filepath.Join(n.opts.ConfigDir, "service_tokens"), n.log)
	n.users = files.OpenUsers(n.opts.Machine, n.opts.ConfigDir, n.opts.Settings.PathData, n.log)
	n.roles = files.OpenRoles(n.opts.Machine, filepath.Join(n.opts.ConfigDir, "roles.yml"), n.log)
}

// serveAndJoin opens the features, serves clients, and then enters the cluster.
func (n *Node) serveAndJoin(ctx context.Context, how startup, peers net.Listener) error {
	published, err := n.openClientPort()
	if err != nil {
		return err
	}
	n.openAdapter(peers, published)
	n.reserve = &capacity.DiskReserve{Node: n.Name(), Dir: n.opts.Settings.PathData, Machine: n.opts.Machine}
	if err := n.startAudit(ctx, n.adapter.self.ID); err != nil {
		return err
	}
	if err := n.openFeatures(); err != nil {
		return err
	}
	n.openMetrics()
	// Serve clients before joining, which may take long: /livez must answer, and
	// file tokens work without a cluster.
	if err := n.client.Serve(n.handler(), n.gate, n.certs.forClients, n.log); err != nil {
		return err
	}
	return n.runStartup(ctx, how, peers)
}

// openClientPort binds the HTTP port, and returns the host:port to publish.
func (n *Node) openClientPort() (published string, err error) {
	s := n.opts.Settings
	clients, err := n.listenForClients()
	if err != nil {
		return "", err
	}
	published = publishAddress(s.HTTPPublish(), s.HTTPPublishPort, clients)
	n.client, n.url = clientport.New(n.opts.Machine, s, clients), "http://"+published
	if s.HTTPTLS() {
		n.url = "https://" + published
	}
	return published, nil
}

// openAdapter creates the node's side of the cluster: its published addresses, its certificates and its clock.
func (n *Node) openAdapter(peers net.Listener, published string) {
	s := n.opts.Settings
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
	n.clock = n.openClock()
	n.certs.now, n.adapter.clock = n.clock.Now, n.clock
	n.log.Info("other nodes and clients connect to this node at its published addresses",
		"transport", n.adapter.self.TransportAddress, "http", published, "not_published", settings.OtherAddresses(s.TransportPublish(), s.HTTPPublish()))
}

// runJobs starts the background jobs of a member.
func (n *Node) runJobs() {
	n.background.Go(func() { n.clock.Run(n.ctx) })
	n.background.Go(n.keepCertificates)
	n.background.Go(n.keepIntegrity)
	n.background.Go(n.keepTokens)
	n.background.Go(func() { n.protect.KeepOutages(n.ctx) })
	n.background.Go(func() { n.protect.KeepFleet(n.ctx, n.Leads) })
	n.background.Go(n.keepKeys)
	n.background.Go(n.warnOfDifferences)
	n.background.Go(n.watchDisk)
	n.background.Go(n.watchMemory)
	if n.provider != nil {
		n.background.Go(func() { n.provider.Watch(n.ctx, n.log) })
	}
	if n.opts.Settings.BackupInterval > 0 {
		n.background.Go(n.backups.keep)
	}
	if n.pod != nil {
		n.background.Go(n.pod.lead)
		n.background.Go(n.pod.shedClients)
	}
}

// open starts Raft. It takes ownership of the listener.
func (n *Node) open(peers net.Listener, bootstrap bool) error {
	dir := n.id.path(raftDir)
	if err := localfile.MkdirPrivate(dir); err != nil {
		return err
	}
	topics := map[string]cluster.Handler{clocks.Topic: n.clock.Answer, comparison.Topic: n.comparer.Answer}
	for _, ofFeature := range []map[string]func(context.Context, []byte) ([]byte, error){n.core.Topics(), n.protect.Topics(), n.ops.Topics()} {
		for topic, h := range ofFeature {
			topics[topic] = h
		}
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
		WrongSecret: n.core.AuditWrongSecret,
		Guards:      n.protect.Lender(),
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
