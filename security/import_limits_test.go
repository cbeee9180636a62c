package security

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/model/keyfile"
	"jeton/model/token"
)

func TestAnImportedKeyIsNarrowedToItsRoles(t *testing.T) {
	n := oneNode(t)
	expectPermitted(t, n.putAs(elastic, "shop/api", "read", "write"))
	for i, roles := range [][]string{{"read"}, {}} {
		k := keyOf("shop/api", fmt.Sprint("k", i), fmt.Sprint(oldKey, i))
		k.Roles = &roles
		expectImport(t, n, elastic, "1 0 0", k)
		if who := n.expectAccepted(fmt.Sprint("Bearer ", oldKey, i)); !slices.Equal(who.Roles, roles) {
			t.Errorf("has %v, want %v", who.Roles, roles)
		}
	}
	slipped := keyOf("shop/api", "slipped", oldKey)
	slipped.Roles = &[]string{oldKey}
	expectImport(t, n, elastic, "a role must not be a key", slipped)
}

func TestASecondImportDropsNoLimitSilently(t *testing.T) {
	n := withAccounts(t, "shop/api")
	inDays := func(days int) int64 { return n.Now().Add(time.Duration(days) * 24 * time.Hour).UnixMilli() }
	unlimited, limited := keyOf("shop/api", "unlimited", oldKey), keyOf("shop/api", "limited", oldKey+"2")
	limited.Expires, limited.Roles = inDays(10), &[]string{"a", "b"}
	expectImport(t, n, elastic, "2 0 0", unlimited, limited)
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
		r, err := n.ImportKeys(t.Context(), elastic, keyfile.Request{Keys: []keyfile.Key{c.key}})
		if got := fmt.Sprintf("%v/%v", r.Problems, r.Warnings); err != nil || !strings.HasPrefix(got, c.want) {
			t.Errorf("got %s, %v; want %s", got, err, c.want)
		}
	}
}

func TestTheHashOfAPlaceholderIsRefused(t *testing.T) {
	n := withAccounts(t, "shop/api")
	for _, value := range []string{"", strings.Repeat("*", 24), strings.Repeat("x", 40), "YOUR_API_KEY_GOES_HERE"} {
		expectImport(t, n, elastic, "placeholder", keyOf("shop/api", "a", value))
	}
}

// A node sees only the hash, so it can recognise a mask only when it is sent.
func TestAsterisksAreRefusedEvenIfTheirHashWasImported(t *testing.T) {
	n, value := withAccounts(t, "shop/api"), "pk_"+strings.Repeat("*", 20)+"91ab"
	expectImport(t, n, elastic, "1 0 0", keyOf("shop/api", "masked", value))
	expectUnknownKey(t, n, "Bearer "+value)
	expectUnknownKey(t, n, basic("shop/api", value))
}

func TestAKeyThatOnlyLooksLikeAStandInWorksAndGetsAWarning(t *testing.T) {
	n := withAccounts(t, "shop/api")
	for i, value := range []string{"pk_xxxxxxxx_" + oldKey, "live...4f9a1c0b7d91ab4f9a1c0b", "$2a$10$" + oldKey, "{SHA}" + oldKey} {
		expectImport(t, n, elastic, "1 0 0", keyOf("shop/api", fmt.Sprint("k", i), value))
		n.expectAccepted("Bearer " + value)
		if f, err := n.InspectValue(t.Context(), elastic, token.SecretFrom(value)); err != nil || !strings.Contains(f.Advice, "others may know") {
			t.Errorf("key %d: got the advice %q, %v", i, f.Advice, err)
		}
	}
}
