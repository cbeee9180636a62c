package node

import (
	"cmp"
	"errors"
	"fmt"

	"jeton/cluster/raftstore"
	"jeton/internal/integrity"
)

// survivorDisk is what can be trusted of a stopped member's data. No node can use its log until Close.
type survivorDisk struct {
	*raftstore.Remains
	summary Survivor
}

// openSurvivor writes nothing. If the identity is lost, it takes the id of the member with that name.
func openSurvivor(id *identity, name string) (*survivorDisk, error) {
	remains, err := raftstore.ReadRemains(id.path(raftDir), id.path(savedDir), id.ID)
	if err != nil {
		return nil, err
	}
	if there, err := exists(id.path(raftLog)); !there && err == nil {
		remains.Damage = errMissingLog(id)
	}
	// The files of a node that has diverged are intact, so only its plan says that.
	r, err := integrity.ReadJSON[repair](id.path(repairFile))
	ofPlan, _ := errors.AsType[*integrity.Damage](err)
	remains.Damage, remains.Reached = cmp.Or(remains.Damage, r.Damage, ofPlan), max(remains.Reached, r.Promises.LastIndex)
	s, err := inspect(id, name, remains)
	if err != nil {
		remains.Close()
		return nil, err
	}
	return &survivorDisk{remains, s}, nil
}

func errMissingLog(id *identity) *integrity.Damage {
	return integrity.Damaged(id.path(raftLog), integrity.ErrMissing)
}

func errNothingLeft(damage *integrity.Damage) error {
	return fmt.Errorf("%w; nothing before the damage can be recovered: use another node's disk, or restore a backup; see %s", damage, integrity.Runbook)
}
