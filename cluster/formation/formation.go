// Package formation is how new nodes find their cluster, or agree on the one among them
// that bootstraps it. All have the same settings and the same join secret. See
// docs/internals/membership.md.
package formation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"time"

	"jeton/cluster/peer"
)

// Config is what Run needs, by settings that are the same on every node. Dial, Lookup,
// WrongSecret and MayBootstrap may be nil, Poll zero.
type Config struct {
	Self   peer.Node
	List   []string // cluster.initial_master_nodes; a node that it does not name only joins
	Hosts  []string // possible addresses of other nodes, host:port
	Secret *peer.JoinSecret
	Key    []byte // PEM; the node answers call backs with it
	CSR    []byte
	Level  int // the newest feature level that this node knows
	// Listener is the cluster port. Run answers there, and leaves it open.
	Listener net.Listener
	// Ballot is the one on disk, and Keep replaces it there, durably.
	Ballot Ballot
	Keep   func(Ballot) error
	// Joining says that the node knows of a cluster, and Met records that, durably: from
	// then on the node never bootstraps one.
	Joining bool
	Met     func() error
	// Waiting is called with what the node waits for, whenever that changes.
	Waiting func(reason string)
	Logger  *slog.Logger
	Poll    time.Duration // between two probes of the Hosts; 0 is half a second
	Dial    peer.DialFunc
	Lookup  func(ctx context.Context, host string) ([]string, error)

	WrongSecret func(address string) // as peer.Config.WrongSecret
	// MayBootstrap returns why the node must not bootstrap now, or nil. The node can still join.
	MayBootstrap func(context.Context) error
}

// Run returns once the node was admitted to a cluster, or was chosen to bootstrap one:
// then joined is nil. The errors are a *peer.Refusal, which needs a person, the end of
// ctx, and a disk that fails.
func Run(ctx context.Context, cfg Config) (joined *peer.Joined, err error) {
	if err := cfg.checkList(); err != nil {
		return nil, err
	}
	cfg.Ballot.List = cfg.List
	cfg.Poll = cmp.Or(cfg.Poll, 500*time.Millisecond)
	if cfg.Dial == nil {
		cfg.Dial = new(net.Dialer).DialContext
	}
	d := &discoverer{Config: cfg, seeds: Seeds{Hosts: cfg.Hosts, Secret: cfg.Secret, Dial: cfg.Dial, Lookup: cfg.Lookup}, rank: slices.Index(cfg.List, cfg.Self.Name)}
	if d.server, err = openPreJoinServer(&cfg); err != nil {
		return nil, err
	}
	joined, err = d.discover(ctx)
	return joined, errors.Join(err, d.server.port.Close())
}

// chosen reports whether an earlier start was chosen to bootstrap, and has not begun.
func (c *Config) chosen() bool { return c.Ballot.Chosen && !c.Joining }

// checkList refuses another list than the one by which this node has voted, because ranks
// would have another meaning. A node that was chosen needs no more votes.
func (c *Config) checkList() error {
	if !c.chosen() && c.Ballot.Vote != "" && !slices.Equal(c.Ballot.List, c.List) {
		return &peer.Refusal{Reason: fmt.Sprintf("this node has voted by cluster.initial_master_nodes %q, which is now %q: set it as it was, or start with an empty path.data", c.Ballot.List, c.List)}
	}
	return nil
}

// discoverer is one Run.
type discoverer struct {
	Config
	seeds    Seeds
	server   *preJoinServer
	rank     int // of this node in the list, or -1
	logged   string
	loggedAt time.Time
}

// discover probes the seed hosts until this node has joined a cluster or was chosen to
// bootstrap one.
func (d *discoverer) discover(ctx context.Context) (*peer.Joined, error) {
	tick := time.NewTicker(d.Poll)
	defer tick.Stop()
	for {
		v := d.sort(d.seeds.probe(ctx))
		joined, why, err := d.join(ctx, v)
		if joined != nil || err != nil {
			return joined, err
		}
		if why == "" {
			var chosen bool
			if chosen, why, err = d.elect(ctx, v); chosen || err != nil {
				return nil, err
			}
		}
		if ctx.Err() != nil {
			return nil, fmt.Errorf("%s: %w", why, ctx.Err())
		}
		d.wait(why)
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil, fmt.Errorf("%s: %w", why, ctx.Err())
		}
	}
}

// logChangeEvery limits how often a new reason is logged, and logAgainEvery how often the
// same one.
const logChangeEvery, logAgainEvery = 2 * time.Second, 30 * time.Second

// wait reports what this node waits for.
func (d *discoverer) wait(why string) {
	d.Waiting(why)
	since := time.Since(d.loggedAt)
	if why != d.logged && since > logChangeEvery || since > logAgainEvery {
		d.logged, d.loggedAt = why, time.Now()
		d.Logger.Warn("this node has no cluster yet", "reason", why)
	}
}

// join asks the members that were found to admit this node. why is "" when there is no
// cluster to join.
func (d *discoverer) join(ctx context.Context, v view) (joined *peer.Joined, why string, err error) {
	if len(v.members) > 0 {
		if err := d.server.metCluster(); err != nil {
			return nil, "", err
		}
	}
	if why := v.severalClusters(); why != "" {
		return nil, why, nil
	}
	for _, m := range v.members {
		joined, err := peer.RequestAdmission(ctx, d.Secret, d.Dial, m.address, peer.AdmitRequest{Node: d.Self, CSR: d.CSR, Level: d.Level})
		if err == nil {
			return &joined, "", nil
		}
		var refusal *peer.Refusal
		if errors.As(err, &refusal) {
			return nil, "", err
		}
		why = fmt.Sprintf("the cluster of %s at %s could not be joined yet: %v", m.Name, m.address, err)
	}
	return nil, why, nil
}

// severalClusters returns an explanation if the members belong to more than one cluster,
// or "".
func (v view) severalClusters() string {
	var names, members []string
	for _, m := range v.members {
		if m.Cluster != "" && !slices.Contains(names, m.Cluster) {
			names = append(names, m.Cluster)
		}
		members = append(members, fmt.Sprintf("%s at %s is a member of %s", m.Name, m.address, m.Cluster))
	}
	if len(names) < 2 {
		return ""
	}
	return "waiting, because discovery.seed_hosts names nodes of more than one cluster: " + strings.Join(members, ", ") + "; keep one of them, and on each node of the others stop the node, empty its path.data and start it again"
}
