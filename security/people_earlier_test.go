package security

import (
	"cmp"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/model/person"
)

func TestWhoIsTakenForADisabledPerson(t *testing.T) {
	const entra = "https://login.microsoftonline.com/tenant/v2.0"
	type who struct{ issuer, client, sub, oid, name string }
	claims := func(w who) person.Claims {
		c := claimsOf(cmp.Or(w.name, "ann"), "staff")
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
			n, disabled, newcomer := withPeople(t), claims(c.disabled), claims(c.newcomer)
			earlier := disabled
			earlier.Name = "earlier"
			n.signIn(earlier)
			n.signIn(disabled)
			n.noError(second(n.DeletePerson(n.request(), elastic, disabled.Principal())))
			n.noError(second(n.SetPersonEnabled(n.request(), elastic, disabled.Principal(), false)))

			n.SetProvider(person.Provider{Issuer: newcomer.Issuer, ClientID: newcomer.ClientID})
			_, err := n.SignIn(n.request(), newcomer)
			if _, refused := errors.AsType[*SignInError](err); refused != c.refused {
				t.Errorf("the sign-in: %v", err)
			}
			if listed, err := n.DisabledAtEarlierProvider(n.request(), elastic); err != nil || (len(listed) == 1) != c.listed {
				t.Errorf("the list: %v, %v", listed, err)
			}
		})
	}
}

func TestARecordWithoutAnIssuerKeepsOutOnlyNewNamesakes(t *testing.T) {
	n, ann, successor, newcomer := withPeople(t), claimsOf("ann", "staff"), claimsOf("ann", "staff"), claimsOf("ann", "staff")
	successor.Subject, newcomer.Subject = "2", "3"
	n.signIn(ann)
	n.signIn(successor)
	n.propose(&fsm.SetPersonEnabled{Principal: ann.Principal()})
	n.propose(&fsm.DeletePerson{Principal: ann.Principal()})
	n.signIn(successor)
	if _, err := n.SignIn(n.request(), newcomer); err == nil {
		t.Error("the newcomer was admitted")
	}
}

func TestReturningToTheFirstIssuerReadmitsNobody(t *testing.T) {
	n, first, moved := withPeople(t), claimsOf("ann", "staff"), claimsOf("ann", "staff")
	moved.Issuer, moved.Subject = "https://new", "2"
	n.signIn(first)
	n.world.Later(time.Minute)
	n.signIn(moved)
	n.noError(second(n.SetPersonEnabled(n.request(), elastic, moved.Principal(), false)))
	if _, err := n.SignIn(n.request(), first); err == nil {
		t.Error("she was admitted")
	}
}

func TestHidingTheAddressDoesNotHelpADisabledPerson(t *testing.T) {
	const entra = "https://login.microsoftonline.com/tenant/v2.0"
	oid := func(id string) map[string]json.RawMessage {
		return map[string]json.RawMessage{"oid": []byte(`"` + id + `"`)}
	}
	for name, c := range map[string]struct {
		disabled, newcomer person.Claims
		want               resemblance
	}{
		"a new issuer":          {person.Claims{Issuer: "old"}, person.Claims{Issuer: "new"}, hiddenName},
		"deleted before":        {person.Claims{}, person.Claims{Issuer: "new"}, hiddenName},
		"an unknown client":     {person.Claims{Issuer: entra, Other: oid("a")}, person.Claims{Issuer: entra, ClientID: "new"}, hiddenName},
		"a different oid":       {person.Claims{Issuer: entra, ClientID: "old", Other: oid("a")}, person.Claims{Issuer: entra, ClientID: "new", Other: oid("b")}, unlike},
		"an unchanged provider": {person.Claims{Issuer: "same"}, person.Claims{Issuer: "same", ClientID: "a"}, unlike},
	} {
		c.disabled.Name, c.newcomer.Name, c.newcomer.Subject, c.newcomer.NameFallback = "ann@example.com", "x", "2", true
		if got := resembles(&fsm.Person{Claims: c.disabled}, &c.newcomer); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestSigningInEarlyUnderAHiddenNameEarnsNoExemption(t *testing.T) {
	n, ann, hidden := withPeople(t), claimsOf("ann@example.com", "staff"), claimsOf("2", "staff")
	hidden.Issuer, hidden.Subject, hidden.NameFallback, hidden.NameUnverified = "https://new", "2", true, true
	n.signIn(ann)
	n.signIn(hidden)
	n.noError(second(n.SetPersonEnabled(n.request(), elastic, ann.Principal(), false)))
	moved := claimsOf(ann.Name, "staff")
	moved.Issuer, moved.Subject = hidden.Issuer, hidden.Subject
	if _, err := n.SignIn(n.request(), moved); err == nil {
		t.Error("she was admitted under her own address")
	}
	hidden.Subject = "3"
	if _, err := n.SignIn(n.request(), hidden); err == nil || !strings.Contains(err.Error(), "no claim [email]") || strings.Contains(err.Error(), "ann") {
		t.Error(err)
	}
}
