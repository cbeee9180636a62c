package formation

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"

	"jeton/cluster/peer"
)

// view is the result of the last probe of the seed hosts, sorted.
type view struct {
	members     []probeResult
	unavailable []probeResult // joining or bootstrapping, so they do not vote
	voters      []probeResult // fresh, and with the same list
	refused     []string      // why a node that answers does not count
	unreachable []string      // addresses, with what is wrong there
	unanswered  int           // how many of those failed in the network, so that their errors give no advice
	others      int           // how many other nodes have answered
	twoNames    bool          // another fresh node has this one's name
}

func (d *discoverer) sort(seen []probeResult) view {
	var v view
	known := map[string]bool{d.Self.ID: true} // this node, and nodes with two addresses
	for _, at := range seen {
		switch {
		case at.err != nil:
			v.unreachable = append(v.unreachable, fmt.Sprintf("%s (%v)", at.address, at.err))
			if errors.As(at.err, new(net.Error)) {
				v.unanswered++
			}
		case known[at.ID]:
		case at.State == stateMember:
			v.members = append(v.members, at)
		case at.State == stateJoining || at.State == stateBootstrapping:
			v.unavailable = append(v.unavailable, at)
		case len(at.List) > 0 && !slices.Equal(at.List, d.List):
			v.refused = append(v.refused, fmt.Sprintf("cluster.initial_master_nodes is %q at %s (%s); use the same list on all nodes", at.List, at.Name, at.address))
		case at.Name == d.Self.Name:
			v.twoNames = true
		case slices.Contains(d.List, at.Name):
			v.voters = append(v.voters, at)
		}
		if at.err == nil && !known[at.ID] {
			known[at.ID] = true
			v.others++
		}
	}
	return v
}

// names returns the names of the list whose nodes are there, including this one.
func (v view) names(self string) []string {
	names := []string{self}
	for _, at := range v.voters {
		if !slices.Contains(names, at.Name) {
			names = append(names, at.Name)
		}
	}
	return names
}

// elect asks for votes if it is this node's turn, and reports whether this node was
// chosen. Unless a majority is there it asks nobody, because a vote binds the node that
// gives it.
func (d *discoverer) elect(ctx context.Context, v view) (chosen bool, why string, err error) {
	// Chosen at an earlier start. Since then others may have bootstrapped without it.
	resumes := d.server.chosen() && len(v.unavailable) == 0 && ctx.Err() == nil
	if why := d.mustWait(v); why != "" && !resumes {
		return false, why, nil
	}
	if d.MayBootstrap != nil {
		if err := d.MayBootstrap(ctx); err != nil {
			return false, err.Error() + "; " + d.whoAnswers(v), nil
		}
	}
	if resumes {
		return true, "", nil
	}
	names := v.names(d.Self.Name)
	if 2*len(names) <= len(d.List) {
		return false, d.missing(v, names), nil
	}
	for _, name := range names {
		if slices.Index(d.List, name) < d.rank {
			return false, "waiting for " + name + ", which stands before this node in cluster.initial_master_nodes, to create the cluster; the log of " + name + " says what it waits for", nil
		}
	}
	return d.round(ctx, v)
}

// mustWait returns why this node may not try to bootstrap, or "".
func (d *discoverer) mustWait(v view) string {
	switch {
	case d.Joining || d.server.joining():
		return "waiting for a member of the cluster that this node has met: none answers; " + d.whoAnswers(v)
	case len(v.unavailable) > 0:
		return "waiting for " + v.unavailable[0].Name + ", which knows of a cluster or is bootstrapping it"
	case len(d.List) == 0:
		return "waiting for a member of the cluster at one of discovery.seed_hosts; " + d.whoAnswers(v)
	case d.rank < 0:
		return "waiting for a cluster: node.name [" + d.Self.Name + "] is not in cluster.initial_master_nodes, so this node only joins; " + d.whoAnswers(v)
	case v.twoNames:
		return "another node at discovery.seed_hosts has the same node.name [" + d.Self.Name + "]: give one of them another"
	}
	return ""
}

func (d *discoverer) missing(v view, names []string) string {
	absent := slices.DeleteFunc(slices.Clone(d.List), func(n string) bool { return slices.Contains(names, n) })
	verb := "does"
	if len(absent) > 1 {
		verb = "do"
	}
	return fmt.Sprintf("waiting for a majority of cluster.initial_master_nodes: %s %s not answer; %s", strings.Join(absent, ", "), verb, d.whoAnswers(v))
}

// whoAnswers describes the addresses where something is wrong.
func (d *discoverer) whoAnswers(v view) string {
	wrong := slices.Concat(v.unreachable, v.refused)
	if len(wrong) == 0 && v.others == 0 {
		return fmt.Sprintf("nobody but this node itself is behind discovery.seed_hosts (%s): set it to the host:port of the other nodes' transport", strings.Join(d.Hosts, ", "))
	}
	if len(wrong) == 0 {
		return "all of discovery.seed_hosts answer"
	}
	if len(wrong) == v.unanswered {
		return "no answer from " + strings.Join(wrong, ", ") + "; start those nodes, or correct discovery.seed_hosts"
	}
	return "no usable answer from " + strings.Join(wrong, ", ")
}

// round asks the other nodes for their votes.
func (d *discoverer) round(ctx context.Context, v view) (chosen bool, why string, err error) {
	passed := v.passed(d.List)
	ballot, err := d.server.stand(d.rank, passed)
	if err != nil {
		return false, "", err
	}
	body, err := json.Marshal(voteRequest{ID: d.Self.ID, Name: d.Self.Name, List: d.List, Passed: passed, Address: d.Self.TransportAddress, Key: d.Self.Key})
	if err != nil {
		return false, "", err
	}
	yes, no, refused := d.poll(ctx, v.voters, body)
	// If this node has voted for another one, its vote can return only after that node's
	// vote was seen to have moved.
	if ballot.Vote == d.Self.ID {
		if chosen, err = d.server.bootstrap(1 + len(yes)); chosen || err != nil {
			return chosen, "", err
		}
	} else {
		no = append(no, d.Self.Name)
	}
	if refused != nil {
		return false, refused.Error(), nil
	}
	return false, fmt.Sprintf("waiting for votes: %s voted for another node before, and can vote again only once that node has voted for another one too. If that node is gone for good, start again with empty directories on the nodes that are in no cluster, or with --bootstrap on one of them and on no other; one that may have been chosen must come back with an empty path.data", strings.Join(no, ", ")), nil
}

// passed returns the ids of the nodes that have given their own vote away.
func (v view) passed(list []string) []string {
	ids := []string{}
	for _, at := range v.voters {
		if (Ballot{Vote: at.Vote, Rank: at.Rank}).passed(slices.Index(list, at.Name)) {
			ids = append(ids, at.ID)
		}
	}
	return ids
}

// poll returns the names of the nodes that voted for this one, and the others; refused is
// the reason that one of these gave.
func (d *discoverer) poll(ctx context.Context, voters []probeResult, body []byte) (yes, no []string, refused *peer.NotYet) {
	ctx, cancel := context.WithTimeout(ctx, probeLimit)
	defer cancel()
	var (
		mu     sync.Mutex
		asking sync.WaitGroup
		voted  = map[string]bool{}
	)
	for _, at := range voters {
		asking.Go(func() {
			var p presence
			err := d.Secret.Ask(ctx, d.Dial, at.address, rpcVote, body, &p)
			mu.Lock()
			defer mu.Unlock()
			errors.As(err, &refused)
			voted[at.Name] = voted[at.Name] || err == nil && p.ID == at.ID && p.State == stateFresh && p.Vote == d.Self.ID
		})
	}
	asking.Wait()
	for _, name := range (view{voters: voters}).names("")[1:] {
		if voted[name] {
			yes = append(yes, name)
		} else {
			no = append(no, name)
		}
	}
	return yes, no, refused
}
