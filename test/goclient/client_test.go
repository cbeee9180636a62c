package goclient

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/client"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

var withTokenService = nodetest.Options{Settings: []string{"xpack.security.authc.token.enabled=true"}}

// config is that of the user elastic, with all nodes of the cluster.
func config(c *nodetest.Cluster) client.Config {
	var urls []string
	for _, n := range c.Nodes {
		urls = append(urls, n.URL())
	}
	return client.Config{URL: strings.Join(urls, ","), CAFile: filepath.Join(c.Nodes[0].Dir, "data", "ca.crt"), User: "elastic", Password: nodetest.Password}
}

// must turns the error of a step that has to succeed into a panic.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func collect[T any](list iter.Seq2[T, error]) (all []T) {
	for v, err := range list {
		all = append(all, must(v, err))
	}
	return all
}

func errorOf[T any](_ T, err error) error { return err }

func expectError(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("error %v, want %v", err, want)
	}
}

// protect starts a service that describes its caller, and returns its URL.
func protect(t *testing.T, jeton *client.Client, requirements ...string) string {
	service := httptest.NewServer(jeton.Protect(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c, _ := client.CallerFrom(r.Context())
		if h := r.Header; h.Get("Authorization")+h.Get("Remote_User") != "" || h.Get("Remote-User") != c.Name || h.Get("X-Jeton-Trust") != c.Trust {
			t.Errorf("the service sees %v", h)
		}
		fmt.Fprintln(w, c.Name, c.Roles, c.Token, c.Trust, c.Subject)
	}), requirements...))
	t.Cleanup(service.Close)
	return service.URL
}

// expectCall calls a service through the transport, with forged claims about the caller.
func expectCall(t *testing.T, transport http.RoundTripper, url, want string) {
	t.Helper()
	req := must(http.NewRequest(http.MethodGet, url, nil))
	for _, name := range []string{"Remote-User", "Remote_User", "X-Jeton-Trust"} {
		req.Header.Set(name, "forged")
	}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if got := strings.TrimSpace(string(must(io.ReadAll(resp.Body)))); got != want {
		t.Errorf("the service responds %q, want %q", got, want)
	}
}

// bearer is a transport that sends a fixed token.
type bearer client.Secret

func (b bearer) RoundTrip(req *http.Request) (*http.Response, error) {
	req.Header.Set("Authorization", "Bearer "+string(b))
	return http.DefaultTransport.RoundTrip(req)
}

func TestRolesAndAccountsAreManaged(t *testing.T) {
	t.Parallel()
	ctx, jeton := t.Context(), must(client.New(config(nodetest.Start(t, 1))))

	for _, name := range []string{"reader", "a,b", "_all", "..", "a/b?c", "100%"} {
		role := client.Role{
			Name: name, Description: "reads", Cluster: []string{"monitor"},
			Applications: []client.ApplicationPrivileges{{Application: "inventory", Privileges: []string{"read"}, Resources: []string{"*"}}},
			Other:        map[string]json.RawMessage{"metadata": []byte(`{"team":"shop"}`)},
		}
		created := must(jeton.PutRole(ctx, role))
		stored := must(jeton.Role(ctx, name))
		if again := must(jeton.PutRole(ctx, stored)); !created || again || !reflect.DeepEqual(stored, must(jeton.Role(ctx, name))) {
			t.Errorf("putting back %+v changes it", stored)
		}
		if stored.Other = map[string]json.RawMessage{"metadata": stored.Other["metadata"]}; !reflect.DeepEqual(stored, role) {
			t.Errorf("stored %+v, want %+v", stored, role)
		}
		if !slices.ContainsFunc(collect(jeton.Roles(ctx)), func(r client.Role) bool { return r.Name == name }) {
			t.Errorf("%s is not listed", name)
		}
		expectError(t, jeton.DeleteRole(ctx, name), nil)
		expectError(t, jeton.DeleteRole(ctx, name), client.ErrNotFound)
		expectError(t, errorOf(jeton.Role(ctx, name)), client.ErrNotFound)
	}

	expectError(t, errorOf(jeton.Account(ctx, "apps/ci")), client.ErrNotFound)
	expectError(t, errorOf(jeton.PutAccount(ctx, client.Account{Name: "ci"})), client.ErrInvalid)
	expectError(t, errorOf(jeton.PutAccount(ctx, client.Account{Name: "elastic/ci"})), client.ErrInvalid)
	must(jeton.PutAccount(ctx, client.Account{Name: "apps/ci", Roles: []string{"reader"}, Description: "builds"}))
	a := must(jeton.Account(ctx, "apps/ci"))
	if a.Disabled || a.BuiltIn || a.Description != "builds" || a.Roles[0] != "reader" || a.CreatedBy.Username != "elastic" || time.Since(a.Created) > time.Hour {
		t.Errorf("%+v", a)
	}
	a.Disabled = true
	if created := must(jeton.PutAccount(ctx, a)); created || !must(jeton.Account(ctx, a.Name)).Disabled {
		t.Error("the account was not disabled")
	}
	a.Disabled = false
	if must(jeton.PutAccount(ctx, a)); must(jeton.Account(ctx, a.Name)).Disabled {
		t.Error("the account was not enabled again")
	}
	if all := collect(jeton.Accounts(ctx)); len(all) < 2 || all[0].Name != "apps/ci" || !all[1].BuiltIn || all[1].Disabled {
		t.Errorf("%+v", all)
	}
	expectError(t, jeton.DeleteAccount(ctx, "apps/ci"), nil)
	expectError(t, jeton.DeleteAccount(ctx, "apps/ci"), client.ErrNotFound)
}

func TestATokenPassesUntilItIsRevoked(t *testing.T) {
	t.Parallel()
	settings := config(nodetest.Start(t, 1))
	ctx, jeton := t.Context(), must(client.New(settings))
	service := protect(t, jeton, "account=apps/*", "role=read")
	must(jeton.PutRole(ctx, client.Role{Name: "read"}))
	must(jeton.PutRole(ctx, client.Role{Name: "write"}))
	must(jeton.PutAccount(ctx, client.Account{Name: "apps/ci", Roles: []string{"read", "write"}}))

	first := must(jeton.CreateToken(ctx, "apps/ci", "build", client.TokenOptions{Lifetime: time.Hour, Roles: []string{"read"}, Metadata: []byte(`{"a":1}`)}))
	powerless := must(jeton.CreateToken(ctx, "apps/ci", "powerless", client.TokenOptions{Roles: []string{}}))
	expectError(t, errorOf(jeton.CreateToken(ctx, "apps/ci", "build", client.TokenOptions{})), client.ErrExists)
	expectError(t, jeton.DeleteAccount(ctx, "apps/ci"), client.ErrInvalid)
	expectCall(t, bearer(first.Value), service, "apps/ci [read] build")
	expectCall(t, bearer(powerless.Value), service, "Forbidden")
	expectCall(t, http.DefaultTransport, service, "Unauthorized")
	if resp := must(http.Get(service)); resp.Body.Close() != nil || !strings.HasPrefix(resp.Header.Get("WWW-Authenticate"), "Bearer") {
		t.Errorf("no challenge: %v", resp.Header)
	}

	settings.User, settings.Password, settings.Token = "", "", client.Static(first.Value.Reveal())
	asAccount := must(client.New(settings))
	expectError(t, asAccount.DeleteRole(ctx, "read"), client.ErrForbidden)
	expectCall(t, http.DefaultTransport, protect(t, asAccount, "role=read"), "Unauthorized")

	second := must(jeton.RotateToken(ctx, "apps/ci", "build", client.RotateOptions{Grace: time.Minute, Lifetime: 48 * time.Hour}))
	expectCall(t, bearer(first.Value), service, "apps/ci [read] build")
	var tokens []client.Token
	// The first use of an old value is recorded in the background, which changes the list.
	testkit.Eventually(t, "the use of the old value is recorded", func() bool {
		tokens = collect(jeton.Tokens(ctx, "apps/ci"))
		return !tokens[0].PreviousLastUsed.IsZero()
	})
	if b := tokens[0]; len(tokens) != 2 || b.Name != "build" || string(b.Metadata) != `{"a":1}` || b.CreatedBy.Username != "elastic" ||
		time.Until(b.Expires) < 47*time.Hour || b.PreviousUntil.IsZero() || !b.PreviousUntil.Equal(second.PreviousUntil) || tokens[1].Roles == nil {
		t.Errorf("%+v", tokens)
	}
	if all, unused := collect(jeton.AllTokens(ctx, 0)), collect(jeton.AllTokens(ctx, time.Hour)); !reflect.DeepEqual(all, tokens) || unused != nil {
		t.Errorf("all %+v, unused %+v", all, unused)
	}

	third := must(jeton.RotateToken(ctx, "apps/ci", "build", client.RotateOptions{Grace: client.NoGrace}))
	expectCall(t, bearer(second.Value), service, "Unauthorized")
	expectCall(t, bearer(third.Value), service, "apps/ci [read] build")
	expectError(t, jeton.RevokeToken(ctx, "apps/ci", must(jeton.CreateToken(ctx, "apps/ci", "", client.TokenOptions{})).Name), nil)
	expectError(t, jeton.RevokeToken(ctx, "apps/ci", "build"), nil)
	expectCall(t, bearer(third.Value), service, "Unauthorized")
	expectError(t, jeton.RevokeToken(ctx, "apps/ci", "build"), client.ErrNotFound)
	expectError(t, errorOf(jeton.RotateToken(ctx, "apps/ci", "build", client.RotateOptions{})), client.ErrNotFound)
	expectError(t, errorOf(asAccount.Account(ctx, "apps/ci")), client.ErrUnauthenticated)
}

func TestAProgramKeepsWorkingThroughARotationAndTheLossOfANode(t *testing.T) {
	t.Parallel()
	cluster := nodetest.StartWith(t, 3, withTokenService)
	if a := cluster.Nodes[0].Do("PUT", "/_cluster/settings", `{"persistent":{"oauth.audiences":["https://a.example","https://b.example"]}}`); a.Status != http.StatusOK {
		t.Fatal(a)
	}
	ctx, jeton := t.Context(), must(client.New(config(cluster)))
	must(jeton.PutRole(ctx, client.Role{Name: "read"}))
	must(jeton.PutRole(ctx, client.Role{Name: "write"}))
	must(jeton.PutAccount(ctx, client.Account{Name: "apps/report", Roles: []string{"read", "write"}}))
	file := filepath.Join(t.TempDir(), "token")
	save := func(token client.IssuedToken) {
		expectError(t, os.WriteFile(file, []byte(token.Value+"\n"), 0o600), nil)
	}
	save(must(jeton.CreateToken(ctx, "apps/report", "nightly", client.TokenOptions{})))
	login := client.Login{Account: "apps/report", Token: client.File(file), Roles: []string{"read"}, Audience: "https://a.example"}
	service, transport := protect(t, jeton, "role=read", "audience=https://a.example"), jeton.Transport(login, nil)
	const passes = "apps/report [read] nightly"
	expectCall(t, transport, service, passes)
	expectCall(t, bearer(must(jeton.Login(ctx, login)).Value), protect(t, jeton, "role=read", "audience=https://b.example"), "Forbidden")

	cluster.Nodes[slices.IndexFunc(cluster.Nodes, func(n *nodetest.Node) bool { return n.URL() == jeton.URL() })].Stop()
	rotated, err := jeton.RotateToken(ctx, "apps/report", "nightly", client.RotateOptions{Grace: client.NoGrace})
	if errors.Is(err, client.ErrOutcomeUnknown) { // the client had not yet noticed that its idle connection was closed
		rotated, err = jeton.RotateToken(ctx, "apps/report", "nightly", client.RotateOptions{Grace: client.NoGrace})
	}
	save(must(rotated, err))
	expectCall(t, transport, service, passes)

	expectError(t, jeton.RevokeToken(ctx, "apps/report", "nightly"), nil)
	expectError(t, errorOf(jeton.Login(ctx, login)), client.ErrUnauthenticated)
}
