package auth_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/clustertest"
	"jeton/model/token"
)

// justElected is the log of a new cluster's first leader, which confirms rounds before it has any entry.
type justElected struct{ auth.Log }

func (justElected) ReadIndex(context.Context) (uint64, error) { return 0, nil }

func TestANewClusterIsReadyOnlyOnceItHasItsFirstRecord(t *testing.T) {
	hashing, err := token.ParseAlgorithm("bcrypt4")
	if err != nil {
		t.Fatal(err)
	}
	state := fsm.NewOfLevel(fsm.Level)
	s, err := auth.New(auth.Config{Log: justElected{}, State: state, PasswordHashing: hashing, AuthTimeout: time.Minute, Now: time.Now})
	if err != nil {
		t.Fatal(err)
	}
	probes := map[string]func(context.Context) error{"Ready": s.Service.Ready, "CatchUp": s.CatchUp}
	for name, probe := range probes {
		if _, waits := errors.AsType[*auth.NotReadyError](probe(t.Context())); !waits {
			t.Errorf("%s does not wait for the first record", name)
		}
	}

	clustertest.Apply(t, state, &fsm.BootstrapCluster{Cluster: fsm.Cluster{UUID: "uuid", Name: "jeton"}, User: fsm.User{Name: auth.ReservedUser}})

	for name, probe := range probes {
		if err := probe(t.Context()); err != nil {
			t.Errorf("%s after the first record: %v", name, err)
		}
	}
}
