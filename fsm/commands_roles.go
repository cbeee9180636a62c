package fsm

import (
	"bytes"
	"encoding/json"
)

// PutRole adds or replaces a role.
type PutRole struct {
	Role Role      `json:"role"`
	If   Condition `json:"if,omitempty"`
}

func (c *PutRole) apply(next *State) Code {
	known, there := next.Role(c.Role.Name)
	if !holds(c.If, known) {
		return PreconditionFailed
	}
	if there && sameRecord(known, &c.Role) {
		return Unchanged
	}
	next.roles = put(next.roles, &c.Role)
	return created(there)
}

// sameRecord compares records in the form that snapshots have: a node that restored a
// snapshot must decide like one that replayed the log, where the JSON may have different
// whitespace.
func sameRecord[T any](a, b *T) bool {
	aText, aErr := json.Marshal(a)
	bText, bErr := json.Marshal(b)
	return aErr == nil && bErr == nil && bytes.Equal(aText, bText)
}

// created returns Replaced if the record existed, else OK.
func created(there bool) Code {
	if there {
		return Replaced
	}
	return OK
}

// DeleteRole removes a role.
type DeleteRole struct {
	Name string    `json:"name"`
	If   Condition `json:"if,omitempty"`
}

func (c *DeleteRole) apply(next *State) Code {
	known, there := next.Role(c.Name)
	if !holds(c.If, known) {
		return PreconditionFailed
	}
	if !there {
		return NotFound
	}
	next.roles = remove(next.roles, c.Name)
	return OK
}

// PutApplicationPrivilege adds or replaces a privilege of an application.
type PutApplicationPrivilege struct {
	Privilege ApplicationPrivilege `json:"privilege"`
}

func (c *PutApplicationPrivilege) apply(next *State) Code {
	_, there := next.ApplicationPrivilege(c.Privilege.Application, c.Privilege.Name)
	next.privileges = put(next.privileges, &c.Privilege)
	return created(there)
}

// DeleteApplicationPrivilege removes a privilege of an application.
type DeleteApplicationPrivilege struct {
	Application string `json:"application"`
	Name        string `json:"name"`
}

func (c *DeleteApplicationPrivilege) apply(next *State) Code {
	if _, there := next.ApplicationPrivilege(c.Application, c.Name); !there {
		return NotFound
	}
	next.privileges = remove(next.privileges, privilegeKey(c.Application, c.Name))
	return OK
}

// PutServiceAccount adds or replaces a user-managed service account. A new account must
// not inherit the tokens of a deleted account with the same name.
type PutServiceAccount struct {
	// Account has the caller and the time of this change in CreatedBy and CreatedAt, even
	// if the account exists.
	Account ServiceAccount `json:"account"`
	If      Condition      `json:"if,omitempty"`
}

func (c *PutServiceAccount) apply(next *State) Code {
	known, there := next.ServiceAccount(c.Account.Name)
	if !holds(c.If, known) {
		return PreconditionFailed
	}
	if !there && next.hasTokens(c.Account.Name) {
		return HasTokens
	}
	if c.Account.CreatedAt == 0 {
		return c.applyWithoutAuthor(next)
	}
	account := c.Account
	if there {
		account.UpdatedBy, account.UpdatedAt = &c.Account.CreatedBy, c.Account.CreatedAt
		account.CreatedBy, account.CreatedAt = known.CreatedBy, known.CreatedAt
	}
	next.serviceAccounts = putCharged(next, nil, next.serviceAccounts, &account)
	return created(there)
}

// DeleteServiceAccount removes a user-managed service account. An account with tokens or
// trusts is removed only with Force. Its trusts are removed with it; its tokens stay and are no
// longer accepted.
type DeleteServiceAccount struct {
	Name  string    `json:"name"`
	Force bool      `json:"force,omitempty"`
	If    Condition `json:"if,omitempty"`
}

func (c *DeleteServiceAccount) apply(next *State) Code {
	known, there := next.ServiceAccount(c.Name)
	switch {
	case !holds(c.If, known):
		return PreconditionFailed
	case !there:
		return NotFound
	case !c.Force && next.hasTokens(c.Name):
		return HasTokens
	case !c.Force && nonEmpty(next.Trusts(c.Name)):
		return HasTrusts
	}
	if nonEmpty(next.Trusts(c.Name)) {
		next.setTrusts(removeRange(next.trusts, c.Name+"/"))
		next.refundAll(UsageOfTrusts, c.Name)
	}
	next.serviceAccounts = removeCharged(next, next.serviceAccounts, known)
	return OK
}

func (s *State) hasTokens(account string) bool { return nonEmpty(s.ServiceTokens(account)) }
