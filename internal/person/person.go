// Package person describes somebody who signs in through the OpenID Connect provider.
package person

import (
	"encoding/json"
	"errors"
	"fmt"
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
	// NameUnverified is set if Name is an address that the provider has not verified.
	// No rule can match such a name.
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
