package tokens_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/storetest"
	"jeton/model/keyfile"
	"jeton/model/token"
)

func TestAnImportedKeyIsNarrowedToItsRoles(t *testing.T) {
	n := storetest.OneNode(t)
	storetest.ExpectPermitted(t, n.PutAs(storetest.Elastic, "shop/api", "read", "write"))
	for i, roles := range [][]string{{"read"}, {}} {
		k := storetest.KeyOf("shop/api", fmt.Sprint("k", i), fmt.Sprint(storetest.OldKey, i))
		k.Roles = &roles
		storetest.ExpectImport(t, n, storetest.Elastic, "1 0 0", k)
		if who := n.ExpectAccepted(fmt.Sprint("Bearer ", storetest.OldKey, i)); !slices.Equal(who.Roles, roles) {
			t.Errorf("has %v, want %v", who.Roles, roles)
		}
	}
	slipped := storetest.KeyOf("shop/api", "slipped", storetest.OldKey)
	slipped.Roles = &[]string{storetest.OldKey}
	storetest.ExpectImport(t, n, storetest.Elastic, "a role must not be a key", slipped)
}

func TestASecondImportDropsNoLimitSilently(t *testing.T) {
	n := storetest.WithAccounts(t, "shop/api")
	inDays := func(days int) int64 { return n.Now().Add(time.Duration(days) * 24 * time.Hour).UnixMilli() }
	unlimited, limited := storetest.KeyOf("shop/api", "unlimited", storetest.OldKey), storetest.KeyOf("shop/api", "limited", storetest.OldKey+"2")
	limited.Expires, limited.Roles = inDays(10), &[]string{"a", "b"}
	storetest.ExpectImport(t, n, storetest.Elastic, "2 0 0", unlimited, limited)
	for _, c := range []struct {
		key     keyfile.Key
		expires int64
		roles   *[]string
		want    string // of the problems, a slash, and the warnings
	}{
		{unlimited, 0, nil, "[]/[]"},
		{limited, limited.Expires, &[]string{"b", "a"}, "[]/[]"},
		{unlimited, inDays(5), nil, "[{0 the key is already imported, but expires later"},
		{limited, inDays(5), limited.Roles, "[{0 the key is already imported, but expires later"},
		{unlimited, 0, &[]string{}, "[{0 the key is already imported, but is not narrowed"},
		{limited, limited.Expires, &[]string{"a", "c"}, "[{0 the key is already imported, but is not narrowed"},
		{limited, inDays(20), limited.Roles, "[]/[{0 the key still expires"},
		{limited, 0, limited.Roles, "[]/[{0 the key still expires"},
		{limited, limited.Expires, nil, "[]/[{0 the key keeps the fewer roles"},
	} {
		c.key.Expires, c.key.Roles = c.expires, c.roles
		r, err := n.ImportKeys(t.Context(), storetest.Elastic, keyfile.Request{Keys: []keyfile.Key{c.key}})
		if got := fmt.Sprintf("%v/%v", r.Problems, r.Warnings); err != nil || !strings.HasPrefix(got, c.want) {
			t.Errorf("got %s, %v; want %s", got, err, c.want)
		}
	}
}

func TestTheHashOfAPlaceholderIsRefused(t *testing.T) {
	n := storetest.WithAccounts(t, "shop/api")
	for _, value := range []string{"", strings.Repeat("*", 24), strings.Repeat("x", 40), "YOUR_API_KEY_GOES_HERE"} {
		storetest.ExpectImport(t, n, storetest.Elastic, "placeholder", storetest.KeyOf("shop/api", "a", value))
	}
}

// A node sees only the hash, so it can recognise a mask only when it is sent.
func TestAsterisksAreRefusedEvenIfTheirHashWasImported(t *testing.T) {
	n, value := storetest.WithAccounts(t, "shop/api"), "pk_"+strings.Repeat("*", 20)+"91ab"
	storetest.ExpectImport(t, n, storetest.Elastic, "1 0 0", storetest.KeyOf("shop/api", "masked", value))
	expectUnknownKey(t, n, "Bearer "+value)
	expectUnknownKey(t, n, storetest.Basic("shop/api", value))
}

func TestAKeyThatOnlyLooksLikeAStandInWorksAndGetsAWarning(t *testing.T) {
	n := storetest.WithAccounts(t, "shop/api")
	for i, value := range []string{"pk_xxxxxxxx_" + storetest.OldKey, "live...4f9a1c0b7d91ab4f9a1c0b", "$2a$10$" + storetest.OldKey, "{SHA}" + storetest.OldKey} {
		storetest.ExpectImport(t, n, storetest.Elastic, "1 0 0", storetest.KeyOf("shop/api", fmt.Sprint("k", i), value))
		n.ExpectAccepted("Bearer " + value)
		if f, err := n.InspectValue(t.Context(), storetest.Elastic, token.SecretFrom(value)); err != nil || !strings.Contains(f.Advice, "others may know") {
			t.Errorf("key %d: got the advice %q, %v", i, f.Advice, err)
		}
	}
}
