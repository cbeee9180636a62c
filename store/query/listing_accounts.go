package query

import (
	"jeton/fsm"
)

// AccountFields are the fields that a query for service accounts may use; username is the
// principal. No account is made with an API key.
var AccountFields = Fields{
	"username":                Keyword,
	"roles":                   Keyword,
	"enabled":                 Boolean,
	"description":             Text,
	"created_at":              Time,
	"created_by.username":     Keyword,
	"created_by.realm":        Keyword,
	"created_by.realm_type":   Keyword,
	"created_by.api_key.id":   Keyword,
	"created_by.api_key.name": Keyword,
	"updated_at":              Time,
	"updated_by.username":     Keyword,
	"updated_by.realm":        Keyword,
	"updated_by.realm_type":   Keyword,
	"updated_by.api_key.id":   Keyword,
	"updated_by.api_key.name": Keyword,
}

// AccountRecord returns the AccountFields of an account. realmType returns the type of a named realm.
func AccountRecord(a *fsm.ServiceAccount, realmType func(string) string) Record {
	r := Record{"_id": a.Name, "username": a.Name, "roles": a.Roles, "enabled": !a.Disabled}
	if a.Description != nil {
		r["description"] = *a.Description
	}
	if by := a.CreatedBy; by != (fsm.Creator{}) { // the first release recorded no author
		r["created_at"] = a.CreatedAt
		r["created_by.username"], r["created_by.realm"], r["created_by.realm_type"] = by.Principal, by.Realm, realmType(by.Realm)
	}
	if by := a.UpdatedBy; by != nil && *by != (fsm.Creator{}) {
		r["updated_at"] = a.UpdatedAt
		r["updated_by.username"], r["updated_by.realm"], r["updated_by.realm_type"] = by.Principal, by.Realm, realmType(by.Realm)
	}
	return r
}
