package tokens_test

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/keyfile"
)

// expectRevival compares the result of an import with --revive like ExpectImport.
func expectRevival(t *testing.T, n *storetest.Node, who auth.Identity, want string, key keyfile.Key) {
	t.Helper()
	r, err := n.ImportKeys(t.Context(), who, keyfile.Request{Keys: []keyfile.Key{key}, Revive: true})
	if got := fmt.Sprint(r.Imported, r.Unchanged, r.Retired, r.Problems); err != nil || !strings.Contains(got, want) {
		t.Fatalf("got %s, %v; want %s", got, err, want)
	}
}

func revokeKey(t *testing.T, n *storetest.Node, namespace, name string) {
	t.Helper()
	_, err := n.DeleteServiceToken(t.Context(), storetest.Elastic, namespace, "api", name)
	storetest.ExpectPermitted(t, err)
}

func TestATeamRevivesNoKeyThatHasEndedInAnotherNamespace(t *testing.T) {
	for how, end := range map[string]func(t *testing.T, n *storetest.Node){
		"revoked": func(t *testing.T, n *storetest.Node) { revokeKey(t, n, "billing", "theirs") },
		"rotated away": func(t *testing.T, n *storetest.Node) {
			_, err := n.RotateServiceToken(t.Context(), storetest.Elastic, "billing", "api", "theirs", new(time.Duration(0)))
			storetest.ExpectPermitted(t, err)
		},
		"moved to the team, and back": func(t *testing.T, n *storetest.Node) {
			revokeKey(t, n, "billing", "theirs")
			expectRevival(t, n, storetest.Elastic, "1 0 0", storetest.KeyOf("shop/api", "moved", storetest.OldKey))
			revokeKey(t, n, "shop", "moved")
			expectRevival(t, n, storetest.Elastic, "1 0 0", storetest.KeyOf("billing/api", "theirs", storetest.OldKey))
			revokeKey(t, n, "billing", "theirs")
		},
	} {
		t.Run(how, func(t *testing.T) {
			n := storetest.WithAccounts(t, "shop/api", "billing/api")
			n.StoreRole("shop-admin", storetest.Delegating(`"shop/*"`, `"shop-*"`))
			ann := n.User("ann", "shop-admin")
			storetest.ExpectImport(t, n, storetest.Elastic, "1 0 0", storetest.KeyOf("billing/api", "theirs", storetest.OldKey))
			end(t, n)
			expectRevival(t, n, ann, "only an administrator", storetest.KeyOf("shop/api", "mine", storetest.OldKey))
			expectUnknownKey(t, n, "Bearer "+storetest.OldKey)
		})
	}
}

func TestATeamRevivesItsKeysThatWereInForceAfterTheUpgrade(t *testing.T) {
	n := storetest.NewWorld(t).AddNode()
	n.BootstrapAtFirstLevel(n.World.Secret(storetest.Password))
	n.Propose(&fsm.RaiseLevel{Level: 4, Members: []string{n.Member.ID}})
	imported := func(name, value string) fsm.ServiceToken {
		return fsm.ServiceToken{Account: "shop/api", Name: name, ID: name, Hash: fsm.ImportedHash(sha256.Sum256([]byte(value)), name)}
	}
	// This release changes nothing at level 4, so these are entries that an old one has left in the log.
	for i, c := range []fsm.Command{
		&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "shop/api"}},
		&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "shop/web"}},
		&fsm.ImportServiceTokens{Receipts: true, Tokens: []fsm.ServiceToken{imported("early", storetest.OldKey), imported("kept", storetest.OldKey+"2")}},
		&fsm.DeleteServiceToken{Account: "shop/api", Name: "early"},
	} {
		entry, err := fsm.Encode(fsm.Proposal{ID: fmt.Sprint("old", i), Seen: n.State.Index(), Command: c})
		storetest.ExpectPermitted(t, err, n.Log.Commit(t.Context(), 0, entry))
	}

	n.Propose(&fsm.RaiseLevel{Level: fsm.Level, Members: []string{n.Member.ID}})
	n.StoreRole("shop-admin", storetest.Delegating(`"shop/*"`, `"shop-*"`))
	ann, early := n.User("ann", "shop-admin"), storetest.KeyOf("shop/api", "early", storetest.OldKey)
	revokeKey(t, n, "shop", "kept")
	expectRevival(t, n, ann, "1 0 0", storetest.KeyOf("shop/web", "moved", storetest.OldKey+"2"))
	expectRevival(t, n, ann, "1 0 0", storetest.KeyOf("shop/web", "new", storetest.OldKey+"3"))
	expectRevival(t, n, ann, "only an administrator", early)
	expectRevival(t, n, storetest.Elastic, "1 0 0", early)
}
