package fsm

import "iter"

// The rows in this file say who may admit callers without a lease, and for how long. A revocation names
// the services of those that have not learned of it; see docs/internals/outage-protocol.md. Backups leave the rows
// out. Times are Unix milliseconds, and durations are milliseconds.

const (
	// longestOutage is the most that a service can choose.
	longestOutage = 24 * 60 * 60 * 1000
	// maxOutageServices bounds the rows of deleted services, which no budget counts. Further ones share
	// the row "*".
	maxOutageServices = 100_000
	// LostCluster is the id in the row that stands for the nodes and guards of a cluster that was lost.
	LostCluster = "restored"
	// everyRestoreLevel is the feature level from which every restore of a different cluster's backup writes that row.
	everyRestoreLevel = 14
)

// OutageService describes a service that has an outage time, or has had one recently.
type OutageService struct {
	Name   string `json:"name"`
	Outage int64  `json:"outage,omitempty"`
	// Changed is the index of the record's last change, of which a new description is none. Earlier is the
	// longest outage time before it that a node may still use.
	Changed uint64 `json:"changed"`
	Earlier int64  `json:"earlier,omitempty"`
}

// OutageNode describes a node that honours outage times.
type OutageNode struct {
	ID string `json:"id"`
	// Horizon is the latest moment from which the node and its guards count an outage time.
	Horizon int64  `json:"horizon"`
	Index   uint64 `json:"index"` // the node decides from no older state
	// Stopped means that the node itself decides nothing without a lease. Its guards may.
	Stopped bool `json:"stopped,omitempty"`
	// Name is set when the node is removed, and Forgotten when somebody has declared it dead.
	Name      string       `json:"name,omitempty"`
	Forgotten *Declaration `json:"forgotten,omitempty"`
}

// OutageGuard describes the session of a guard whose service has an outage time.
type OutageGuard struct {
	Key     string `json:"key"` // SERVICE/DIGEST
	Service string `json:"service"`
	Budget  string `json:"budget"` // bounds the number of rows
	Node    string `json:"node"`
	Outage  int64  `json:"outage"`
	Index   uint64 `json:"index"` // of a state that had the session's terms
	// Vanished is when the node was found to have lost the session; 0: it has not been.
	Vanished int64 `json:"vanished,omitempty"`
	// Instance and Host say which process has the session. Forgotten is set when somebody has declared it dead.
	Instance  string       `json:"instance,omitempty"`
	Host      string       `json:"host,omitempty"`
	Forgotten *Declaration `json:"forgotten,omitempty"`
}

func (r *OutageService) key() string { return r.Name }
func (r *OutageNode) key() string    { return r.ID }
func (r *OutageGuard) key() string   { return r.Key }

// Outages has the rows of one state.
type Outages struct {
	services *tree[*OutageService]
	nodes    *tree[*OutageNode]
	guards   *tree[*OutageGuard]

	withdrawals *tree[*Withdrawal]
}

// Outages returns who may admit callers without a lease.
func (s *State) Outages() Outages { return s.outages }

// LastRevocation is an index at or after that of the state's last revocation. Like Epoch, it is local to
// the node.
func (s *State) LastRevocation() uint64 { return s.lastRevocation }

// InUse reports whether there is a row of a service or a guard.
func (o Outages) InUse() bool { return o.services.Len()+o.guards.Len() > 0 }

// Service returns the row of a service.
func (o Outages) Service(name string) (*OutageService, bool) { return get(o.services, name) }

// Services yields the rows of services in the order of their names.
func (o Outages) Services() iter.Seq[*OutageService] { return walk(o.services, "") }

// Node returns the row of a node.
func (o Outages) Node(id string) (*OutageNode, bool) { return get(o.nodes, id) }

// Nodes yields the rows of nodes, including those that were removed.
func (o Outages) Nodes() iter.Seq[*OutageNode] { return walk(o.nodes, "") }

// Guard returns the row of a guard.
func (o Outages) Guard(key string) (*OutageGuard, bool) { return get(o.guards, key) }

// Guards yields the rows of guards.
func (o Outages) Guards() iter.Seq[*OutageGuard] { return walk(o.guards, "") }

// Horizon returns the latest moment from which a guard counts its outage time.
func (o Outages) Horizon(g *OutageGuard) int64 {
	if node, exists := o.Node(g.Node); exists && g.Vanished == 0 {
		return node.Horizon
	}
	return g.Vanished
}

// IsOver reports whether a guard's outage time has ended by then.
func (o Outages) IsOver(g *OutageGuard, now int64) bool { return o.Horizon(g)+g.Outage < now }

// trackOutages updates the rows and markers of the services whose records differ from those of the previous state.
func (s *State) trackOutages(previous *State) {
	s.trackWithdrawals(previous)
	if s.records == previous.records {
		return
	}
	removed, added := difference(previous.records, s.records)
	described := map[string]bool{}
	for _, r := range removed {
		if _, exists := s.Record(ServiceKind, r.Name); !exists {
			s.guarded = remove(s.guarded, r.Name)
		}
		if r.Outage == 0 {
			continue
		}
		if now, exists := s.Record(r.Kind, r.Name); exists && s.Level() >= WithdrawalsLevel && now.SameButForDescription(r) {
			described[r.Name] = true
			continue
		}
		row := &OutageService{Name: r.Name, Changed: s.index, Earlier: r.Outage}
		if _, exists := s.Record(r.Kind, r.Name); !exists && s.outages.services.Len() > maxOutageServices {
			s.outages.services, row.Name, row.Earlier = remove(s.outages.services, r.Name), "*", longestOutage
		}
		s.outages.putService(row)
	}
	for _, r := range added {
		if r.Outage > 0 && !described[r.Name] {
			s.outages.putService(&OutageService{Name: r.Name, Outage: r.Outage, Changed: s.index})
		}
	}
}

// inheritOutages follows a restore. If a different cluster made the backup, that cluster's guards may still admit
// callers, and no node knows them. So they get the row of a node that never answers. Neither the backup's records
// nor an earlier restore show which services had an outage time when that cluster stopped, or when it stopped.
func (s *State) inheritOutages(c *CommitRestore, related bool) {
	switch {
	case s.Level() >= everyRestoreLevel && c.Source.ClusterUUID != s.cluster.UUID:
		s.distrustOutages(c.Now)
	case !related:
		s.inheritOutagesOfServices(c.Now)
	}
}

// inheritOutagesOfServices is the rule below everyRestoreLevel, by which earlier entries must still replay.
func (s *State) inheritOutagesOfServices(now int64) {
	for r := range s.Records(ServiceKind) {
		switch {
		case s.Level() >= WithdrawalsLevel:
			s.distrustOutages(now)
			return
		case r.Outage > 0:
			s.outages.nodes = put(s.outages.nodes, &OutageNode{ID: LostCluster, Horizon: now})
			return
		}
	}
}

// distrustOutages makes every revocation warn for the longest outage time, because changes have been lost. They
// may have given any service such a time, and any guard a session.
func (s *State) distrustOutages(now int64) {
	s.outages.nodes = put(s.outages.nodes, &OutageNode{ID: LostCluster, Horizon: now})
	s.outages.putService(&OutageService{Name: "*", Changed: max(1, s.index), Earlier: longestOutage})
}

func (o *Outages) putService(row *OutageService) {
	if known, exists := o.Service(row.Name); exists {
		row.Earlier = max(row.Earlier, known.Earlier)
	}
	o.services = put(o.services, row)
}

// NoteOutages advances a node's horizon, and records the changes among guards.
type NoteOutages struct {
	Node OutageNode `json:"node"`
	Now  int64      `json:"now"`
	// Guard is a new session at the node.
	Guard *OutageGuard `json:"guard,omitempty"`
	// Vanished has the keys of the sessions that the node has lost, and Released of those that no guard
	// relies on any longer.
	Vanished []string `json:"vanished,omitempty"`
	Released []string `json:"released,omitempty"`
	// Purge drops the rows whose time is over.
	Purge bool `json:"purge,omitempty"`
}

func (c *NoteOutages) apply(next *State) Code {
	o := &next.outages
	for _, key := range c.Vanished {
		if known, exists := o.Guard(key); exists {
			row := *known
			row.Vanished = min(c.Now, o.Horizon(known))
			o.guards = put(o.guards, &row)
		}
	}
	for _, key := range c.Released {
		o.guards = remove(o.guards, key)
	}
	if c.Guard != nil {
		o.guards = put(o.guards, c.Guard)
	}
	// A proposal that was delayed must not take back a later one.
	if known, exists := o.Node(c.Node.ID); !exists || known.Horizon <= c.Node.Horizon {
		o.nodes = put(o.nodes, &c.Node)
	}
	if c.Purge {
		o.purge(c.Now)
		o.purgeWithdrawals(c.Now)
	}
	if !o.InUse() { // no further purge would follow
		o.withdrawals = nil
	}
	return OK
}

// Overdue counts the rows of guards and nodes that a purge at that time would drop.
func (o Outages) Overdue(now int64) int {
	rows := o.guards.Len() + o.nodes.Len()
	o.purge(now)
	return rows - o.guards.Len() - o.nodes.Len()
}

func (o *Outages) purge(now int64) {
	for guard := range o.Guards() {
		if o.IsOver(guard, now) {
			o.guards = remove(o.guards, guard.Key)
		}
	}
	for node := range o.Nodes() {
		if node.Horizon+longestOutage < now {
			o.nodes = remove(o.nodes, node.ID)
		}
	}
	for service := range o.Services() {
		switch {
		case service.Earlier == 0 || o.usesEarlier(service, now):
		case service.Outage == 0:
			o.services = remove(o.services, service.Name)
		default:
			o.services = put(o.services, &OutageService{Name: service.Name, Outage: service.Outage, Changed: service.Changed})
		}
	}
}

// usesEarlier reports whether a node may still decide by the service's earlier outage time.
func (o Outages) usesEarlier(service *OutageService, now int64) bool {
	for node := range o.Nodes() {
		if !node.Stopped && node.Index < service.Changed && node.Horizon+service.Earlier >= now {
			return true
		}
	}
	return false
}
