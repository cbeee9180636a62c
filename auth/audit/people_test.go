package audit

import (
	"testing"

	"jeton/model/person"
)

func TestAQuerySelectsAPersonByName(t *testing.T) {
	for _, name := range []string{"ann@example.com", "O'Neil, Zoë (ops)"} {
		principal := person.Principal(name, "0123456789abcdef0123")
		r := recordOf(t, "node0", changeEvent(principal, "delete_role", "delete.role", Field{"name", "viewer"}))
		for account, want := range map[string]bool{name: true, principal: true, "bob": false} {
			if q := (Query{Account: account}); (q.sieve()([]byte(principal)) && q.Selects(r)) != want {
				t.Errorf("%q selects an event of %s: %t", account, principal, !want)
			}
		}
	}
}
