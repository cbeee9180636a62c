package client

import (
	"context"
	"net/http"
	"time"
)

// A GuardList has the guards at all nodes, in the order of their services and names.
type GuardList struct {
	// Complete is false if MissingNodes did not report their guards.
	Complete     bool
	MissingNodes []string
	Guards       []GuardSession
	// Outages has the services that have chosen an outage time, or may still use an earlier one.
	Outages []Outage
}

// An Outage says whether a service runs on its outage time.
type Outage struct {
	Service string
	Length  time.Duration
	// NodeUntil and GuardUntil are zero unless a node or a guard that is unreachable may admit callers by it.
	NodeUntil, GuardUntil time.Time
	// NoEffect is set while the cluster setting auth.consistency is quorum.
	NoEffect bool
}

// UnmarshalJSON reads the form that Jeton sends.
func (o *Outage) UnmarshalJSON(data []byte) error {
	var millis int64
	err := members{
		"service": &o.Service, "length": &millis, "no_effect": &o.NoEffect,
		"node_until": (*timestamp)(&o.NodeUntil), "guard_until": (*timestamp)(&o.GuardUntil),
	}.decode(data)
	o.Length = time.Duration(millis) * time.Millisecond
	return err
}

// A GuardSession is what a node knows about one [Guard]. A node lists a guard for ten seconds after its
// last request, unless the guard has ended its session.
type GuardSession struct {
	Service string
	Name    string // as the guard states it, so it may have control characters
	Node    string
	Address string
	Since   time.Time
	// HasLease is false while the guard asks a node about every request.
	HasLease bool
	// SuspendedUntil is zero unless the node gives the service no lease because a guard has delayed revocations.
	SuspendedUntil    time.Time
	CachedCredentials int
}

func (l *GuardList) complete() bool { return l.Guards != nil }

// UnmarshalJSON reads the form that Jeton sends.
func (l *GuardList) UnmarshalJSON(data []byte) error {
	return members{"complete": &l.Complete, "missing_nodes": &l.MissingNodes, "guards": &l.Guards, "outages": &l.Outages}.decode(data)
}

// UnmarshalJSON reads the form that Jeton sends.
func (s *GuardSession) UnmarshalJSON(data []byte) error {
	return members{
		"service": &s.Service, "name": &s.Name, "node": &s.Node, "address": &s.Address, "since": (*timestamp)(&s.Since),
		"has_lease": &s.HasLease, "suspended_until": (*timestamp)(&s.SuspendedUntil), "cached_credentials": &s.CachedCredentials,
	}.decode(data)
}

// Guards lists the guards of the services that the caller may see.
func (c *Client) Guards(ctx context.Context) (list GuardList, err error) {
	err = c.call(ctx, http.MethodGet, "/_jeton/guards", nil, &list)
	return list, err
}
