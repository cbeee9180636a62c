package node

import (
	"errors"
	"fmt"
	"os"
	"time"

	"jeton/cluster/peer"
	"jeton/cluster/raftstore"
	"jeton/fsm"
	"jeton/internal/integrity"
)

// Survivor is what the disk of a stopped member holds. It helps an operator who has lost
// the majority of a cluster to choose a node. The JSON names do not change.
type Survivor struct {
	ClusterName   string   `json:"cluster_name"`
	ClusterUUID   string   `json:"cluster_uuid"`
	PreviousUUIDs []string `json:"former_cluster_uuids,omitempty"`
	NodeName      string   `json:"node_name"`
	NodeID        string   `json:"node_id"`
	// LastTerm and LastIndex are those of its last log entry: the survivor with the
	// highest pair has the most data. Entries up to CertainIndex are known to be committed.
	LastTerm     uint64           `json:"last_term"`
	LastIndex    uint64           `json:"last_index"`
	CertainIndex uint64           `json:"certain_index"`
	LastChange   *time.Time       `json:"last_change,omitempty"` // by the clock of the leader at that time
	Level        int              `json:"level"`
	Members      []SurvivorMember `json:"members"`
	// Damage is "" for intact data. Otherwise the other fields describe only the part that can be trusted, and
	// HadIndex is the last index that the log is known to have had.
	Damage   string `json:"damage,omitempty"`
	HadIndex uint64 `json:"had_index,omitempty"`

	state *fsm.State
}

// SurvivorMember is a server of the survivor's latest configuration.
type SurvivorMember struct {
	ID               string `json:"id"`
	Name             string `json:"name"`
	Role             string `json:"role"` // voter or nonvoter
	TransportAddress string `json:"transport_address"`
	HTTPAddress      string `json:"http_address"`
}

// DryRun reports what a stopped member's data directory holds. It also builds the new store and deletes it again, to
// check room and permissions. If only that fails, DryRun returns the Survivor together with the error.
func DryRun(o RecoverOptions) (Survivor, error) {
	id, unlock, err := lockSurvivor(o.Dir)
	if err != nil {
		return Survivor{}, err
	}
	defer unlock()
	if r, err := readRecovery(id); err != nil || r != nil {
		return Survivor{}, errors.Join(err, errRecoveryInterrupted(id))
	}
	disk, err := openSurvivor(id, o.NodeName)
	if err != nil {
		return Survivor{}, err
	}
	defer disk.Close()
	r, err := o.plan(id, disk.summary)
	if err != nil {
		return disk.summary, err
	}
	undo, err := o.build(id, disk, r)
	if err != nil {
		return disk.summary, err
	}
	return disk.summary, undo()
}

// lockSurvivor keeps out a waiting node and a second recovery, which could both change the identity.
func lockSurvivor(dir string) (id *identity, unlock func(), err error) {
	if id, err = survivorIdentity(dir); err != nil {
		return nil, nil, err
	}
	if unlock, err = lockDamaged(id); err != nil {
		return nil, nil, err
	}
	if id, err = survivorIdentity(dir); err != nil {
		unlock()
	}
	return id, unlock, err
}

// survivorIdentity reads the identity of a member's data directory. Any other directory is
// an error.
func survivorIdentity(dir string) (*identity, error) {
	info, err := os.Stat(dir)
	if err != nil {
		return nil, fmt.Errorf("path.data: %w", err)
	}
	// A member's directory is private. In a public one, such as /tmp, links could make root
	// read and write any file.
	if os.Geteuid() == 0 && info.Mode().Perm()&0o022 != 0 {
		return nil, fmt.Errorf("%s is not the data directory of a member: users other than root can write to it; check path.data", dir)
	}
	id, err := readIdentity(dir)
	// An earlier release may have been interrupted while there was no raftDir.
	if integrity.IsDamage(err) || err == nil && id.Phase == phaseNew && !id.lacks(recoveryFile) {
		return identityOfCertificate(dir), nil
	}
	if err != nil {
		return nil, err
	}
	switch id.Phase {
	case phaseMember:
		return id, nil
	case phaseRemoved:
		return nil, fmt.Errorf("%s belongs to a node that was removed from its cluster: its data is out of date and cannot be recovered", dir)
	default:
		return nil, fmt.Errorf("%s is not the data directory of a member (its state is %s): there is nothing to recover; check path.data", dir, id.Phase)
	}
}

// identityOfCertificate stands in for an identityFile that is damaged. A node that was removed has no log, and a
// recovery checks that the state has the id. Without a certificate, the id is "".
func identityOfCertificate(dir string) *identity {
	id := &identity{dir: dir, Format: checkedFormat, Phase: phaseMember}
	text, _ := os.ReadFile(id.path(certFile)) // nothing is no certificate
	if certificate, err := peer.ParseCertificate(text); err == nil {
		id.ID = certificate.Subject.CommonName
	}
	return id
}

func errRecoveryInterrupted(id *identity) error {
	return fmt.Errorf("a recovery of %s was interrupted: run `jeton node recover --confirm` again to resume it", id.dir)
}

func inspect(id *identity, name string, held *raftstore.Remains) (Survivor, error) {
	m := fsm.New()
	disk, err := held.Read(m)
	if err != nil {
		return Survivor{}, fmt.Errorf("read %s: %w", id.path(raftDir), err)
	}
	state := m.Current()
	if state.Cluster() == nil && held.Damage != nil {
		return Survivor{}, errNothingLeft(held.Damage)
	}
	if state.Cluster() == nil {
		return Survivor{}, fmt.Errorf("%s has no data of a cluster yet, so there is nothing to recover: this node had not finished joining", id.path(raftDir))
	}
	s := Survivor{
		ClusterName:   state.Cluster().Name,
		ClusterUUID:   state.Cluster().UUID,
		PreviousUUIDs: state.Cluster().Lineage,
		NodeID:        id.ID,
		LastTerm:      disk.LastTerm,
		LastIndex:     disk.LastIndex,
		CertainIndex:  disk.SnapshotIndex,
		Level:         state.Level(),
		state:         state,
	}
	if held.Damage != nil {
		s.Damage, s.HadIndex = held.Damage.Error(), held.Reached
	}
	if !disk.LastAppended.IsZero() {
		at := disk.LastAppended.UTC()
		s.LastChange = &at
	}
	for _, server := range disk.Servers {
		s.Members = append(s.Members, survivorMember(state, server))
	}
	if self, ok := state.MemberByName(name); ok && id.ID == "" {
		s.NodeID = self.ID
	}
	if self, ok := state.Member(s.NodeID); ok {
		s.NodeName = self.Name
	}
	return s, nil
}

func survivorMember(state *fsm.State, server peer.Member) SurvivorMember {
	m := SurvivorMember{ID: server.ID, Role: "nonvoter"}
	if server.Voter {
		m.Role = "voter"
	}
	if known, ok := state.Member(server.ID); ok {
		m.Name, m.TransportAddress, m.HTTPAddress = known.Name, known.TransportAddress, known.HTTPAddress
	}
	return m
}
