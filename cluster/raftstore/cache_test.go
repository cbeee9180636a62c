package raftstore

import (
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

func TestOnlySmallEntriesStayInMemory(t *testing.T) {
	s, err := Open(t.TempDir(), hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	for i, size := range []int{maxCachedSize, maxCachedSize + 1} {
		written, read := raft.Log{Index: uint64(i + 1), Data: make([]byte, size)}, raft.Log{}
		if err := s.Log.StoreLog(&written); err != nil {
			t.Fatal(err)
		}
		if err := s.Log.GetLog(written.Index, &read); err != nil || len(read.Data) != size {
			t.Fatalf("read %d of %d bytes: %v", len(read.Data), size, err)
		}
		if cached := &read.Data[0] == &written.Data[0]; cached != (size <= maxCachedSize) {
			t.Errorf("an entry of %d bytes is cached: %v", size, cached)
		}
	}
}
