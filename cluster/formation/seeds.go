package formation

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"

	"jeton/cluster/peer"
)

// Questions of nodes that have proven the join secret.
const (
	rpcPresence = "presence"
	rpcVote     = "vote"
)

// The states that a node reports.
const (
	stateFresh         = "fresh"    // knows of no cluster
	stateJoining       = "joining"  // knows of a cluster, and is no member yet
	stateBootstrapping = "founding" // was chosen to bootstrap a cluster
	stateMember        = "member"
)

// presence is what a node says about itself once both sides have proven the secret.
type presence struct {
	ID    string   `json:"id"`
	Name  string   `json:"name"`
	State string   `json:"state"`
	List  []string `json:"list,omitempty"`
	Vote  string   `json:"vote,omitempty"`
	Rank  int      `json:"rank,omitempty"` // of the candidate that the vote is for
	// Cluster is a member's cluster.Config.Cluster.
	Cluster string `json:"cluster,omitempty"`
}

// Limits of a probe of the seed hosts.
const (
	maxAddresses = 64 // that all hosts together may resolve to
	probeLimit   = 4 * time.Second
)

// Seeds finds the nodes at the seed hosts.
type Seeds struct {
	Hosts  []string // host:port
	Secret *peer.JoinSecret
	Dial   peer.DialFunc
	Lookup func(ctx context.Context, host string) ([]string, error) // nil is net.Resolver's
	Skip   func(address string) bool                                // leaves addresses out; may be nil
}

// Member is a member of a cluster, found at a seed host.
type Member struct{ Name, Address, Cluster string }

// Members returns the members of any cluster that answer.
func (s *Seeds) Members(ctx context.Context) []Member {
	var members []Member
	for _, at := range s.probe(ctx) {
		if at.err == nil && at.State == stateMember {
			members = append(members, Member{at.Name, at.address, at.Cluster})
		}
	}
	return members
}

// Addresses returns the present addresses of the hosts.
func (s *Seeds) Addresses(ctx context.Context) []string {
	var addresses []string
	for _, at := range s.resolveAll(ctx) {
		if at.err == nil {
			addresses = append(addresses, at.address)
		}
	}
	return addresses
}

// AnswerAsMember answers new nodes that look for a cluster. cluster is as
// cluster.Config.Cluster.
func AnswerAsMember(self peer.Node, cluster func() string) map[string]peer.Handler {
	present := func(context.Context, string, []byte) (any, error) {
		return presence{ID: self.ID, Name: self.Name, State: stateMember, Cluster: cluster()}, nil
	}
	return map[string]peer.Handler{rpcPresence: present, rpcVote: present}
}

// probeResult is the result for one address, or for a host that could not be resolved.
type probeResult struct {
	address string
	presence
	err error
}

// probe asks all addresses of all hosts at the same time.
func (s *Seeds) probe(ctx context.Context) []probeResult {
	ctx, cancel := context.WithTimeout(ctx, probeLimit)
	defer cancel()
	seen := s.resolveAll(ctx)
	var asking sync.WaitGroup
	for i := range seen {
		if at := &seen[i]; at.err == nil {
			asking.Go(func() { at.err = s.Secret.Ask(ctx, s.Dial, at.address, rpcPresence, nil, &at.presence) })
		}
	}
	asking.Wait()
	return seen
}

// resolveAll looks up the hosts; a name may have several addresses.
func (s *Seeds) resolveAll(ctx context.Context) []probeResult {
	found := make([][]probeResult, len(s.Hosts))
	var asking sync.WaitGroup
	for i, host := range s.Hosts {
		asking.Go(func() { found[i] = s.resolve(ctx, host) })
	}
	asking.Wait()
	var all []probeResult
	for _, at := range slices.Concat(found...) {
		if s.Skip != nil && s.Skip(at.address) {
			continue
		}
		if len(all) < maxAddresses && !slices.ContainsFunc(all, func(o probeResult) bool { return o.address == at.address }) {
			all = append(all, at)
		}
	}
	return all
}

func (s *Seeds) resolve(ctx context.Context, hostPort string) []probeResult {
	host, port, err := net.SplitHostPort(hostPort)
	if err != nil {
		return []probeResult{{address: hostPort, err: err}}
	}
	lookup := s.Lookup
	if lookup == nil {
		lookup = net.DefaultResolver.LookupHost
	}
	addresses, err := lookup(ctx, host)
	if err != nil {
		return []probeResult{{address: hostPort, err: err}}
	}
	var all []probeResult
	for _, a := range addresses {
		all = append(all, probeResult{address: net.JoinHostPort(a, port)})
	}
	return all
}
