package raftstore

import (
	"encoding/binary"
	"os"
	"path/filepath"
)

// LoadSize returns the bytes that a start loads from the store in dir: the newest snapshot, and the log's entries after
// it. The size of the log's file says little, because the file never shrinks. LoadSize skips what it cannot read, which
// Open then reports. It also leaves out the journal, which is small.
func LoadSize(dir string) (snapshot, log int64) {
	var covered uint64
	if found, _ := listSnapshots(filepath.Join(dir, snapshotsDir)); len(found) > 0 {
		snapshot, covered = found[0].meta.Size, found[0].meta.Index
	}
	file, err := os.Open(filepath.Join(dir, logFile))
	if err != nil {
		return snapshot, 0
	}
	defer func() { _ = file.Close() }()
	meta, _ := readBoltMeta(file)
	_ = walkBolt(file, int64(meta.Size()), meta, map[string]boltVisit{logsBucket: func(key, value []byte) bool {
		replayed := len(key) == 8 && binary.BigEndian.Uint64(key) > covered
		if replayed {
			log += int64(len(value))
		}
		return replayed
	}})
	return snapshot, log
}
