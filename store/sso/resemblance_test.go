package sso

import (
	"encoding/json"
	"testing"

	"jeton/fsm"
	"jeton/model/person"
)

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
