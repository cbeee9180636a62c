package raftshim

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"jeton/cluster/raftstore"
)

func TestABootstrapThatHasStoredOnlyItsTermCanBeRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, conf := t.TempDir(), raft.DefaultConfig()
		conf.LocalID = "self"
		_, transport := raft.NewInmemTransport("self")
		store, err := raftstore.Open(dir, hclog.NewNullLogger())
		must(t, err)
		must(t, store.Stable.SetUint64([]byte(raftstore.KeyTerm), 1))
		must(t, errors.Join(Bootstrap(conf, store, transport), Bootstrap(conf, store, transport), store.Close()))

		n := openNode(t, dir)
		if voters := n.configuration(); len(voters) != 1 || voters[0].ID != "self" || n.Raft.LastIndex() != 1 {
			t.Errorf("the node has %d entries, and the members %v", n.Raft.LastIndex(), voters)
		}
	})
}
