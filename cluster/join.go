package cluster

import (
	"context"
	"fmt"
	"sync"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
	"jeton/internal/system/logthrottle"
	"jeton/internal/text/shell"
)

// admission lets new nodes into the cluster, while this node leads. A new node has proven a
// join token or the join secret. It must not get an id or a name that another node may still
// use, and it starts as a non-voter.
type admission struct {
	c           *Cluster
	connected   sync.Map             // ids that have asked this node a question, by their certificate
	replicas    sync.Map             // names whose previous holder, a read replica, is being removed
	damaged     sync.Map             // id of a member → damageReport
	unheard     sync.Map             // id of a member → the request for its repair, until that member sends an RPC
	uncalled    logthrottle.Throttle // for the warning about nodes that cannot be called back
	unreachable unreachableMembers
}

// maxJoins bounds how many joins are in progress at the same time.
const maxJoins = 8

// forwardJoin answers a new node: it admits the node if this node leads, or passes the
// request on to the leader.
func forwardJoin[Q any](c *Cluster, rpc string, admit func(context.Context, Q) (peer.Joined, error)) peer.Handler {
	slots := make(chan struct{}, maxJoins)
	return func(ctx context.Context, _ string, body []byte) (any, error) {
		select {
		case slots <- struct{}{}:
			defer func() { <-slots }()
		default:
			return nil, peer.ErrOverloaded
		}
		req, err := peer.Decode[Q](body)
		if err != nil {
			return nil, err
		}
		if body, err = peer.PassOn(ctx, body); err != nil {
			return nil, err
		}
		ctx, cancel := context.WithTimeout(ctx, c.attempt(rpc))
		defer cancel()
		ctx, stop := c.whileOpen(ctx)
		defer stop()
		var joined peer.Joined
		err = c.retry(ctx, func(leader string) (err error) {
			ctx, cancel := c.whileLeader(ctx, leader, c.attempt(rpc))
			defer cancel()
			if leader == c.cfg.Self.ID {
				joined, err = admit(ctx, req)
				return err
			}
			return c.wire.call(ctx, leader, rpc, body, &joined)
		})
		return joined, err
	}
}

// forwardedJoin answers a member that passes on a new node's request to this leader.
func forwardedJoin[Q any](c *Cluster, admit func(context.Context, Q) (peer.Joined, error)) peer.Handler {
	return func(ctx context.Context, from string, body []byte) (any, error) {
		if err := c.requireMember(from); err != nil {
			return nil, err
		}
		req, err := peer.Decode[Q](body)
		if err != nil {
			return nil, err
		}
		return admit(peer.PassedOn(ctx, body), req)
	}
}

// admit runs on the leader: it spends the token, signs the certificate and adds the node
// as a non-voter. The same node can repeat each step with the same token, so a join that
// was interrupted can be repeated.
func (a *admission) admit(ctx context.Context, req peer.JoinRequest) (peer.Joined, error) {
	if _, ok := a.c.leading(); !ok {
		return peer.Joined{}, peer.ErrNotLeader
	}
	var err error
	if req.Node.Key, err = peer.RequestedKey(req.CSR); err != nil {
		return peer.Joined{}, badCSR(err)
	}
	// Before anything else, so that strangers learn nothing, cannot make this leader call
	// anybody or write entries, and do not delay changes of the members.
	if err := a.c.cfg.Registry.CheckToken(ctx, req); err != nil {
		return peer.Joined{}, err
	}
	if err := a.callBack(ctx, req.Node); err != nil {
		return peer.Joined{}, err
	}
	if err := a.checkUnreachableHolder(ctx, req.Node); err != nil {
		return peer.Joined{}, err
	}
	unlock, err := a.c.membership.lock(ctx)
	if err != nil {
		return peer.Joined{}, err
	}
	defer unlock()
	return a.add(ctx, req, func() error { return a.c.cfg.Registry.Admit(ctx, req, a.c.inCluster) })
}

// checkUnreachableHolder refuses the name of an unreachable member. The registry refuses every taken
// name, but cannot tell whether a removal is the right advice.
func (a *admission) checkUnreachableHolder(ctx context.Context, newNode peer.Node) error {
	for _, n := range a.c.cfg.Registry.Nodes() {
		if n.Name == newNode.Name && n.ID != newNode.ID && a.c.inCluster(n.ID) && a.isUnreachable(ctx, n.ID) {
			return &peer.Refusal{Reason: "the name [" + n.Name + "] belongs to a member that is unreachable; if its data is lost, run `" + shell.Command("jeton node remove", n.Name) + "` and start this node again"}
		}
	}
	return nil
}

// add adds the node to Raft as a non-voter; record spends its token or checks its
// name. The caller holds the membership lock.
func (a *admission) add(ctx context.Context, req peer.JoinRequest, record func() error) (peer.Joined, error) {
	node := req.Node
	// The endorsement of a removed leader could reach members that know of the removal
	// and not of the new node.
	if _, ok := a.c.leading(); !ok || a.c.cfg.Registry.Removed(a.c.cfg.Self.ID) {
		return peer.Joined{}, peer.ErrNotLeader
	}
	if err := a.checkJoin(req); err != nil {
		return peer.Joined{}, err
	}
	if err := record(); err != nil {
		return peer.Joined{}, err
	}
	// Again: a raise whose outcome was unknown may have been committed before the record.
	// There is none after it, because a raise needs the answer of every recorded node.
	if err := a.checkLevel(req); err != nil {
		return peer.Joined{}, err
	}
	if _, err := a.c.cfg.Registry.Sign(req.CSR, node.ID); err != nil { // before the node becomes a server
		return peer.Joined{}, badCSR(err)
	}
	if err := a.c.book.Learn(node); err != nil {
		return peer.Joined{}, fmt.Errorf("write the address book: %w", err)
	}
	if !a.c.inCluster(node.ID) {
		future := a.c.raft.AddNonvoter(raft.ServerID(node.ID), raft.ServerAddress(node.ID), 0, a.c.timing.Attempt)
		if err := await(a.c.ctx, future); err != nil {
			return peer.Joined{}, appendError(err)
		}
	}
	// Once more, from a state that is no older than the node's place in the
	// configuration. A rotation of the CA that waits for all servers either waits for
	// this node too, or this certificate already has the new CA.
	certificate, err := a.c.cfg.Registry.Sign(req.CSR, node.ID)
	if err != nil {
		return peer.Joined{}, badCSR(err)
	}
	// Members accept an endorsement only if they know the key that made it.
	if err := a.c.cfg.Registry.Update(ctx, a.c.Self()); err != nil {
		return peer.Joined{}, peer.ErrNotLeader // it may be asked again
	}
	a.c.keepMembers()
	joined, err := a.c.port.Introduce(certificate, a.c.cfg.Registry.Nodes())
	if err != nil {
		return peer.Joined{}, err
	}
	a.c.log.Info(node.Name+" joined the cluster", "id", node.ID, "address", node.TransportAddress)
	return joined, nil
}

// callBack checks that this leader can connect to a new node that has proven a join token
// or the join secret. A failure does not say what is at the address and always takes the
// same time, so nobody can explore this leader's network with it.
func (a *admission) callBack(ctx context.Context, n peer.Node) error {
	calling, cancel := context.WithTimeout(ctx, peer.ConnectTimeout)
	defer cancel()
	err := peer.CallBack(calling, a.c.cfg.Dial, n)
	if err == nil {
		return nil
	}
	<-calling.Done()
	if ctx.Err() != nil {
		return peer.ErrNotLeader // interrupted: this says nothing about the node
	}
	if a.uncalled.Due(logthrottle.Others) {
		a.c.log.Warn("a new node was not admitted: this leader cannot connect to it at the address that it publishes", "name", n.Name, "address", n.TransportAddress, "error", err)
	}
	return peer.Unreachable("the leader", n)
}

// checkJoin refuses a join that cannot succeed, before it costs a token and a record.
func (a *admission) checkJoin(req peer.JoinRequest) error {
	// No other change is under way, so a non-voter stays one.
	if a.c.suffrage(req.Node.ID) == raft.Voter {
		return errCopy
	}
	return a.checkLevel(req)
}

// checkLevel refuses a new node that could not read this cluster's log.
func (a *admission) checkLevel(r peer.JoinRequest) error {
	if knows, needed := max(firstLevel, r.Level), a.c.cfg.Registry.Level(); knows < needed {
		return &peer.Refusal{Reason: fmt.Sprintf("this cluster is at feature level %d, and this node supports only level %d; upgrade this node to the version that `jeton node list` shows", needed, knows)}
	}
	return nil
}

func badCSR(err error) error {
	return &peer.Refusal{Reason: "the certificate request was refused: " + err.Error() + "; start this node with an empty path.data"}
}
