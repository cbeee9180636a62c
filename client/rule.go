package client

import (
	"encoding/json"
	"maps"
	"time"
)

// A Rule of a [Service] admits a request if every list that is not nil has a value that matches. It
// must name accounts or roles, or else people. Jeton refuses an empty list.
type Rule struct {
	Accounts []string // NAMESPACE/SERVICE; * matches any text
	Roles    []string
	People   []string // roles that a role mapping gives; such a rule admits no account
	Methods  []string // GET includes HEAD
	Paths    []string // each covers what is below it; * stands for one segment

	// Expires is the time from which the rule admits nothing. It is zero for a permanent rule. Jeton refuses to
	// remove the expiry of an existing rule.
	Expires time.Time

	// Other has the conditions of a newer release. Putting the rule back without them would widen it.
	Other Fields
}

func (r *Rule) lists() map[string]*[]string {
	return map[string]*[]string{"accounts": &r.Accounts, "roles": &r.Roles, "people": &r.People, "methods": &r.Methods, "paths": &r.Paths}
}

// MarshalJSON writes the form that Jeton takes.
func (r Rule) MarshalJSON() ([]byte, error) {
	fields := Fields{}
	maps.Copy(fields, r.Other)
	for key, list := range r.lists() {
		if delete(fields, key); *list != nil {
			fields[key], _ = json.Marshal(*list) // strings cannot fail
		}
	}
	if !r.Expires.IsZero() {
		fields["expires"], _ = json.Marshal(r.Expires.UTC().Format(time.RFC3339Nano))
	}
	return fields.MarshalJSON()
}

// UnmarshalJSON reads the form that Jeton sends.
func (r *Rule) UnmarshalJSON(data []byte) error {
	*r = Rule{}
	err := json.Unmarshal(data, &r.Other)
	for key, list := range r.lists() {
		if value, set := r.Other[key]; set && err == nil {
			err = json.Unmarshal(value, list)
		}
		delete(r.Other, key)
	}
	if value, set := r.Other["expires"]; set && err == nil {
		err = json.Unmarshal(value, &r.Expires)
	}
	if delete(r.Other, "expires"); len(r.Other) == 0 {
		r.Other = nil
	}
	return err
}
