package fsm

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
)

// Condition is what a record must be for a command to change it: an ETag, IfPresent or IfAbsent.
// The empty condition always holds.
type Condition string

// The conditions that are not ETags.
const (
	IfPresent Condition = "present" // If-Match: *
	IfAbsent  Condition = "absent"  // If-None-Match: *
)

// Conditional is a command that enforces a Condition.
type Conditional interface {
	Command
	// Require sets the condition under which the command changes its record.
	Require(Condition)
}

// Require implements Conditional.
func (c *PutRole) Require(condition Condition) { c.If = condition }

// Require implements Conditional.
func (c *DeleteRole) Require(condition Condition) { c.If = condition }

// Require implements Conditional.
func (c *PutServiceAccount) Require(condition Condition) { c.If = condition }

// Require implements Conditional.
func (c *DeleteServiceAccount) Require(condition Condition) { c.If = condition }

// Require implements Conditional.
func (c *PutIssuer) Require(condition Condition) { c.If = condition }

// Require implements Conditional.
func (c *DeleteIssuer) Require(condition Condition) { c.If = condition }

// Require implements Conditional.
func (c *PutTrust) Require(condition Condition) { c.If = condition }

// Require implements Conditional.
func (c *DeleteTrust) Require(condition Condition) { c.If = condition }

// Require implements Conditional.
func (c *PutRecord) Require(condition Condition) { c.If = condition }

// Require implements Conditional.
func (c *DeleteRecord) Require(condition Condition) { c.If = condition }

// Require implements Conditional.
func (c *PutUser) Require(condition Condition) { c.If = condition }

// tagged is a pointer to a record that has an ETag.
type tagged interface {
	comparable
	ETag() string
}

// holds reports whether the condition is true of the record, which is nil if there is none.
func holds[T tagged](c Condition, record T) bool {
	var none T
	switch {
	case c == "":
		return true
	case record == none:
		return c == IfAbsent
	}
	return c == IfPresent || string(c) == record.ETag()
}

// ETag is a digest of what PutUser replaces. It leaves out the password, which PutUser can keep. Empty roles and
// metadata count as none, because the API shows both alike.
func (u *User) ETag() string {
	metadata := u.Metadata
	if metadata == nil {
		metadata = json.RawMessage("{}")
	}
	return etag(append([]string{}, u.Roles...), u.FullName, u.Email, metadata, u.Disabled)
}

// ETag is a digest of what a rotation carries over: the lifetime of a renewable token, or the expiry of any other.
func (t *ServiceToken) ETag() string {
	if t.Renewal != nil {
		return etag("lifetime", t.Renewal.Lifetime)
	}
	return etag("expires", t.Expires)
}

// ETag is a digest of the role's descriptor.
func (r *Role) ETag() string { return etag(r.Descriptor) }

// ETag is a digest of the privilege's actions and metadata.
func (p *ApplicationPrivilege) ETag() string { return etag(p.Actions, p.Metadata) }

// ETag is a digest of the account's roles, description, and whether it is disabled.
func (a *ServiceAccount) ETag() string {
	return a.Added.etag(append([]string{}, a.Roles...), a.Disabled, a.Description)
}

// ETag is a digest of what an administrator has configured. Fetched keys are not part of it.
func (i *Issuer) ETag() string {
	var keys []string
	if i.Pasted {
		keys = keyDigests(i.Keys)
	}
	return i.Added.etag(i.URL, i.Preset, i.Audience, i.JWKSURL, i.CA, i.BearerTokenFile, i.AllowPrivate, i.Pasted, keys)
}

// ETag is a digest of what an administrator has configured.
func (t *Trust) ETag() string {
	return t.Added.etag(t.Issuer, t.Claims, t.Roles, t.SingleUse, t.Description)
}

// keyDigests identifies a set of keys, in whatever order it is.
func keyDigests(keys []IssuerKey) (digests []string) {
	for _, k := range keys {
		digests = append(digests, etag(k.Thumbprint, k.JWK))
	}
	slices.Sort(digests)
	return digests
}

// etag digests the values in the form that snapshots have; see sameRecord. Logs contain ETags,
// so that of an existing record must never change: append a new field only when it is set.
func etag(values ...any) string {
	text, _ := json.Marshal(values) // they came from JSON
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:16])
}
