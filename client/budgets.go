package client

import (
	"context"
	"net/http"
)

// Budgets says how much of its budget each namespace uses. All sizes are in bytes.
type Budgets struct {
	Budget     int64 `json:"budget_in_bytes"`
	LoginLimit int64 `json:"login_limit_in_bytes"` // for the access tokens and used JWTs of a namespace
	// Enforced is false in an upgraded cluster until the setting namespace.budget is set.
	Enforced   bool          `json:"enforced"`
	Namespaces []BudgetUsage `json:"namespaces"` // the largest first
}

// A BudgetUsage is what a namespace has stored, or all namespaces of a pattern that share a budget.
type BudgetUsage struct {
	Name     string           `json:"name"`
	Stored   int64            `json:"stored_in_bytes"`
	Kinds    map[string]int64 `json:"kinds_in_bytes"`
	Largest  string           `json:"largest_kind,omitempty"`
	Logins   int64            `json:"logins_in_bytes"`
	Warnings []string         `json:"warnings,omitempty"` // from 80 % of a limit

	// LargestLoginAccount has the most of the Logins, namely LargestLoginBytes. It is empty if there are no logins,
	// or if the caller may not see that account.
	LargestLoginAccount string `json:"largest_login_account,omitempty"`
	LargestLoginBytes   int64  `json:"largest_login_account_in_bytes,omitempty"`
}

func (b *Budgets) complete() bool { return b.Budget > 0 && b.LoginLimit > 0 }

// Budgets reports on the namespaces in which the caller may see something.
func (c *Client) Budgets(ctx context.Context) (budgets Budgets, err error) {
	err = c.call(ctx, http.MethodGet, "/_jeton/budget", nil, &budgets)
	return budgets, err
}
