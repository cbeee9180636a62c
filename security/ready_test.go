package security

import (
	"context"
	"errors"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/internal/testing/servicetest"
	"jeton/model/token"
)

// justElected is the log of a new cluster's first leader, which confirms rounds before it has any entry.
type justElected struct{ Log }

func (justElected) ReadIndex(context.Context) (uint64, error) { return 0, nil }

func TestANewClusterIsReadyOnlyOnceItHasItsFirstRecord(t *testing.T) {
	hashing, err := token.ParseAlgorithm("bcrypt4")
	if err != nil {
		t.Fatal(err)
	}
	state := fsm.NewOfLevel(fsm.Level)
	s, err := newCore(Config{Log: justElected{}, State: state, PasswordHashing: hashing, AuthTimeout: time.Minute, Now: time.Now})
	if err != nil {
		t.Fatal(err)
	}
	probes := map[string]func(context.Context) error{"Ready": s.service.Ready, "CatchUp": s.CatchUp}
	for name, probe := range probes {
		if _, waits := errors.AsType[*NotReadyError](probe(t.Context())); !waits {
			t.Errorf("%s does not wait for the first record", name)
		}
	}

	servicetest.Apply(t, state, &fsm.BootstrapCluster{Cluster: fsm.Cluster{UUID: "uuid", Name: "jeton"}, User: fsm.User{Name: ReservedUser}})

	for name, probe := range probes {
		if err := probe(t.Context()); err != nil {
			t.Errorf("%s after the first record: %v", name, err)
		}
	}
}
