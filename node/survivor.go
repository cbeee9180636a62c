package node

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"

	"jeton/cluster/raftstore"
	"jeton/internal/integrity"
)

// salvagedDir is in path.data while a recovery reads what can be trusted of a damaged store.
const salvagedDir = "raft.salvaged"

// survivorDisk is the store of a stopped member, or a copy of its intact part. No node can use it until close.
type survivorDisk struct {
	*raftstore.Store
	dir     string
	damage  *integrity.Damage // nil if none is known
	reached uint64            // the last index that a damaged store is known to have had
	release func() error
}

func openSurvivor(id *identity, log *slog.Logger) (d *survivorDisk, err error) {
	// The lock would create the directory, which a start then takes for a volume that is not mounted.
	if _, err := os.Stat(id.path(raftDir)); errors.Is(err, fs.ErrNotExist) {
		return nil, errNothingLeft(errMissingLog(id))
	}
	unlock, err := lockDamaged(id)
	if err != nil {
		return nil, err
	}
	d = &survivorDisk{dir: id.path(raftDir), release: func() error {
		defer unlock()
		return os.RemoveAll(id.path(salvagedDir))
	}}
	if r, err := integrity.ReadJSON[repair](id.path(repairFile)); err == nil {
		d.damage = r.Damage // the files of a node that has diverged are intact
	}
	d.Store, err = raftstore.OpenStopped(d.dir, log)
	if errors.Is(err, fs.ErrNotExist) {
		err = errMissingLog(id)
	}
	if damage, is := errors.AsType[*integrity.Damage](err); is {
		d.dir, d.damage = id.path(salvagedDir), damage
		if d.reached, err = raftstore.Salvage(id.path(raftDir), d.dir, log); err == nil {
			d.Store, err = raftstore.OpenStopped(d.dir, log)
		}
	}
	if err != nil {
		return nil, errors.Join(err, d.release())
	}
	return d, nil
}

func (d *survivorDisk) close() error { return errors.Join(d.Close(), d.release()) }

func errMissingLog(id *identity) *integrity.Damage {
	return integrity.Damaged(id.path(raftLog), errors.New("it is missing, so check that its volume is mounted"))
}

func errNothingLeft(damage *integrity.Damage) error {
	return fmt.Errorf("%w; nothing before the damage can be recovered: use another node's disk, or restore a backup; see %s", damage, integrity.Runbook)
}
