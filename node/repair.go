package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"time"

	"jeton/cluster/peer"
	"jeton/cluster/raftstore"
	"jeton/internal/integrity"
	"jeton/internal/system/localfile"
)

// repairFile is in path.data from the moment at which a node finds that it has lost data, until it has rejoined.
// If the node resumes instead, the file is renamed to resumedFile.
const repairFile, resumedFile = "repair.json", "resumed.json"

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

	// Resumable: the node keeps its id if its files turn out to be intact, and to keep the Promises.
	Resumable bool               `json:"resumable,omitempty"`
	Promises  integrity.Promises `json:"promises,omitzero"`
	Backoff   time.Duration      `json:"backoff,omitempty"` // the pause before the next check of the files
	// Displaced: the whole data directory was moved or unmounted, so a repair would land on the wrong disk.
	Displaced bool `json:"displaced,omitempty"`
	// Retired: the old id is no member. That is a removal, unless the cluster has admitted the new id.
	Retired bool `json:"retired,omitempty"`
	// Copy: the cluster has refused this directory for good, because the original still ran.
	Copy bool `json:"copy,omitempty"`
}

// movedPatience is how long a node waits for a log that was moved. A repair would be in the way of its return.
const movedPatience = 30 * time.Second

func (r *repair) justMoved(now time.Time) bool {
	return errors.Is(r.Damage, integrity.ErrMoved) && now.Sub(r.Found).Abs() < movedPatience
}

// caveat returns a warning for a node that resumes without knowing how far its log had reached, or "".
func (r *repair) caveat() string {
	if r.Promises.LastIndex > 0 {
		return ""
	}
	return ", but the node cannot tell whether these files are its latest: with an older copy, revoked credentials may work again"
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
	case r.Copy:
		return nil, r.errRefused(integrity.CopyRefusal)
	}
	return &r, nil
}

// readDirectory reads the node's identity and plans. A waiting node has them in memory, and needs no disk.
func (n *Node) readDirectory() (err error) {
	s := n.supervisor
	if s.rescue.plan != nil {
		n.id, n.repair, n.certs = s.rescue.certs.id, s.rescue.plan, s.rescue.certs
		return nil
	}
	if s.pausing() {
		n.id = s.restart.id
		return nil
	}
	if s.restart != nil {
		if err := s.restart.checkDirectory(); err != nil {
			return err
		}
	}
	if n.id, err = openIdentity(n.opts.Settings.PathData); err != nil {
		return err
	}
	if n.repair, err = readRepair(n.id); err != nil || n.repair != nil {
		return err
	}
	if s.resumed == nil && !n.id.lacks(resumedFile) {
		s.resumed, n.resumedErr = integrity.ReadJSON[*repair](n.id.path(resumedFile)) // only wasRemoved needs the file
	}
	if s.resumed != nil && s.resumed.Replaces == n.id.ID && n.id.Phase == phaseMember {
		n.resumed = s.resumed
	}
	return nil
}

// planRepair hands the plan of a repair to the next run. It returns an error if the node must exit instead.
func (n *Node) planRepair(found *lostData) (err error) {
	if n.id.Phase == phaseRemoved {
		return n.id.errRemoved()
	}
	if err := n.id.checkOwnDirectory(); err != nil {
		return err
	}
	r := &repair{Damage: found.Damage, Found: n.clock.Now(), Replaces: n.id.ID, ID: peer.NewID(), Resumable: found.mayPass(), Retired: found.retired}
	if r.Key, err = peer.NewKey(); err != nil {
		return err
	}
	// The files may be gone, and the state may be that of an old snapshot.
	inState := registry{n.adapter}.Nodes()
	if r.Nodes, err = peer.KnownNodes(n.id.path(raftDir), inState); err != nil {
		r.Nodes = inState
	}
	rescue := &n.supervisor.rescue
	if n.cluster == nil {
		r.Promises = raftstore.RecordedPromises(n.id.path(raftDir))
	} else if r.Resumable {
		r.Promises = n.cluster.Promises()
		rescue.holdState(n.cluster, n.state.Index())
	}
	r.Displaced = errors.Is(r.Damage, integrity.ErrMoved) && n.id.lacks(identityFile)
	if n.resumed != nil {
		r.follow(n.resumed)
	}
	// A start finds the same damage again, or finds that an operator has put the files back.
	if n.supervisor.current.Load() == nil && len(n.repairAddresses(r)) == 0 {
		return r.errAlone()
	}
	rescue.plan, rescue.certs, rescue.recorded = r, n.certs, false
	return nil
}

// follow takes over what must survive of the plan from which the node has resumed.
func (r *repair) follow(resumed *repair) {
	r.ID, r.Key, r.Promises = resumed.ID, resumed.Key, r.Promises.Merge(resumed.Promises)
	if r.Found.Sub(resumed.Found) < repairReported { // a disk that keeps failing must get the time to be repaired
		r.Backoff = resumed.Backoff
	}
}

func (r *repair) errRefused(reason string) error {
	return errNeedsOperator(r.Damage, "the cluster refuses it ("+reason+"); it keeps its files, which contain keys")
}

func (r *repair) errAlone() error { return errNeedsOperator(r.Damage, r.whyAlone()) }

// whyAlone says why the node has no member to ask for its repair.
func (r *repair) whyAlone() string {
	if len(r.Nodes) == 0 {
		return "it has lost the list of members: if the cluster has other members, set discovery.seed_hosts and start it again"
	}
	return "it knows no other member"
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

// rejoinRepaired makes a damaged node a new member of its cluster, which has admitted it.
func (n *Node) rejoinRepaired(_ context.Context, peers net.Listener) error {
	r := n.repair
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
	switch err := n.saveJoined(*r.Joined, peers); {
	case integrity.IsDamage(err) && !n.id.lacks(raftLog):
		// The old log has just been put back. The new id may have run already, so it needs its own repair.
		return cmp.Or(n.id.setPhase(phaseMember), errWaitEnded)
	case err != nil:
		return err
	}
	return n.id.drop(repairFile)
}

// repairRequest returns the request, and how to find and recognise the cluster.
func (n *Node) repairRequest() (cluster peer.JoinToken, request peer.RepairRequest, err error) {
	r := n.repair
	cluster.Addresses = n.repairAddresses(r)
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
