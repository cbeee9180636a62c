package storetest

import (
	"context"
	"errors"
	"runtime"
	"testing"

	"jeton/auth"
	"jeton/model/token"
)

func (n *Node) ExpectNoHashNeeded(authorization string) {
	n.World.T.Helper()
	if err := n.WithoutHashing(authorization); err != nil {
		n.World.T.Errorf("not decided without a hash: %v", err)
	}
}

func (n *Node) ExpectHashNeeded(authorization string) {
	n.World.T.Helper()
	if err := n.WithoutHashing(authorization); !errors.Is(err, auth.ErrOverloaded) {
		n.World.T.Errorf("decided without a hash: %v", err)
	}
}

// WithoutHashing authenticates while no hash can be computed: if one is needed, the
// result is ErrOverloaded.
func (n *Node) WithoutHashing(authorization string) error {
	defer n.Occupy()()
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_, err := n.Authenticate(ctx, authorization, "")
	return err
}

// Occupy takes all slots, so that no hash can be computed until they are given back.
func (n *Node) Occupy() (release func()) {
	var leaves []func()
	for range max(1, runtime.GOMAXPROCS(0)/2) {
		leave, err := n.Verifier.EnterSlot(WithSource(context.Background(), "occupant"))
		if err != nil {
			n.World.T.Fatal(err)
		}
		leaves = append(leaves, leave)
	}
	return func() {
		for _, leave := range leaves {
			leave()
		}
	}
}

// WaitingForHashes counts the requests that wait for a slow hash.
func (n *Node) WaitingForHashes() int {
	waiting, _ := n.Verifier.Load()
	return waiting
}

// WrongSecrets counts the wrong secrets that the node remembers.
func (n *Node) WrongSecrets() int {
	_, wrong := n.Verifier.Load()
	return wrong
}

// Hashed is a slow hash of the cheapest kind.
func Hashed(w *World, secret string) token.Hash {
	w.T.Helper()
	return slowHash(w.T, w.Secret(secret))
}

func slowHash(t testing.TB, secret token.Secret) token.Hash {
	t.Helper()
	h, err := Cheapest(t).Hash(secret)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// Cheapest returns the slow hash that takes the least time.
func Cheapest(t testing.TB) token.Algorithm { return Algorithm(t, "pbkdf2_1000") }

func Algorithm(t testing.TB, name string) token.Algorithm {
	t.Helper()
	a, err := token.ParseAlgorithm(name)
	if err != nil {
		t.Fatal(err)
	}
	return a
}
