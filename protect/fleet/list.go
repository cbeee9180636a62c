package fleet

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"jeton/fsm"
	"jeton/model/service"
	"jeton/protect/outage"
)

// PreviousCluster is the id of the instance that stands for the unknown guards and nodes of a lost cluster.
const PreviousCluster = "previous-cluster"

// Scope says whose instances a list has.
type Scope struct {
	// Has reports whether the caller may see an account.
	Has func(account string) bool
	// Namespaces has the sorted namespaces of those accounts. It is nil for an administrator, who also sees nodes
	// and clusters.
	Namespaces []string
}

// Listing is a list, with what is needed to forget one of its instances.
type Listing struct {
	List
	rows map[string][]string // the keys of a guard's rows, or the id in a node's row, by the id of its instance
	// mayBeFallback has the ids of the earlier sessions whose guards are still running.
	mayBeFallback map[string]bool
}

// List asks the members for their processes. exposures asks them which rows would make a revocation warn;
// reachable says whether all have just responded.
func (k *Keeper) List(ctx context.Context, scope Scope, exposures func(state *fsm.State, reachable bool) []outage.Exposure) Listing {
	responses, missing := k.cfg.Ask(ctx, Request{Namespaces: scope.Namespaces})
	b := builder{state: k.cfg.State(), now: k.cfg.Now(), processes: merge(responses), gone: map[string]*Instance{}}
	b.rows, b.MissingNodes, b.OwnOnly = map[string][]string{}, missing, scope.Namespaces != nil
	b.mayBeFallback = map[string]bool{}
	b.current, b.NextCA = clusterCAs(b.state)
	b.addCoverage(responses)
	if b.state.Outages().InUse() {
		b.addRows(slices.Concat(exposures(b.state, missing == nil), outage.Declared(b.state, b.now)))
	}
	b.addMarkers()
	b.addProcesses()

	b.Instances = slices.DeleteFunc(b.Instances, func(i Instance) bool {
		return i.Account == "" && b.OwnOnly || i.Account != "" && !scope.Has(i.Account)
	})
	slices.SortFunc(b.Instances, func(x, y Instance) int {
		return cmp.Or(cmp.Compare(x.Account, y.Account), cmp.Compare(x.Kind, y.Kind), cmp.Compare(x.Service, y.Service), cmp.Compare(x.Host, y.Host), cmp.Compare(x.ID, y.ID))
	})
	b.Findings = FindingsOf(b.withHiddenProblems(), b.now)
	b.addUnreached(scope, k.serviceURLs(b.state)) // after the findings, which treat every Problem as critical
	for _, i := range b.Instances {
		if i.State == Lost && i.OutageUntil != 0 {
			b.Warned = append(b.Warned, cmp.Or(i.Service, service.OtherServices))
		}
	}
	b.Warned = slices.Compact(slices.Sorted(slices.Values(b.Warned)))
	return b.Listing
}

// builder makes a Listing.
type builder struct {
	Listing
	state     *fsm.State
	now       time.Time
	current   string // the fingerprint of the CA
	processes map[string]*Process
	gone      map[string]*Instance // those that the replicated state knows to be lost, by their ids
}

// withHiddenProblems returns the list with a second row for each instance whose Problem hides the problem of its process.
func (b *builder) withHiddenProblems() List {
	list := b.List
	list.Instances = slices.Clip(list.Instances)
	for _, i := range b.Instances {
		if p := b.processes[i.ID]; p != nil && p.Problem != "" && i.Problem != "" && i.Problem != p.Problem {
			i.Problem = p.Problem
			list.Instances = append(list.Instances, i)
		}
	}
	return list
}

func (b *builder) addCoverage(responses []Response) {
	b.Complete = b.MissingNodes == nil
	for _, a := range responses {
		b.CompleteSince = max(b.CompleteSince, b.now.Add(warmUp-a.Listening).UnixMilli())
		b.Complete = b.Complete && a.Listening >= warmUp && a.Truncated == nil
		b.Truncated = append(b.Truncated, a.Truncated...)
	}
	b.Truncated = slices.Compact(slices.Sorted(slices.Values(b.Truncated)))
}

// instanceOf describes a process, but none of its ports.
func (b *builder) instanceOf(p *Process) Instance {
	i := Instance{
		ID: p.ID, Kind: p.Kind, State: Lost, Account: p.Account, Host: p.Host, Address: p.Address, Version: p.Version,
		LastContact: b.now.Add(-p.Silence).UnixMilli(), Trusts: p.trusts(b.current, b.NextCA), NodeAddresses: p.NodeAddresses,
	}
	if p.connected() {
		i.State = Connected
	}
	return i
}

// lostGuard returns the instance of a guard that the state knows, or nil if it is connected.
func (b *builder) lostGuard(id, service, host string, lastContact int64) *Instance {
	i := Instance{ID: id, Kind: Guard, State: Lost, Account: service, Host: host, LastContact: lastContact}
	if p := b.processes[id]; p != nil {
		i = b.instanceOf(p)
	}
	if i.Service = service; i.State == Lost && b.gone[id] == nil {
		b.gone[id] = &i
	}
	return b.gone[id]
}

// releaseTime is more than a guard needs to move to a new session and release the previous session.
const releaseTime = 10 * time.Second

// hasReplaced reports whether a guard that is not lost has a different session from the one with this digest.
// p may be nil.
func (p *Process) hasReplaced(digest string) bool {
	return p != nil && (p.connected() || p.Left) && p.Session != "" && p.Session != digest
}

// earlierSession returns a separate instance for a row whose guard has a later session. The guard cannot release
// a session that it does not know: a recovery may have undone the release, or the node may have crashed before it
// responded. No node can release the row either, because the session may still be the guard's fallback.
func (b *builder) earlierSession(p *Process, row *fsm.OutageGuard, lastContact int64) *Instance {
	id := sessionID(row.Service, outage.DigestOf(row.Key))
	b.mayBeFallback[id] = !p.Left
	b.gone[id] = &Instance{
		ID: id, Kind: Guard, State: Lost, Account: row.Service, Service: row.Service, Host: row.Host,
		LastContact: lastContact, EarlierSession: true,
	}
	return b.gone[id]
}

// addRows adds the instances that may admit revoked callers.
func (b *builder) addRows(exposures []outage.Exposure) {
	until, bySession := service.Pending{}, map[string]string{}
	for _, e := range exposures {
		until.Add(e.Row, e.Until)
	}
	for _, p := range b.processes {
		bySession[p.Session] = p.ID
	}
	rows, now := b.state.Outages(), b.now.UnixMilli()
	for row := range rows.Guards() {
		// A session from before the feature level has no instance in its row.
		digest := outage.DigestOf(row.Key)
		id := cmp.Or(row.Instance, bySession[digest], sessionID(row.Service, digest))
		p := b.processes[id]
		if until[row.Key] == 0 && (p == nil || p.Left || rows.IsOver(row, now)) {
			continue
		}
		// A node keeps the session of a silent guard for a few seconds, and would warn as soon as it recalls a loan.
		horizon := min(rows.Horizon(row), now)
		if until[row.Key] != 0 && p.hasReplaced(digest) && now-horizon > releaseTime.Milliseconds() {
			b.addRow(b.earlierSession(p, row, horizon), row.Key, horizon+row.Outage, row.Forgotten)
			continue
		}
		b.addRow(b.lostGuard(id, row.Service, row.Host, horizon), row.Key, horizon+row.Outage, row.Forgotten)
	}
	for row := range rows.Nodes() {
		if _, isMember := b.state.Member(row.ID); isMember || until[row.ID] == 0 {
			continue
		}
		i := &Instance{ID: row.ID, Kind: Node, State: Lost, Host: row.Name, LastContact: min(row.Horizon, now)}
		if row.ID == fsm.LostCluster {
			i.ID, i.Kind = PreviousCluster, Cluster
		}
		b.gone[i.ID] = i
		b.addRow(i, row.ID, until[row.ID], row.Forgotten)
	}
}

// addRow does nothing for a nil instance. An instance is forgotten only if all of its rows are.
func (b *builder) addRow(i *Instance, row string, until int64, declared *fsm.Declaration) {
	switch {
	case i == nil:
		return
	case declared == nil:
		i.State, i.ForgottenBy, i.ForgottenAt = Lost, "", 0
		b.rows[i.ID] = append(b.rows[i.ID], row)
	case b.rows[i.ID] == nil:
		i.State, i.ForgottenBy, i.ForgottenAt = Forgotten, declared.By, declared.At
	}
	i.OutageUntil = max(i.OutageUntil, until)
}

// addMarkers adds the last guard of each service that has none.
func (b *builder) addMarkers() {
	guarded := map[string]bool{} // the marker may be a moment behind
	for _, p := range b.processes {
		guarded[p.Account] = guarded[p.Account] || p.Kind == Guard && p.connected()
	}
	for marker := range b.state.GuardedServices() {
		if marker.Lost && !guarded[marker.Service] {
			i := b.lostGuard(marker.Instance, marker.Service, marker.Host, marker.LastContact)
			i.LastGuard, i.LastContact = true, cmp.Or(marker.LastContact, i.LastContact)
		}
	}
}

// addProcesses completes the instances. It leaves out a lost process that causes no warning if it was restarted.
func (b *builder) addProcesses() {
	type place struct{ kind, account, service, host string }
	taken := map[place]bool{}
	b.Instances = []Instance{}
	for _, p := range b.processes {
		if p.Left || b.gone[p.ID] != nil {
			continue
		}
		for service, problem := range p.Ports {
			i := b.instanceOf(p)
			if i.Service = service; i.State == Connected {
				if i.Cause = p.Failures[service].Cause; i.Cause != "" && i.Kind == Guard {
					problem = cmp.Or(problem, CannotReach)
				}
				i.Problem, taken[place{i.Kind, i.Account, service, i.Host}] = cmp.Or(problem, p.Problem), true
			}
			b.Instances = append(b.Instances, i)
		}
	}
	b.Instances = slices.DeleteFunc(b.Instances, func(i Instance) bool { return i.State == Lost && taken[place{i.Kind, i.Account, i.Service, i.Host}] })
	for i := range maps.Values(b.gone) {
		b.Instances = append(b.Instances, *i)
	}
}

// Find returns the instance with an id, or the only removed node with that name.
func (l List) Find(id string) (Instance, bool) {
	var named []Instance
	for _, i := range l.Instances {
		if i.ID == id {
			return i, true
		}
		if i.Kind == Node && i.Host == id {
			named = append(named, i)
		}
	}
	if len(named) != 1 {
		return Instance{}, false
	}
	return named[0], true
}

// guardsReturnWithin is how long guards may need to reconnect to a node that has started.
const guardsReturnWithin = 30 * time.Second

// HasAllGuards reports whether all nodes have responded, and guards have had time to reconnect. Proxies take longer.
func (l *List) HasAllGuards(now time.Time) bool {
	return l.Complete || l.CompleteSince != 0 && l.MissingNodes == nil && now.Sub(time.UnixMilli(l.CompleteSince)) >= guardsReturnWithin-warmUp
}
