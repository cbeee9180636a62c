package sso_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/person"
	"jeton/store"
	"jeton/store/sso"
)

func TestWhoIsTakenForADisabledPerson(t *testing.T) {
	const entra = "https://login.microsoftonline.com/tenant/v2.0"
	type who struct{ issuer, client, sub, oid, name string }
	claims := func(w who) person.Claims {
		c := storetest.ClaimsOf(cmp.Or(w.name, "ann"), "staff")
		c.Issuer, c.ClientID, c.Subject = cmp.Or(w.issuer, c.Issuer), w.client, cmp.Or(w.sub, "1")
		if w.oid != "" {
			c.Other = map[string]json.RawMessage{"oid": []byte(`"` + w.oid + `"`)}
		}
		return c
	}
	for name, c := range map[string]struct {
		disabled, newcomer who
		refused, listed    bool
	}{
		"a successor":                     {who{client: "a"}, who{client: "a", sub: "2"}, false, false},
		"a shared oid":                    {who{client: "a", oid: "o"}, who{client: "a", sub: "2", oid: "o"}, false, false},
		"new issuer, same sub":            {who{client: "a"}, who{issuer: "https://new", client: "a", name: "lee"}, true, true},
		"new issuer, same name":           {who{client: "a"}, who{issuer: "https://new", client: "a", sub: "2", name: "ANN"}, true, true},
		"new issuer, earlier name":        {who{client: "a"}, who{issuer: "https://new", client: "a", sub: "2", name: "earlier"}, true, true},
		"new issuer, somebody else":       {who{client: "a"}, who{issuer: "https://new", client: "a", sub: "2", name: "bob"}, false, true},
		"new client, same oid":            {who{client: "a", oid: "o"}, who{client: "b", sub: "2", oid: "o", name: "lee"}, true, true},
		"new client, same name":           {who{client: "a", oid: "o"}, who{client: "b", sub: "2"}, true, true},
		"unknown client, a successor":     {who{}, who{client: "a", sub: "2"}, false, false},
		"unknown client, a different oid": {who{oid: "o"}, who{client: "a", sub: "2", oid: "p"}, false, false},
		"unknown client, same oid":        {who{oid: "o"}, who{client: "a", sub: "2", oid: "o", name: "lee"}, true, false},
		"unknown client, oid hidden now":  {who{oid: "o"}, who{client: "a", sub: "2"}, true, false},
		"unknown client, oid hidden then": {who{issuer: entra}, who{issuer: entra, client: "a", sub: "2", oid: "o"}, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			n, disabled, newcomer := storetest.WithPeople(t), claims(c.disabled), claims(c.newcomer)
			earlier := disabled
			earlier.Name = "earlier"
			n.SignInAs(earlier)
			n.SignInAs(disabled)
			n.NoError(storetest.Second(n.DeletePerson(n.NewRequest(), storetest.Elastic, disabled.Principal())))
			n.NoError(storetest.Second(n.SetPersonEnabled(n.NewRequest(), storetest.Elastic, disabled.Principal(), false)))

			n.Reopen(store.Config{Provider: person.Provider{Issuer: newcomer.Issuer, ClientID: newcomer.ClientID}})
			_, err := n.SignIn(n.NewRequest(), newcomer)
			if _, refused := errors.AsType[*sso.SignInError](err); refused != c.refused {
				t.Errorf("the sign-in: %v", err)
			}
			if listed, err := n.DisabledAtEarlierProvider(n.NewRequest(), storetest.Elastic); err != nil || (len(listed) == 1) != c.listed {
				t.Errorf("the list: %v, %v", listed, err)
			}
		})
	}
}

func TestARecordWithoutAnIssuerKeepsOutOnlyNewNamesakes(t *testing.T) {
	n, ann, successor, newcomer := storetest.WithPeople(t), storetest.ClaimsOf("ann", "staff"), storetest.ClaimsOf("ann", "staff"), storetest.ClaimsOf("ann", "staff")
	successor.Subject, newcomer.Subject = "2", "3"
	n.SignInAs(ann)
	n.SignInAs(successor)
	n.Propose(&fsm.SetPersonEnabled{Principal: ann.Principal()})
	n.Propose(&fsm.DeletePerson{Principal: ann.Principal()})
	n.SignInAs(successor)
	if _, err := n.SignIn(n.NewRequest(), newcomer); err == nil {
		t.Error("the newcomer was admitted")
	}
}

func TestReturningToTheFirstIssuerReadmitsNobody(t *testing.T) {
	n, first, moved := storetest.WithPeople(t), storetest.ClaimsOf("ann", "staff"), storetest.ClaimsOf("ann", "staff")
	moved.Issuer, moved.Subject = "https://new", "2"
	n.SignInAs(first)
	n.World.Later(time.Minute)
	n.SignInAs(moved)
	n.NoError(storetest.Second(n.SetPersonEnabled(n.NewRequest(), storetest.Elastic, moved.Principal(), false)))
	if _, err := n.SignIn(n.NewRequest(), first); err == nil {
		t.Error("she was admitted")
	}
}

func TestSigningInEarlyUnderAHiddenNameEarnsNoExemption(t *testing.T) {
	n, ann, hidden := storetest.WithPeople(t), storetest.ClaimsOf("ann@example.com", "staff"), storetest.ClaimsOf("2", "staff")
	hidden.Issuer, hidden.Subject, hidden.NameFallback, hidden.NameUnverified = "https://new", "2", true, true
	n.SignInAs(ann)
	n.SignInAs(hidden)
	n.NoError(storetest.Second(n.SetPersonEnabled(n.NewRequest(), storetest.Elastic, ann.Principal(), false)))
	moved := storetest.ClaimsOf(ann.Name, "staff")
	moved.Issuer, moved.Subject = hidden.Issuer, hidden.Subject
	if _, err := n.SignIn(n.NewRequest(), moved); err == nil {
		t.Error("she was admitted under her own address")
	}
	hidden.Subject = "3"
	if _, err := n.SignIn(n.NewRequest(), hidden); err == nil || !strings.Contains(err.Error(), "no claim [email]") || strings.Contains(err.Error(), "ann") {
		t.Error(err)
	}
}
