package story

import (
	"net/http"
	"path/filepath"
	"testing"

	"jeton/model/token"
	"jeton/node/nodetest"
)

// QuickHashing makes passwords cheap to hash.
const QuickHashing = "xpack.security.authc.password_hashing.algorithm=bcrypt4"

// Holder creates a user with the given role.
func Holder(t *testing.T, n *nodetest.Node, name, role string) nodetest.Option {
	t.Helper()
	Must(t, n, http.MethodPut, "/_security/role/"+name, role)
	Must(t, n, http.MethodPut, "/_security/user/"+name, `{"password":"a-long-password","roles":["`+name+`"]}`)
	return As(name, "a-long-password")
}

// RunningAs makes a request in another user's name.
func RunningAs(name string) nodetest.Option { return nodetest.Header("es-security-runas-user", name) }

// As presents a password instead of elastic's.
func As(user, password string) nodetest.Option {
	return func(r *http.Request) { r.SetBasicAuth(user, password) }
}

// ConfigOf is the path of a file in the node's configuration.
func ConfigOf(n *nodetest.Node, file string) string { return filepath.Join(n.Dir, "config", file) }

// QuickHash hashes a password at the lowest cost.
func QuickHash(t *testing.T, password string) token.Hash {
	t.Helper()
	bcrypt4, err := token.ParseAlgorithm("bcrypt4")
	if err != nil {
		t.Fatal(err)
	}
	hash, err := bcrypt4.Hash(token.SecretFrom(password))
	if err != nil {
		t.Fatal(err)
	}
	return hash
}

// Edited fails the test if an edit of user files failed.
func Edited(t *testing.T) func([]string, error) {
	return func(warnings []string, err error) {
		t.Helper()
		if err != nil || len(warnings) > 0 {
			t.Fatal(warnings, err)
		}
	}
}
