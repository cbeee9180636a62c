package raftstore

import (
	"os"
	"testing"

	"github.com/hashicorp/go-hclog"

	"jeton/internal/integrity"
)

func TestAStoreDoesNotAdoptALogThatWasCopiedOverItAfterAsManyWrites(t *testing.T) {
	t.Parallel()
	claimedBy := func(id string) *Store {
		s, err := Open(t.TempDir(), hclog.NewNullLogger())
		must(t, err)
		t.Cleanup(func() { must(t, s.Close()) })
		must(t, s.Claim(id))
		return s
	}
	before, after := claimedBy("before the repair"), claimedBy("after the repair")
	log, err := os.ReadFile(before.file.path)
	must(t, err)
	must(t, os.WriteFile(after.file.path, log, 0o600))

	if err := after.SetOwner("after the repair"); !integrity.IsDamage(err) {
		t.Errorf("the store has taken over a foreign log, with the error %v", err)
	}
}
