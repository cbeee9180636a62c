package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"slices"
	"time"

	"jeton/cluster/peer"
	"jeton/cluster/raftstore"
	"jeton/internal/integrity"
	"jeton/internal/system/localfile"
	"jeton/internal/system/logthrottle"
)

// repairFile is in path.data from the moment at which a node finds that it has lost data, until it has rejoined.
const repairFile = "repair.json"

// repair is the plan by which a damaged node becomes a new member. While it is on disk, no start opens the damaged
// log. It has all that each step needs, so a crash at any step is harmless.
type repair struct {
	Damage   *integrity.Damage `json:"damage"`
	Found    time.Time         `json:"found"`
	Replaces string            `json:"replaces"` // the damaged member's id
	Nodes    []peer.Node       `json:"nodes"`    // the members, as far as they are known

	ID     string       `json:"id"`
	Key    []byte       `json:"key"`              // PEM; secret
	Joined *peer.Joined `json:"joined,omitempty"` // the cluster's answer
}

// readRepair returns nil if the node is not being repaired.
func readRepair(id *identity) (*repair, error) {
	r, err := integrity.ReadJSON[repair](id.path(repairFile))
	if err == nil && (r.Damage == nil || r.ID == "" || r.Key == nil) {
		err = integrity.Damaged(id.path(repairFile), errors.New("it is incomplete"))
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, errNeedsOperator(err, "it does not know how far its repair has come")
	case id.ID == r.ID && id.Phase == phaseMember: // the start that finished the repair was killed
		return nil, id.drop(repairFile)
	case id.ID != r.ID && id.ID != r.Replaces:
		return nil, errNeedsOperator(r.Damage, "its identity is lost too")
	}
	return &r, nil
}

// recordDamage saves the plan of a repair.
func (n *Node) recordDamage(damage *integrity.Damage) (err error) {
	r := repair{Damage: damage, Found: n.clock.Now(), Replaces: n.id.ID, ID: peer.NewID()}
	// The files may be gone, and the state may be that of an old snapshot.
	if r.Nodes, err = peer.KnownNodes(n.id.path(raftDir), registry{n.adapter}.Nodes()); err != nil {
		return errNeedsOperator(damage, "it cannot read the list of members ("+err.Error()+")")
	}
	// A start finds the same damage again, or finds that an operator has put the files back.
	if n.cluster == nil && len(n.repairAddresses(&r)) == 0 {
		return r.errAlone()
	}
	if _, err := os.Stat(n.id.path(identityFile)); errors.Is(err, fs.ErrNotExist) && !n.remakeDataDir() {
		return errNeedsOperator(damage, "its identity is lost too")
	}
	if r.Key, err = peer.NewKey(); err == nil {
		// Earlier releases would ignore the plan, and use the damaged log.
		err = errors.Join(integrity.WriteJSON(n.id.path(repairFile), r), n.id.setFormat(checkedFormat))
	}
	if err != nil {
		return errNeedsOperator(damage, "it cannot write to its disk ("+err.Error()+")")
	}
	return nil
}

// remakeDataDir gives a recovery what it needs of a data directory that was deleted, and reports whether it has.
// It does nothing if the other voters are a majority, because they admit a node whose directory is empty.
func (n *Node) remakeDataDir() bool {
	if n.cluster == nil {
		return false
	}
	voters, _ := n.Voters()
	return voters <= 2 && localfile.MkdirPrivate(n.id.dir) == nil && n.id.setPhase(phaseMember) == nil
}

// errAlone says why the node has no member to ask for its repair.
func (r *repair) errAlone() error {
	if len(r.Nodes) == 0 {
		return errNeedsOperator(r.Damage, "it has lost the list of members: if the cluster has other members, set discovery.seed_hosts and start it again")
	}
	return errNeedsOperator(r.Damage, "it knows no other member")
}

// repairAddresses returns where other members may be.
func (n *Node) repairAddresses(r *repair) (addresses []string) {
	others := slices.DeleteFunc(slices.Clone(r.Nodes), func(m peer.Node) bool { return m.ID == r.Replaces })
	if len(others) == 0 && len(r.Nodes) > 0 {
		return nil
	}
	for _, m := range others {
		if m.TransportAddress != "" {
			addresses = append(addresses, m.TransportAddress)
		}
	}
	addresses = append(addresses, n.opts.Settings.SeedHosts...)
	slices.Sort(addresses)
	return slices.Compact(addresses)
}

// rejoinRepaired makes a damaged node a new member of its cluster.
func (n *Node) rejoinRepaired(ctx context.Context, peers net.Listener) error {
	r := n.repair
	if r.Joined == nil {
		joined, err := n.requestRepair(ctx, peers)
		if err != nil {
			return err
		}
		r.Joined = &joined
		if err := integrity.WriteJSON(n.id.path(repairFile), r); err != nil {
			return err
		}
	}
	if n.id.ID != r.ID {
		kept, err := raftstore.MoveAside(n.id.path(raftDir), r.Replaces)
		if err != nil {
			return err
		}
		n.log.Warn("the cluster has admitted this node as a new member. Its damaged files are as secret as path.data; delete them once you no longer need them", "kept", kept, "id", r.ID)
		if err := localfile.Write(n.id.path(keyFile), r.Key); err != nil {
			return err
		}
		if err := n.id.become(r.ID); err != nil {
			return err
		}
	}
	if err := n.saveJoined(*r.Joined, peers); err != nil {
		return err
	}
	return n.id.drop(repairFile)
}

// requestRepair asks until the cluster replaces this node, or refuses it for good. It changes no file.
func (n *Node) requestRepair(ctx context.Context, peers net.Listener) (joined peer.Joined, err error) {
	r := n.repair
	cluster, request, err := n.repairRequest()
	if err != nil {
		return joined, err
	}
	unlock, err := lockDamaged(n.id)
	if err != nil {
		return joined, err
	}
	defer unlock()
	stop, err := peer.AnswerCallBacks(peers, r.Key, n.log)
	if err != nil {
		return joined, err
	}
	defer func() { err = errors.Join(err, stop()) }()
	n.log.Error(r.Damage.Error() + "; this node serves nothing from its data, and asks the cluster to replace it by a new member; see " + integrity.Runbook)
	var logged logthrottle.Throttle
	for wait := joinRetryMin; ; wait = min(2*wait, joinRetryMax) {
		joined, err = peer.RequestRepair(ctx, n.dns.DialContext, cluster, request)
		if refusal, final := errors.AsType[*peer.Refusal](err); final {
			return joined, errNeedsOperator(r.Damage, "the cluster refuses it ("+refusal.Reason+")")
		}
		if err == nil {
			return joined, nil
		}
		if ctx.Err() == nil && logged.Due(logthrottle.Own) {
			n.log.Warn("this damaged node has not been repaired, and keeps its files as they are; see "+integrity.Runbook, "reason", err)
		}
		if pause(ctx, wait) != nil {
			return joined, fmt.Errorf("%w; this node has not been repaired yet (%w); see %s", r.Damage, err, integrity.Runbook)
		}
	}
}

// repairRequest returns the request, and how to find and recognise the cluster.
func (n *Node) repairRequest() (cluster peer.JoinToken, request peer.RepairRequest, err error) {
	r := n.repair
	if cluster.Addresses = n.repairAddresses(r); len(cluster.Addresses) == 0 {
		return cluster, request, r.errAlone()
	}
	if err := n.loadIdentity(); err != nil {
		return cluster, request, err
	}
	cas := n.certs.trusted.Load().fingerprints()
	cluster.CA, cluster.NextCA = cas[0], cas[len(cas)-1]
	for _, m := range r.Nodes {
		if m.Key != "" {
			cluster.Keys = append(cluster.Keys, m.Key)
		}
	}
	request = peer.RepairRequest{Node: n.adapter.self, Level: n.state.Level(), Replaces: r.Replaces, Cause: r.Damage.Error(), Found: r.Found}
	if request.CSR, err = peer.NewCSR(r.Key, n.certs.hosts); err != nil {
		return cluster, request, err
	}
	return cluster, request, request.Prove(n.certs.certificate())
}

// lockDamaged keeps a second process from using a damaged store, whose log cannot be locked as usual.
func lockDamaged(id *identity) (unlock func(), err error) {
	unlock, _, err = localfile.LockForEdit(id.path(repairFile))
	if errors.Is(err, localfile.ErrLocked) {
		err = fmt.Errorf("%s is in use: is another jeton running on the same path.data?", id.path(raftDir))
	}
	return unlock, err
}
