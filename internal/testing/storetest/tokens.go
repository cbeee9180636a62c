package storetest

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/model/keyfile"
	"jeton/store/tokens"
)

const OldKey = "sk_old_4f9a1c0b7d2e83a65b10"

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

func AsJSON(t *testing.T, v any) string {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func (n *Node) TryCreate(namespace, service, name string) (tokens.CreatedToken, error) {
	return n.CreateServiceToken(n.World.T.Context(), Elastic, namespace, service, name, tokens.TokenOptions{})
}

func (n *Node) ExpectDeleted(service, name string, want bool) {
	n.World.T.Helper()
	found, err := n.DeleteServiceToken(n.World.T.Context(), Elastic, "elastic", service, name)
	if found != want || err != nil {
		n.World.T.Errorf("delete %s/%s: found %v, %v; want %v", service, name, found, err, want)
	}
}

// TwoNodes is two founded nodes. Both files have "both"; "here" and "there" are
// in one each.
func TwoNodes(t *testing.T) (here, there *Node) {
	t.Helper()
	w := NewWorld(t)
	here = w.AddNode(FileLine(w, "here", "the secret of here"), FileLine(w, "both", "the secret of both"))
	there = w.AddNode(FileLine(w, "there", "the secret of there"), FileLine(w, "both", "the secret of both"))
	here.Bootstrap()
	return here, there
}
