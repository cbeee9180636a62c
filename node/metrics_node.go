package node

import (
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"jeton/cluster"
	"jeton/cluster/peer"
	"jeton/internal/capacity"
	"jeton/internal/overload"
	"jeton/internal/system/machine"
	"jeton/model/clustersettings"
	"jeton/node/internal/clientport"
	"jeton/ops"
	"jeton/protect/lending"
)

// reading has the values for one scrape.
type reading struct {
	index       uint64 // of the state
	settings    clustersettings.Auth
	level       int // the cluster's feature level
	backups     backupStats
	clients     clientport.Stats
	clockOffset time.Duration
	disk        capacity.DiskReading
	memory      capacity.MemoryReading
	sawOther    bool // a node of another cluster
	expiring    expiringTokens
	files       []prometheus.Metric
	holders     []prometheus.Metric
	unprotected unprotectedServices
	guards      lending.Status
	integrity   integrityReading
	lateness    overload.Lateness
	shed        [overload.NumClasses]uint64
	// Requests that were refused because too many secrets were waiting to be hashed.
	shedSource, shedNode uint64
	// open: this node is part of a cluster. Otherwise the fields below are not set.
	open    bool
	stats   cluster.Stats
	members []peer.Member
	// leaderReports: a leader has just reported on the members; it is in overview.
	leaderReports bool
	overview      peer.Overview
	replicas      int // read replicas: members that never vote
}

// unreachable counts the members that do not answer the leader.
func (r reading) unreachable() (n float64) {
	for _, m := range r.overview.Members {
		if m.Silent() {
			n++
		}
	}
	return n
}

// guardLeases counts the guards that hold a lease from this node.
func (r reading) guardLeases() (n float64) {
	for _, s := range r.guards.Sessions {
		n += oneIf(s.HasLease)
	}
	return n
}

// reading asks no other node.
func (a *adapter) reading() reading {
	state := a.state.Current()
	r := reading{index: state.Index(), settings: clustersettings.AuthOf(state), level: state.Level()}
	r.shedSource, r.shedNode = a.core.Verifier.Sheds()
	r.guards = a.protect.Lender().Status()
	if counted := a.expiring.Load(); counted != nil {
		r.expiring = *counted
	}
	if found := a.holders.Load(); found != nil {
		r.holders = *found
	}
	if counted := a.unprotected.Load(); counted != nil {
		r.unprotected = *counted
	}
	if c := a.cluster.Load(); c != nil {
		r.open, r.stats, r.members = true, c.Stats(), a.Members()
		r.overview, r.leaderReports = a.Overview()
		for _, m := range r.members {
			if state.Replica(m.ID) {
				r.replicas++
			}
		}
	}
	return r
}

func (n *Node) reading() reading {
	r := n.adapter.reading()
	r.backups = n.backups.read()
	r.clients = n.client.Stats()
	r.clockOffset = n.clock.Offset()
	r.integrity = n.integrityReading()
	r.files = n.fileMetrics()
	r.sawOther = n.seesOtherCluster()
	r.disk = n.diskSpace()
	r.memory = n.memory.Read(n.state.Current().Size())
	r.lateness, r.shed = n.gate.Lateness(), n.gate.Shed()
	return r
}

// stats are this node's figures for the APIs about nodes.
func (n *Node) stats() ops.NodeStats {
	s := machineStats(n.opts.Version)
	s.AuditEnabled = new(n.audit != nil)
	if n.provider != nil {
		s.Provider = n.provider.Status(n.store.OAuth.OAuthIssuer())
	}
	if c := n.adapter.cluster.Load(); c != nil {
		s.LeaseMillis = c.Stats().Lease.Milliseconds()
		s.CertificateExpires = n.certs.certificate().Leaf.NotAfter.UnixMilli()
	}
	return s
}

func (r reading) leaderKnown() bool {
	for _, m := range r.members {
		if m.Leader {
			return true
		}
	}
	return false
}

// membersByVote counts the voters, or the non-voters.
func (r reading) membersByVote(vote bool) (n float64) {
	for _, m := range r.members {
		if m.Voter == vote {
			n++
		}
	}
	return n
}

// nodeNumber is one metric, computed from a reading. Rows with the same name are one metric
// with several label values; they must be adjacent.
type nodeNumber struct {
	name, help   string
	label, value string // "" without a label
	kind         prometheus.ValueType
	of           func(reading) float64
	always       bool // exists before this node is part of a cluster, too
	fromLeader   bool // exists only while a leader reports on the members
	fromDisk     bool // exists only while the disk's free space is known
	fromMemory   bool // exists only while the memory's limit is known
}

// nodeNumbers is the table of a node's metrics.
func nodeNumbers() []nodeNumber {
	const gauge, counter = prometheus.GaugeValue, prometheus.CounterValue
	const members, membersHelp = "jeton_cluster_members", "Members of the cluster as this node knows them, by whether they vote."
	const sheds, shedsHelp = "jeton_sheds_total", "Requests that were refused because too many passwords and file tokens were waiting to be hashed, from the same source or in total."
	const evictions, evictionsHelp = "jeton_http_evictions_total", "Idle connections that were closed, and answers that were aborted because their client did not receive them, to make room for other clients."
	const expiring, expiringHelp = "jeton_service_tokens_expiring", "Service tokens that were used in the last 32 days and expire within this time. They are counted once a minute."
	const oldValues, oldValuesHelp = "jeton_service_token_old_values_expiring", "Old values of rotated tokens that are still in use and expire within this time. They are counted once a minute."
	const unprotected, unprotectedHelp = "jeton_services_unprotected", "Services that need no credential, because they are only observed or all paths are public. They are counted once a minute."
	const mode, modeHelp = "jeton_consistency_mode", "1 for the value of the setting auth.consistency, 0 for the others."
	return slices.Concat([]nodeNumber{
		{name: "jeton_state_index", help: "Log index of the last command that this node has applied.", kind: gauge, always: true, of: func(r reading) float64 { return float64(r.index) }},
		{name: "jeton_feature_level", help: "The cluster's feature level, which every member's release supports.", kind: gauge, always: true, of: func(r reading) float64 { return float64(r.level) }},
		{name: mode, help: modeHelp, label: "mode", value: clustersettings.Lease, kind: gauge, always: true, of: inMode(clustersettings.Lease)},
		{name: mode, help: modeHelp, label: "mode", value: clustersettings.Quorum, kind: gauge, always: true, of: inMode(clustersettings.Quorum)},
		{name: mode, help: modeHelp, label: "mode", value: clustersettings.Available, kind: gauge, always: true, of: inMode(clustersettings.Available)},
		{name: "jeton_lease_duration_seconds", help: "The setting auth.lease.", kind: gauge, always: true, of: func(r reading) float64 { return r.settings.Lease.Seconds() }},

		{name: "jeton_http_connections", help: "Connections of clients that are open.", kind: gauge, always: true, of: func(r reading) float64 { return float64(r.clients.Connections) }},
		{name: "jeton_http_requests_in_flight", help: "Requests whose answers have not been received yet.", kind: gauge, always: true, of: func(r reading) float64 { return float64(r.clients.Requests) }},
		{name: evictions, help: evictionsHelp, label: "of", value: "connection", kind: counter, always: true, of: func(r reading) float64 { return float64(r.clients.EvictedConnections) }},
		{name: evictions, help: evictionsHelp, label: "of", value: "request", kind: counter, always: true, of: func(r reading) float64 { return float64(r.clients.EvictedRequests) }},

		{name: "jeton_disk_free_bytes", help: "Free space on the disk of path.data. Missing while it is unknown.", kind: gauge, fromDisk: true, of: func(r reading) float64 { return float64(r.disk.FreeBytes) }},
		{name: "jeton_disk_low", help: "1 while the disk of path.data is low on space or inodes, else 0. Missing while that is unknown.", kind: gauge, fromDisk: true, of: func(r reading) float64 { return oneIf(r.disk.Warning("").Exists()) }},

		{name: "jeton_backup_interval_seconds", help: "The setting backup.interval; 0: this node makes no backups by itself.", kind: gauge, always: true, of: func(r reading) float64 { return r.backups.interval.Seconds() }},
		{name: "jeton_backup_last_success_timestamp_seconds", help: "When this node's newest backup was made, in Unix time; 0: there is none.", kind: gauge, always: true, of: func(r reading) float64 { return unixSeconds(r.backups.last) }},
		{name: "jeton_backup_failures_total", help: "Scheduled backups that failed; the log says why.", kind: counter, always: true, of: func(r reading) float64 { return float64(r.backups.failures) }},
		{name: "jeton_backup_size_bytes", help: "Size of the newest backup since the start; 0: there is none since.", kind: gauge, always: true, of: func(r reading) float64 { return float64(r.backups.size) }},
		{name: "jeton_backup_duration_seconds", help: "Time that the newest backup since the start took.", kind: gauge, always: true, of: func(r reading) float64 { return r.backups.took.Seconds() }},

		{name: expiring, help: expiringHelp, label: "within", value: "1d", kind: gauge, of: func(r reading) float64 { return float64(r.expiring.day) }},
		{name: expiring, help: expiringHelp, label: "within", value: "7d", kind: gauge, of: func(r reading) float64 { return float64(r.expiring.week) }},
		{name: expiring, help: expiringHelp, label: "within", value: "30d", kind: gauge, of: func(r reading) float64 { return float64(r.expiring.month) }},
		{name: oldValues, help: oldValuesHelp, label: "within", value: "1d", kind: gauge, of: func(r reading) float64 { return float64(r.expiring.oldValues.day) }},
		{name: oldValues, help: oldValuesHelp, label: "within", value: "7d", kind: gauge, of: func(r reading) float64 { return float64(r.expiring.oldValues.week) }},
		{name: oldValues, help: oldValuesHelp, label: "within", value: "30d", kind: gauge, of: func(r reading) float64 { return float64(r.expiring.oldValues.month) }},
		{name: unprotected, help: unprotectedHelp, label: "reason", value: "observe", kind: gauge, of: func(r reading) float64 { return float64(r.unprotected.observed) }},
		{name: unprotected, help: unprotectedHelp, label: "reason", value: "public", kind: gauge, of: func(r reading) float64 { return float64(r.unprotected.public) }},

		{name: members, help: membersHelp, label: "role", value: "voter", kind: gauge, of: func(r reading) float64 { return r.membersByVote(true) }},
		{name: members, help: membersHelp, label: "role", value: "nonvoter", kind: gauge, of: func(r reading) float64 { return r.membersByVote(false) }},
		{name: "jeton_cluster_replicas", help: "Members of the cluster that are read replicas: they never vote.", kind: gauge, of: func(r reading) float64 { return float64(r.replicas) }},
		{name: "jeton_failure_tolerance", help: "How many voters can fail before there is no majority, as the leader reports. Missing while no leader reports.", kind: gauge, fromLeader: true, of: func(r reading) float64 { return float64(r.overview.FailureTolerance) }},
		{name: "jeton_cluster_members_silent", help: "Members that do not answer the leader. Missing while no leader reports.", kind: gauge, fromLeader: true, of: reading.unreachable},
		{name: "jeton_other_cluster_seen", help: "1 while a node of another cluster connects to this node, or answers at the address of a member or a seed host, else 0.", kind: gauge, of: func(r reading) float64 { return oneIf(r.sawOther) }},
		{name: "jeton_autopilot_removals_total", help: "Dead members that this node has removed automatically as the leader.", kind: counter, of: func(r reading) float64 { return float64(r.stats.Cleanups) }},
		{name: "jeton_cluster_leader_known", help: "1 when this node knows of a leader, itself included, else 0.", kind: gauge, of: func(r reading) float64 { return oneIf(r.leaderKnown()) }},
		{name: "jeton_cluster_leads", help: "1 when this node leads, as far as it knows, else 0.", kind: gauge, of: func(r reading) float64 { return oneIf(r.stats.Leads) }},
		{name: "jeton_cluster_term", help: "Latest Raft term that this node knows.", kind: gauge, of: func(r reading) float64 { return float64(r.stats.Term) }},
		{name: "jeton_log_write_seconds", help: "The quickest small write to Raft's log in the last few seconds; 0 just after the start.", kind: gauge, of: func(r reading) float64 { return r.stats.DiskWrite.Seconds() }},
		{name: "jeton_leader_step_downs_total", help: "Times this node gave up its leadership because of a slow disk, stalled commits or a lack of file descriptors.", kind: counter, of: func(r reading) float64 { return float64(r.stats.StepDowns) }},

		{name: "jeton_lease_remaining_seconds", help: "What is left of this node's lease; 0 when it has none and asks a leader instead.", kind: gauge, of: func(r reading) float64 { return r.stats.Lease.Seconds() }},
		{name: "jeton_leases_taken_total", help: "Leases that this node has received; each replaces the previous one.", kind: counter, of: func(r reading) float64 { return float64(r.stats.LeasesTaken) }},
		{name: "jeton_clock_anomalies_total", help: "Leases that were dropped because this machine's clocks diverged.", kind: counter, of: func(r reading) float64 { return float64(r.stats.ClockAnomalies) }},
		{name: "jeton_clock_offset_seconds", help: "How far this machine's clock is ahead of those of a majority of the voters.", kind: gauge, of: func(r reading) float64 { return r.clockOffset.Seconds() }},

		{name: "jeton_rounds_total", help: "Rounds of this node with the leader, those that failed included.", kind: counter, of: func(r reading) float64 { return float64(r.stats.Rounds) }},
		{name: "jeton_rounds_failed_total", help: "Rounds of this node that found no leader to answer.", kind: counter, of: func(r reading) float64 { return float64(r.stats.RoundsFailed) }},
		{name: "jeton_round_seconds_total", help: "Time spent in all rounds of this node.", kind: counter, of: func(r reading) float64 { return r.stats.RoundSeconds }},
		{name: sheds, help: shedsHelp, label: "limit", value: "source", kind: counter, of: func(r reading) float64 { return float64(r.shedSource) }},
		{name: sheds, help: shedsHelp, label: "limit", value: "node", kind: counter, of: func(r reading) float64 { return float64(r.shedNode) }},

		{name: "jeton_barriers_total", help: "Revocations that waited on this node, as the leader, for all nodes or for the end of their leases.", kind: counter, of: func(r reading) float64 { return float64(r.stats.Barriers) }},
		{name: "jeton_barrier_timeouts_total", help: "Waits of jeton_barriers_total that timed out; the outcome was reported as unknown.", kind: counter, of: func(r reading) float64 { return float64(r.stats.BarrierTimeouts) }},
		{name: "jeton_barrier_seconds_total", help: "Time spent in the waits that jeton_barriers_total counts.", kind: counter, of: func(r reading) float64 { return r.stats.BarrierSeconds }},

		{name: "jeton_guards", help: "Guards that have a session at this node.", kind: gauge, of: func(r reading) float64 { return float64(len(r.guards.Sessions)) }},
		{name: "jeton_guard_leases", help: "Guards that hold a lease from this node. The others ask about every request.", kind: gauge, of: reading.guardLeases},
		{name: "jeton_guard_delays_total", help: "Recalls that a guard of this node confirmed after 500 ms or more, or never. Revocations wait for recalls.", kind: counter, of: func(r reading) float64 { return float64(r.guards.Delays) }},
	}, integrityNumbers(), overloadNumbers(), memoryNumbers())
}

func inMode(mode string) func(reading) float64 {
	return func(r reading) float64 { return oneIf(r.settings.Consistency == mode) }
}

func unixSeconds(t time.Time) float64 {
	if t.IsZero() {
		return 0
	}
	return float64(t.UnixMilli()) / 1000
}

func oneIf(yes bool) float64 {
	if yes {
		return 1
	}
	return 0
}

var slowMemberDesc = prometheus.NewDesc("jeton_member_slow", "1 for each member that responds but does not keep up, as the leader reports. The code is that of `jeton status`.", []string{"member", "code"}, nil)

// nodeCollector collects the metrics of nodeNumbers.
type nodeCollector struct {
	read    func() reading
	numbers []describedNumber
}

type describedNumber struct {
	nodeNumber
	desc *prometheus.Desc
}

func newNodeCollector(read func() reading) *nodeCollector {
	c := &nodeCollector{read: read}
	for _, n := range nodeNumbers() {
		var labels prometheus.Labels
		if n.label != "" {
			labels = prometheus.Labels{n.label: n.value}
		}
		c.numbers = append(c.numbers, describedNumber{n, prometheus.NewDesc(n.name, n.help, nil, labels)})
	}
	return c
}

// Describe implements prometheus.Collector.
func (c *nodeCollector) Describe(out chan<- *prometheus.Desc) {
	for _, n := range c.numbers {
		out <- n.desc
	}
	out <- secondHolderDesc
	out <- fileInvalidDesc
	out <- restartBlockedDesc
	out <- slowMemberDesc
}

// Collect implements prometheus.Collector.
func (c *nodeCollector) Collect(out chan<- prometheus.Metric) {
	now := c.read()
	for _, holder := range now.holders {
		out <- holder
	}
	for _, metric := range now.files {
		out <- metric
	}
	for _, slow := range now.overview.Slow {
		out <- prometheus.MustNewConstMetric(slowMemberDesc, prometheus.GaugeValue, 1, slow.Node, slow.Code)
	}
	for _, n := range c.numbers {
		if (n.always || now.open) && (!n.fromLeader || now.leaderReports) && (!n.fromDisk || now.disk.Known()) && (!n.fromMemory || now.memory.Known()) {
			out <- prometheus.MustNewConstMetric(n.desc, n.kind, n.of(now))
		}
	}
}

// machineStats returns the machine's load and memory use on Linux; -1 is unknown.
func machineStats(version string) ops.NodeStats {
	s := ops.NodeStats{Version: version, CPUPercent: -1, RAMPercent: machine.UsedMemoryPercent(), HeapPercent: -1, Load1m: -1, Load5m: -1, Load15m: -1}
	if data, err := os.ReadFile("/proc/loadavg"); err == nil {
		_, _ = fmt.Sscan(string(data), &s.Load1m, &s.Load5m, &s.Load15m)
	}
	return s
}
