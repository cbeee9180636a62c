package person

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/url"
	"regexp"
	"strings"
)

// Realm is the realm of every person in identities and records. The provider's name in the settings
// cannot serve, because it can change, and can be that of another realm.
const Realm = "_oidc"

// ObjectIDClaim identifies a person at Entra ID, where each client gets a different sub for them.
const ObjectIDClaim = "oid"

// idSize is the length of an ID, in bytes of the digest.
const idSize = 10

// ID identifies the person, whatever their name is.
func (c *Claims) ID() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d:%s%s", len(c.Issuer), c.Issuer, c.Subject))
	return hex.EncodeToString(sum[:idSize])
}

// Principal returns the person's name in headers, logs and records: oidc:NAME#ID.
func (c *Claims) Principal() string { return Principal(c.Name, c.ID()) }

// Principal returns oidc:NAME#ID. The name is percent-encoded, so the result is printable ASCII and
// never has the slash of a service account.
func Principal(name, id string) string { return "oidc:" + url.PathEscape(name) + "#" + id }

var principalForm = regexp.MustCompile(fmt.Sprintf(`^oidc:([^#]*)#([0-9a-f]{%d})$`, 2*idSize))

// Parse is the reverse of Principal. It reports whether the string has that form.
func Parse(principal string) (name, id string, ok bool) {
	parts := principalForm.FindStringSubmatch(principal)
	if parts == nil {
		return "", "", false
	}
	name, err := url.PathUnescape(parts[1])
	return name, parts[2], err == nil
}

// IsPrincipal reports whether a name is that of a person.
func IsPrincipal(name string) bool {
	return strings.HasPrefix(name, "oidc:") && principalForm.MatchString(name)
}

// Same reports whether two principals are equal, or are those of one person under different names.
func Same(a, b string) bool {
	if a == b {
		return true
	}
	_, idOfA, isPerson := Parse(a)
	_, idOfB, _ := Parse(b)
	return isPerson && idOfA == idOfB
}
