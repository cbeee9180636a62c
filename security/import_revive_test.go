package security

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/model/keyfile"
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
	imported := func(name, value string) fsm.ServiceToken {
		return fsm.ServiceToken{Account: "shop/api", Name: name, ID: name, Hash: fsm.ImportedHash(sha256.Sum256([]byte(value)), name)}
	}
	// This release changes nothing at level 4, so these are entries that an old one has left in the log.
	for i, c := range []fsm.Command{
		&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "shop/api"}},
		&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "shop/web"}},
		&fsm.ImportServiceTokens{Receipts: true, Tokens: []fsm.ServiceToken{imported("early", oldKey), imported("kept", oldKey+"2")}},
		&fsm.DeleteServiceToken{Account: "shop/api", Name: "early"},
	} {
		entry, err := fsm.Encode(fsm.Proposal{ID: fmt.Sprint("old", i), Seen: n.State.Index(), Command: c})
		expectPermitted(t, err, n.Log.Commit(t.Context(), 0, entry))
	}

	n.propose(&fsm.RaiseLevel{Level: fsm.Level, Members: []string{n.Member.ID}})
	n.putRole("shop-admin", delegating(`"shop/*"`, `"shop-*"`))
	ann, early := n.user("ann", "shop-admin"), keyOf("shop/api", "early", oldKey)
	revokeKey(t, n, "shop", "kept")
	expectRevival(t, n, ann, "1 0 0", keyOf("shop/web", "moved", oldKey+"2"))
	expectRevival(t, n, ann, "1 0 0", keyOf("shop/web", "new", oldKey+"3"))
	expectRevival(t, n, ann, "only an administrator", early)
	expectRevival(t, n, elastic, "1 0 0", early)
}
