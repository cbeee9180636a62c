package stored

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"jeton/fsm"
	"jeton/model/account"
)

// CheckAccountName returns what is wrong with the name of a user-managed account. The first
// release allowed 256 characters and a leading hyphen, so a name that is in use is always
// valid: otherwise its tokens could not be revoked.
func CheckAccountName(state *fsm.State, namespace, service string) (faults []string) {
	faults = account.CheckServiceName(namespace, service)
	if faults == nil || strings.EqualFold(namespace, account.ReservedNamespace) || strings.Contains(service, "/") {
		return faults
	}
	principal := namespace + "/" + service
	if _, there := state.ServiceAccount(principal); there {
		return nil
	}
	for range state.ServiceTokens(principal) { // left by a forced deletion
		return nil
	}
	return faults
}

// RoleLimit returns a list of roles as a record stores it. An empty list does not become nil.
func RoleLimit(roles []string) []string {
	roles = slices.Clone(roles)
	slices.Sort(roles)
	return slices.Compact(roles)
}

// CheckRoleLimit returns what is wrong with the roles to which a credential of an account is
// narrowed. They need not exist, and the account need not have them yet.
func CheckRoleLimit(principal string, roles []string) (faults []string) {
	switch {
	case roles == nil:
		return nil
	case account.BuiltInNamed(principal) != nil:
		return []string{"the built-in account [" + principal + "] has fixed privileges and no roles to choose from: leave out [roles]"}
	case len(roles) > account.MaxRoles:
		return []string{fmt.Sprintf("a credential may not name more than %d roles, but [%d] were given", account.MaxRoles, len(roles))}
	}
	return WrongRoleNames(roles)
}

// WrongRoleNames returns the error of the first invalid role name, if any.
func WrongRoleNames(names []string) []string {
	for _, name := range names {
		if err := account.CheckName("role", name); err != nil {
			return []string{err.Error()}
		}
	}
	return nil
}

// CompactMetadata returns an object without whitespace, nil for none, or the reason for a
// refusal.
func CompactMetadata(text json.RawMessage) (metadata json.RawMessage, reason string) {
	if len(text) == 0 {
		return nil, ""
	}
	var fields map[string]json.RawMessage
	var b bytes.Buffer
	if !utf8.Valid(text) || json.Unmarshal(text, &fields) != nil || fields == nil || json.Compact(&b, text) != nil {
		return nil, "metadata must be an object"
	}
	for key := range fields {
		if strings.HasPrefix(key, "_") {
			return nil, "metadata keys may not start with [_]"
		}
	}
	return b.Bytes(), ""
}

// ShownMetadata returns an empty object if a record has no metadata.
func ShownMetadata(metadata json.RawMessage) json.RawMessage {
	if metadata == nil {
		return json.RawMessage("{}")
	}
	return metadata
}
