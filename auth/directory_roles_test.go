package auth

import (
	"fmt"
	"testing"

	"jeton/fsm"
	"jeton/internal/testing/clustertest"
	"jeton/model/account"
)

func TestTheRoleCacheKeepsAllRolesAndDropsReplacedOnes(t *testing.T) {
	const roles = 5000
	machine, d := fsm.New(), new(roleCache)
	read := func(name string) (*account.Descriptor, bool) {
		role, _ := machine.Current().Role(name)
		return d.Descriptor(machine.Current(), role)
	}
	putAndRead := func(name string) {
		index := machine.Index()
		role := fsm.Role{Name: name, Descriptor: fmt.Appendf(nil, `{"description":"%d"}`, index)}
		clustertest.Apply(t, machine, &fsm.PutRole{Role: role})
		if got, ok := read(name); !ok || got.Description != fmt.Sprint(index) {
			t.Fatalf("role %s: %v", name, got)
		}
	}
	putAndRead("first")
	first, _ := read("first")
	for range 4 * spareRoles {
		putAndRead("replaced")
	}
	if n := len(d.known); n > 2*spareRoles {
		t.Errorf("%d records are cached for two roles", n)
	}
	for i := range roles {
		putAndRead(fmt.Sprint("role", i))
	}
	if again, _ := read("first"); again != first {
		t.Error("the first role was parsed again")
	}
}

func TestLargeRolesLeaveTheCacheOnceTheyAreReplacedOrDeleted(t *testing.T) {
	machine, cache := fsm.New(), new(roleCache)
	for i := range 100 {
		clustertest.Apply(t, machine, &fsm.PutRole{Role: fsm.Role{Name: fmt.Sprint("small", i), Descriptor: []byte(`{}`)}})
	}
	large := fmt.Appendf(nil, `{"metadata":{"notes":"%0500000d"}}`, 0)
	for i := range 12 {
		name := fmt.Sprint("large", i/2)
		clustertest.Apply(t, machine, &fsm.PutRole{Role: fsm.Role{Name: name, Descriptor: large}})
		role, _ := machine.Current().Role(name)
		if _, ok := cache.Descriptor(machine.Current(), role); !ok {
			t.Fatal("the role cannot be parsed")
		}
		if i%2 == 1 {
			clustertest.Apply(t, machine, &fsm.DeleteRole{Name: name})
		}
	}
	if n := len(cache.known); n > 4 {
		t.Errorf("%d outdated roles of 500 kB are cached", n)
	}
}
