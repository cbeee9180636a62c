// Package servicetest connects all features as package node does, for tests that need no Raft and no network. Its
// own tests check that every operation of every feature authorizes its caller, and is audited.
package servicetest

import (
	"context"
	"maps"

	"jeton/auth"
	"jeton/ops"
	"jeton/protect"
	"jeton/store"
	"jeton/store/purge"
)

// Features are all features of one node.
type Features struct {
	Core    *auth.Core
	Store   *store.Store
	Purge   *purge.Job
	Protect *protect.Local
	Ops     *ops.Local
}

// Assemble builds all features on a core. It sets the fields of the configurations that connect them.
func Assemble(core *auth.Core, p protect.Config, s store.Config, o ops.Config) *Features {
	protection := protect.New(core, p)
	s.Protection, o.Guards = protection, protection
	return &Features{Core: core, Store: store.New(core, s), Purge: purge.NewJob(core, protection), Protect: protection, Ops: ops.New(core, o)}
}

// Topics returns the handlers of requests from other nodes.
func (f *Features) Topics() map[string]func(ctx context.Context, body []byte) ([]byte, error) {
	topics := f.Core.Topics()
	maps.Copy(topics, f.Protect.Topics())
	maps.Copy(topics, f.Ops.Topics())
	return topics
}
