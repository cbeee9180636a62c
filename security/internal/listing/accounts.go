package listing

import (
	"jeton/fsm"
	"jeton/security/query"
)

// AccountFields are the fields that a query for service accounts may use; username is the
// principal. No account is made with an API key.
var AccountFields = query.Fields{
	"username":                query.Keyword,
	"roles":                   query.Keyword,
	"enabled":                 query.Boolean,
	"description":             query.Text,
	"created_at":              query.Time,
	"created_by.username":     query.Keyword,
	"created_by.realm":        query.Keyword,
	"created_by.realm_type":   query.Keyword,
	"created_by.api_key.id":   query.Keyword,
	"created_by.api_key.name": query.Keyword,
	"updated_at":              query.Time,
	"updated_by.username":     query.Keyword,
	"updated_by.realm":        query.Keyword,
	"updated_by.realm_type":   query.Keyword,
	"updated_by.api_key.id":   query.Keyword,
	"updated_by.api_key.name": query.Keyword,
}

// AccountRecord returns the AccountFields of an account. realmType returns the type of a named realm.
func AccountRecord(a *fsm.ServiceAccount, realmType func(string) string) query.Record {
	r := query.Record{"_id": a.Name, "username": a.Name, "roles": a.Roles, "enabled": !a.Disabled}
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
