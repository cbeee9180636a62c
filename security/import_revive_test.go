package security

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/security/keyfile"
)

// expectRevival compares the result of an import with --revive like expectImport.
func expectRevival(t *testing.T, n *node, who Identity, want string, key keyfile.Key) {
	t.Helper()
	r, err := n.ImportKeys(t.Context(), who, keyfile.Request{Keys: []keyfile.Key{key}, Revive: true})
	if got := fmt.Sprint(r.Imported, r.Unchanged, r.Retired, r.Problems); err != nil || !strings.Contains(got, want) {
		t.Fatalf("got %s, %v; want %s", got, err, want)
	}
}

func revokeKey(t *testing.T, n *node, namespace, name string) {
	t.Helper()
	_, err := n.DeleteServiceToken(t.Context(), elastic, namespace, "api", name)
	expectPermitted(t, err)
}

func TestATeamRevivesNoKeyThatHasEndedInAnotherNamespace(t *testing.T) {
	for how, end := range map[string]func(t *testing.T, n *node){
		"revoked": func(t *testing.T, n *node) { revokeKey(t, n, "billing", "theirs") },
		"rotated away": func(t *testing.T, n *node) {
			_, err := n.RotateServiceToken(t.Context(), elastic, "billing", "api", "theirs", new(time.Duration(0)))
			expectPermitted(t, err)
		},
		"moved to the team, and back": func(t *testing.T, n *node) {
			revokeKey(t, n, "billing", "theirs")
			expectRevival(t, n, elastic, "1 0 0", keyOf("shop/api", "moved", oldKey))
			revokeKey(t, n, "shop", "moved")
			expectRevival(t, n, elastic, "1 0 0", keyOf("billing/api", "theirs", oldKey))
			revokeKey(t, n, "billing", "theirs")
		},
	} {
		t.Run(how, func(t *testing.T) {
			n := withAccounts(t, "shop/api", "billing/api")
			n.putRole("shop-admin", delegating(`"shop/*"`, `"shop-*"`))
			ann := n.user("ann", "shop-admin")
			expectImport(t, n, elastic, "1 0 0", keyOf("billing/api", "theirs", oldKey))
			end(t, n)
			expectRevival(t, n, ann, "only an administrator", keyOf("shop/api", "mine", oldKey))
			expectUnknownKey(t, n, "Bearer "+oldKey)
		})
	}
}

func TestATeamRevivesItsKeysThatWereInForceAfterTheUpgrade(t *testing.T) {
	n := newWorld(t).node()
	n.bootstrapAtFirstLevel(n.world.Secret(password))
	n.propose(&fsm.RaiseLevel{Level: 4, Members: []string{n.Member.ID}})
	for _, name := range []string{"api", "web"} {
		n.propose(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "shop/" + name}})
	}
	n.putRole("shop-admin", delegating(`"shop/*"`, `"shop-*"`))
	ann := n.user("ann", "shop-admin")
	early, kept := keyOf("shop/api", "early", oldKey), keyOf("shop/api", "kept", oldKey+"2")
	expectImport(t, n, ann, "2 0 0", early, kept)
	revokeKey(t, n, "shop", "early")

	n.propose(&fsm.RaiseLevel{Level: fsm.Level, Members: []string{n.Member.ID}})
	revokeKey(t, n, "shop", "kept")
	expectRevival(t, n, ann, "1 0 0", keyOf("shop/web", "moved", oldKey+"2"))
	expectRevival(t, n, ann, "1 0 0", keyOf("shop/web", "new", oldKey+"3"))
	expectRevival(t, n, ann, "only an administrator", early)
	expectRevival(t, n, elastic, "1 0 0", early)
}
