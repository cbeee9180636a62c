// Package person describes somebody who signs in through the OpenID Connect provider.
package person

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

const (
	// MaxSize bounds the claims that the cluster stores for one person, in bytes of JSON.
	MaxSize = 32 << 10
	// maxName bounds a name, in bytes.
	maxName = 256
)

// Claims is what the provider said about a person at a sign-in.
type Claims struct {
	// Issuer and Subject identify the person. Everything else can change.
	Issuer  string `json:"iss"`
	Subject string `json:"sub"`
	// Realm is the provider's name in the node's settings.
	Realm string `json:"realm"`
	// Name is for display and for commands. Two people can have the same one.
	Name string `json:"name"`
	// NameUnverified is set if Name is an address that the provider has not verified, or if
	// NameFallback is set. No rule can match such a name.
	NameUnverified bool     `json:"name_unverified,omitempty"`
	Groups         []string `json:"groups,omitempty"`
	// GroupsKnown is false if the claim of groups was missing or truncated. Nothing then
	// follows from the absence of a group.
	GroupsKnown bool `json:"groups_known,omitempty"`
	// Other has the further claims that rules can match as metadata.oidc(CLAIM). Each is a
	// string, a number, a boolean or a list of those.
	Other map[string]json.RawMessage `json:"other,omitempty"`
	// Withheld names the claims that are unknown to rules, which is different from absent:
	// those that describe a token, missing groups, and values such as an unverified address.
	Withheld []string `json:"withheld,omitempty"`

	// The other fields need fsm.ClaimsLevel. See Basic.

	// ClientID is the client for which the provider chose Subject.
	ClientID string `json:"client_id,omitempty"`
	// NameFallback is set if the provider sent no email, so that Name is from a different claim.
	NameFallback bool `json:"name_fallback,omitempty"`
	// Nested is Other for the members of objects, by paths such as realm_access.roles.
	Nested map[string]json.RawMessage `json:"nested,omitempty"`
	// ExtraGroups and Extra have what userinfo says where the ID token has the same claim with
	// different values. They can exclude a person, but give no role. Extra has the keys of Other and Nested,
	// and null for values that cannot be stored.
	ExtraGroups []string                   `json:"extra_groups,omitempty"`
	Extra       map[string]json.RawMessage `json:"extra,omitempty"`
}

// Basic returns the claims without those that only refine them. What they leave out is
// unknown to rules, so they never give more roles.
func (c *Claims) Basic() Claims {
	basic := Claims{
		Issuer: c.Issuer, Subject: c.Subject, Realm: c.Realm, Name: c.Name, NameUnverified: c.NameUnverified,
		Groups: c.Groups, GroupsKnown: c.GroupsKnown && len(c.ExtraGroups) == 0, Other: c.Other, Withheld: c.Withheld,
	}
	if len(c.Extra) > 0 {
		basic.Withheld = slices.Concat(c.Withheld, slices.Sorted(maps.Keys(c.Extra)))
	}
	return basic
}

// IsBasic reports whether Basic would leave nothing out.
func (c *Claims) IsBasic() bool {
	return c.ClientID == "" && !c.NameFallback && len(c.Nested)+len(c.ExtraGroups)+len(c.Extra) == 0
}

// Names returns the names of the claims that arrived, apart from ProtocolClaims. Missing groups are also
// withheld, so it leaves out the groups claim unless there are groups.
func (c *Claims) Names(groupClaim string) []string {
	names := slices.DeleteFunc(slices.Clone(c.Withheld), func(name string) bool {
		return slices.Contains(ProtocolClaims, name) || (name == groupClaim || name == "groups") && len(c.Groups) == 0
	})
	names = slices.AppendSeq(slices.AppendSeq(names, maps.Keys(c.Other)), maps.Keys(c.Nested))
	slices.Sort(names)
	return slices.Compact(names)
}

// List joins names for a message, which a directory with hundreds of them must not swamp.
func List(names []string) string {
	const most = 40
	if len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return strings.Join(names, ", ")
}

// Provider is what a node's settings say about the provider. It is zero at a node without one.
type Provider struct {
	Name, Issuer, ClientID string
	GroupClaim             string
	TrustEmail             bool
}

// Check returns an error for claims that the cluster cannot store.
func (c *Claims) Check() error {
	encoded, err := json.Marshal(c)
	switch {
	case err != nil:
		return fmt.Errorf("the provider's claims cannot be stored: %w", err)
	case c.Issuer == "" || c.Subject == "" || c.Name == "":
		return errors.New("the provider sent no issuer, subject or name: check the setting claims.principal")
	case len(c.Name) > maxName:
		return fmt.Errorf("the name has %d bytes, and the limit is %d: choose a different claim in the setting claims.principal", len(c.Name), maxName)
	case len(encoded) > MaxSize:
		return fmt.Errorf("the provider's claims have %d bytes, and the limit is %d: let the provider send only the groups that Jeton needs", len(encoded), MaxSize)
	}
	return nil
}

// HasName reports whether the name is among the names, in any case.
func HasName(names []string, name string) bool {
	return slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, name) })
}
