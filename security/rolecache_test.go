package security

import (
	"fmt"
	"testing"

	"jeton/fsm"
)

func TestTheRoleCacheKeepsAllRolesAndDropsReplacedOnes(t *testing.T) {
	const roles = 5000
	machine, d := fsm.New(), new(directory)
	putAndRead := func(name string) {
		index := machine.Index()
		role := fsm.Role{Name: name, Descriptor: fmt.Appendf(nil, `{"description":"%d"}`, index)}
		entry, err := fsm.Encode(fsm.Proposal{ID: fmt.Sprint(index), Seen: index, Command: &fsm.PutRole{Role: role}})
		if err == nil {
			err = machine.Apply(index+1, entry)
		}
		if got, ok := d.replicatedRole(machine.Current(), name); err != nil || !ok || got.Description != fmt.Sprint(index) {
			t.Fatalf("role %s: %v, %v", name, got, err)
		}
	}
	putAndRead("first")
	first, _ := d.replicatedRole(machine.Current(), "first")
	for range 4 * spareRoles {
		putAndRead("replaced")
	}
	if n := len(d.roles.known); n > 2*spareRoles {
		t.Errorf("%d records are cached for two roles", n)
	}
	for i := range roles {
		putAndRead(fmt.Sprint("role", i))
	}
	if again, _ := d.replicatedRole(machine.Current(), "first"); again != first {
		t.Error("the first role was parsed again")
	}
}
