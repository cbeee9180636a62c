package storetest

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/keyfile"
	"jeton/model/token"
	"jeton/store/records"
	"jeton/store/tokens"
)

const OldKey = "sk_old_4f9a1c0b7d2e83a65b10"

// KeyOf returns a row of an import.
func KeyOf(account, name, value string) keyfile.Key {
	return keyfile.Key{Account: account, Name: name, SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(value)))}
}

// WithAccounts returns a node with these accounts, which have no roles.
func WithAccounts(t testing.TB, principals ...string) *Node {
	n := OneNode(t)
	for _, principal := range principals {
		if err := n.PutAs(Elastic, principal); err != nil {
			t.Fatal(err)
		}
	}
	return n
}

// ExpectImport compares the result with "IMPORTED UNCHANGED RETIRED", or with a part of a problem.
func ExpectImport(t testing.TB, n *Node, who auth.Identity, want string, keys ...keyfile.Key) {
	t.Helper()
	r, err := n.ImportKeys(t.Context(), who, keyfile.Request{Keys: keys})
	if got := fmt.Sprint(r.Imported, r.Unchanged, r.Retired, r.Problems); err != nil || !strings.Contains(got, want) {
		t.Fatalf("got %s, %v; want %s", got, err, want)
	}
}

func Lasting(d time.Duration) *time.Duration { return &d }

// CredentialsOf lists the index-backed tokens of an account.
func (n *Node) CredentialsOf(principal string) map[string]tokens.TokenInfo {
	n.World.T.Helper()
	namespace, service, _ := strings.Cut(principal, "/")
	c, err := n.Credentials(n.World.T.Context(), Elastic, namespace, service, false)
	if err != nil {
		n.World.T.Fatal(err)
	}
	tokens := map[string]tokens.TokenInfo{}
	for info := range c.Tokens {
		tokens[info.Name] = info
	}
	return tokens
}

// TryCreate creates a token as the superuser, and returns any error.
func (n *Node) TryCreate(namespace, service, name string) (tokens.CreatedToken, error) {
	return n.CreateServiceToken(n.World.T.Context(), Elastic, namespace, service, name, tokens.TokenOptions{})
}

// ExpectDeleted deletes a token of a built-in account, and checks whether it existed.
func (n *Node) ExpectDeleted(service, name string, want bool) {
	n.World.T.Helper()
	found, err := n.DeleteServiceToken(n.World.T.Context(), Elastic, "elastic", service, name)
	if found != want || err != nil {
		n.World.T.Errorf("delete %s/%s: found %v, %v; want %v", service, name, found, err, want)
	}
}

// CreateOwn makes an index-backed token of apps/worker.
func (n *Node) CreateOwn(name string, o tokens.TokenOptions) token.Bearer {
	n.World.T.Helper()
	created, err := n.CreateServiceToken(n.World.T.Context(), Elastic, "apps", "worker", name, o)
	if err != nil {
		n.World.T.Fatal(err)
	}
	return n.World.BearerOf(created)
}

// TokenOf creates an account, and returns the header of its token.
func (n *Node) TokenOf(t *testing.T, principal string) string {
	t.Helper()
	namespace, name, _ := strings.Cut(principal, "/")
	_, err := n.PutServiceAccount(t.Context(), Elastic, namespace, name, records.AccountSettings{Enabled: true})
	ExpectPermitted(t, err)
	created, err := n.CreateServiceToken(t.Context(), Elastic, namespace, name, "t", tokens.TokenOptions{})
	ExpectPermitted(t, err)
	return "Bearer " + created.Value
}

// CreateToken makes an index-backed token of elastic/fleet-server.
func (n *Node) CreateToken(name string) token.Bearer {
	n.World.T.Helper()
	created, err := n.CreateServiceToken(n.World.T.Context(), Elastic, "elastic", "fleet-server", name, tokens.TokenOptions{})
	if err != nil {
		n.World.T.Fatal(err)
	}
	return n.World.BearerOf(created)
}

// CreateTwin is create for a name that the node's file has. Only a different node would propose that.
func (n *Node) CreateTwin(name string) token.Bearer {
	n.World.T.Helper()
	b := token.Bearer{Namespace: "elastic", Service: "fleet-server", Name: name, Secret: n.World.Secret("the replicated secret of " + name)}
	n.Propose(&fsm.CreateServiceToken{Token: fsm.ServiceToken{Account: Fleet, Name: name, ID: "twin", Hash: fsm.Sensitive(token.HashFast(b.Secret).Text())}})
	return b
}

// BearerOf takes a created token apart, and has its secret looked for.
func (w *World) BearerOf(created tokens.CreatedToken) token.Bearer {
	w.T.Helper()
	b, ok := token.ParseBearer(created.Value)
	if !ok {
		w.T.Fatal("the value of the created token is no service token")
	}
	w.Secret(b.Secret.Reveal())
	return b
}
