package client

import (
	"context"
	"net/http"
)

// A ServiceQuestion describes a request for a service. Every field is optional.
type ServiceQuestion struct {
	Account string   `json:"account,omitempty"` // NAMESPACE/SERVICE; empty for a caller without a credential
	Roles   []string `json:"roles,omitzero"`    // to which its credential is narrowed; nil is all
	// People asks about a person with these roles, and excludes Account and Roles.
	People []string `json:"people,omitzero"`
	Method string   `json:"method,omitempty"`
	Path   string   `json:"path,omitempty"` // as the caller would send it
}

// A ServiceExplanation says which rule admits a request, or why none does.
type ServiceExplanation struct {
	// Outcome is allowed, public or refused. It is unknown if it depends on roles that you may not see.
	Outcome  string   `json:"outcome"`
	Rule     string   `json:"rule,omitempty"` // that admits the request
	Observed bool     `json:"observed"`       // even a refused request passes, without an identity
	Reasons  []string `json:"reasons"`        // sentences for people
}

func (e *ServiceExplanation) complete() bool { return e.Outcome != "" }

// ExplainService says what the service NAMESPACE/NAME would decide about a request. You must be allowed
// to read the service or the account.
func (c *Client) ExplainService(ctx context.Context, name string, q ServiceQuestion) (e ServiceExplanation, err error) {
	path, err := ServiceKind.path(name)
	if err == nil {
		err = c.call(ctx, http.MethodPost, path+"/_explain", q, &e, repeatable)
	}
	return e, err
}
