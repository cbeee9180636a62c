package goclient

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"jeton/client"
	"jeton/model/resource"
	"jeton/node/nodetest"
)

func TestConditionalChangesOfEveryKind(t *testing.T) {
	cluster := nodetest.StartWith(t, 1, withTokenService)
	cluster.Nodes[0].Do(http.MethodPut, "/_cluster/settings", `{"persistent":{"oauth.issuer":"https://jeton.example"}}`)
	jeton, ctx := must(client.New(config(cluster))), t.Context()
	for _, row := range resource.Kinds {
		kind, name := client.Kind{Name: row.Name, Path: row.Path}, row.Example().String()
		first, second := json.RawMessage(row.Examples[0]), json.RawMessage(row.Examples[1])
		expectError(t, errorOf(jeton.Record(ctx, kind, name)), client.ErrNotFound)
		if checked := must(jeton.CheckChanges(ctx, []client.Record{{Kind: row.Name, Name: name, Body: first}})); len(checked) != 1 || checked[0].Error != "" {
			t.Errorf("the dry run of a %s: %+v", row.Name, checked)
		}
		if !must(jeton.PutRecord(ctx, kind, name, first, client.Condition{IfAbsent: true})).Created {
			t.Errorf("the %s is not new", row.Name)
		}
		expectError(t, errorOf(jeton.PutRecord(ctx, kind, name, second, client.Condition{IfAbsent: true})), client.ErrConflict)

		read := client.Condition{IfMatch: must(jeton.Record(ctx, kind, name)).ETag}
		must(jeton.PutRecord(ctx, kind, name, second, read))
		expectError(t, errorOf(jeton.PutRecord(ctx, kind, name, first, read)), client.ErrConflict)
		expectError(t, jeton.DeleteRecord(ctx, kind, name, client.DeleteOptions{Condition: read}), client.ErrConflict)
		must(jeton.PutRecord(ctx, kind, name, first, client.Condition{}))
	}
	if all := must(jeton.Configuration(ctx)).Records; len(all) != len(resource.Kinds) {
		t.Errorf("the configuration has %+v", all)
	}

	// A node refuses a field that it sets itself, so this fails for one that the client does not know.
	issuer, account, trust := must(jeton.Issuer(ctx, "example")), must(jeton.Account(ctx, "example/example")), must(jeton.Trust(ctx, "example/example", "example"))
	if issuer.Other != nil || account.Other != nil || trust.Other != nil || issuer.Trusts != 1 || issuer.Keys.State != "pasted" || issuer.CreatedBy.Username != "elastic" {
		t.Errorf("%+v\n%+v\n%+v", issuer, account, trust)
	}
	if created, _, err := jeton.PutIssuer(ctx, issuer); created || err != nil || len(collect(jeton.Issuers(ctx))) != 1 {
		t.Errorf("putting the issuer back: %v, %v", created, err)
	}
	expectError(t, jeton.DeleteIssuer(ctx, "example"), client.ErrInvalid)
	expectError(t, jeton.DeleteTrust(ctx, "example", "example/example"), client.ErrInvalid)

	// Another client gets in between the first read and its put.
	calls := 0
	result := must(jeton.UpdateRecord(ctx, client.AccountKind, account.Name, func(current client.Fields) (json.Marshaler, error) {
		if calls++; calls == 1 {
			account.Description = "theirs"
			must(jeton.PutAccount(ctx, account))
		}
		current["enabled"] = json.RawMessage("false")
		return current, nil
	}))
	if a := must(jeton.Account(ctx, account.Name)); !a.Disabled || a.Description != "theirs" || calls != 2 || result.Unconditional {
		t.Errorf("after %d calls, the account is %+v", calls, a)
	}
	expectError(t, errorOf(jeton.UpdateRecord(ctx, client.AccountKind, account.Name, func(current client.Fields) (json.Marshaler, error) {
		account.Description += "!"
		return current, errorOf(jeton.PutAccount(ctx, account))
	})), client.ErrConflict)
}

// No newer node exists, so a server responds as one would. It has no ETags, so that UpdateRecord
// must leave out the read-only fields itself.
func TestTheFieldsOfANewerReleaseAreSentBack(t *testing.T) {
	const created = `"creation":1,"creator":{"principal":"kim"},"newer":{"a":[1]}`
	records := map[string]string{
		"/_security/service/a/b":                    `{"a/b":{"type":"user_managed","roles":[],"enabled":false,"created_at":1,"newer":{"a":[1]}}}`,
		"/_security/service/a/b/credential/trust/t": `{"service_account":"a/b","name":"t","issuer":"i","roles":[],"last_used":1,` + created + `}`,
		"/_jeton/issuer/i":                          `{"name":"i","url":"u","keys":{},"trusts":1,` + created + `}`,
		"/_jeton/gate/a/b":                          `{"name":"a/b",` + created + `}`,
	}
	sent := make(chan string, 1)
	newer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch record, known := records[r.URL.Path]; {
		case !known:
			w.WriteHeader(http.StatusForbidden)
		case r.Method == http.MethodPut:
			sent <- string(must(io.ReadAll(r.Body)))
			fmt.Fprint(w, `{"created":false}`)
		default:
			fmt.Fprint(w, record)
		}
	}))
	defer newer.Close()
	jeton, ctx := must(client.New(client.Config{URL: newer.URL})), t.Context()
	expectSent := func(kind client.Kind, name, want string, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		typed := <-sent
		must(jeton.UpdateRecord(ctx, kind, name, func(current client.Fields) (json.Marshaler, error) { return current, nil }))
		if updated := <-sent; typed != want || updated != want {
			t.Errorf("the client sent %s and %s, want %s", typed, updated, want)
		}
	}
	_, err := jeton.PutAccount(ctx, must(jeton.Account(ctx, "a/b")))
	expectSent(client.AccountKind, "a/b", `{"enabled":false,"newer":{"a":[1]},"roles":[]}`, err)
	_, _, err = jeton.PutTrust(ctx, must(jeton.Trust(ctx, "a/b", "t")))
	expectSent(client.TrustKind, "a/b/t", `{"issuer":"i","newer":{"a":[1]},"roles":[]}`, err)
	_, _, err = jeton.PutIssuer(ctx, must(jeton.Issuer(ctx, "i")))
	expectSent(client.IssuerKind, "i", `{"newer":{"a":[1]},"url":"u"}`, err)
	gate := client.Kind{Name: "gate", Path: "/_jeton/gate/:namespace/:name"}
	_, err = jeton.PutRecord(ctx, gate, "a/b", json.RawMessage(`{"newer":{"a":[1]}}`), client.Condition{})
	expectSent(gate, "a/b", `{"newer":{"a":[1]}}`, err)
}
