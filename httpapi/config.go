package httpapi

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"maps"
	"strings"

	"jeton/httpapi/response"
	"jeton/security"
	"jeton/security/account"
)

// withConditions returns the parameters of a conditional route. The conditions are parameters and
// not headers, because a node of an earlier release would ignore a header and make the change.
func withConditions(others params) params {
	all := params{"if_match": entityTag, "if_none_match": oneOf("*")}
	maps.Copy(all, others)
	return all
}

func entityTag(name, value string) error {
	if _, err := hex.DecodeString(value); value == "" || err != nil && value != "*" {
		return illegalArgument("[%s] must be an [etag] of GET %s, or *", name, configPath)
	}
	return nil
}

// conditional passes the conditions of a request on to the change that its handler makes.
func conditional(next handler) handler {
	return func(s *server, ctx context.Context, r *request) (answer, error) {
		etag, match := r.params["if_match"]
		_, absent := r.params["if_none_match"]
		switch {
		case match && absent:
			return answer{}, illegalArgument("[if_match] and [if_none_match] exclude each other")
		case match:
			ctx = security.IfMatch(ctx, etag)
		case absent:
			ctx = security.IfAbsent(ctx)
		}
		return next(s, ctx, r)
	}
}

func (s *server) config(ctx context.Context, r *request) (answer, error) {
	name := r.params["name"]
	if name == "" {
		if err := r.takeTurn(); err != nil {
			return answer{}, err
		}
	}
	c, err := s.security.Configuration(ctx, r.who, name)
	body := response.Config{Records: []response.Record{}}
	if r.who.ServiceAccount {
		body.Account = r.who.Username
	}
	add := func(kind response.RecordKind, name, etag string, value any) {
		body.Records = append(body.Records, response.Record{Kind: kind, Name: name, ETag: etag, Body: rawJSON(value)})
	}
	for _, role := range c.Roles {
		add(response.RoleRecord, role.Name, role.ETag, role.Value)
	}
	for _, i := range c.Issuers {
		add(response.IssuerRecord, i.Name, i.ETag, i.Value)
	}
	for _, a := range c.Accounts {
		add(response.AccountRecord, a.Name, a.ETag, accountBody{orEmpty(a.Value.Roles), a.Value.Enabled, a.Value.Description})
	}
	for _, t := range c.Trusts {
		add(response.TrustRecord, t.Name, t.ETag, t.Value)
	}
	return ok(body), err
}

type accountBody struct {
	Roles       []string `json:"roles"`
	Enabled     bool     `json:"enabled"`
	Description *string  `json:"description,omitempty"`
}

func rawJSON(record any) json.RawMessage {
	body, _ := encode(record) // it was read from JSON
	return body
}

const maxCheckedChanges = 1000

// checkChanges says what would happen to each change. It decodes a body as the change's route does.
func (s *server) checkChanges(ctx context.Context, r *request) (answer, error) {
	rehearsal, err := s.security.Rehearse(ctx, r.who)
	if err != nil {
		return answer{}, err
	}
	var changes []response.Record
	if err := r.decodeBody("check_changes_request", map[string]any{"changes": &changes}); err != nil {
		return answer{}, err
	}
	if len(changes) > maxCheckedChanges {
		return answer{}, illegalArgument("one request may have at most [%d] changes: split it", maxCheckedChanges)
	}
	reason := func(err error) string {
		if err == nil {
			return ""
		}
		f, known := describe(r, err)
		s.logFailure(ctx, r, err, known)
		if e, ok := errors.AsType[*security.ValidationError](err); ok {
			return r.redact(strings.Join(e.Reasons, "; ")) // without Elasticsearch's numbering
		}
		return f.reason
	}
	body := response.CheckedChanges{Changes: []response.CheckedChange{}}
	for _, change := range changes {
		v, stored := rehearse(ctx, rehearsal, change)
		if err := ctx.Err(); err != nil {
			return answer{}, err
		}
		body.Changes = append(body.Changes, response.CheckedChange{
			Error: reason(v.Err), Denied: reason(v.Denied), Body: stored, Warnings: v.Warnings, MissingRoles: v.MissingRoles, Tokens: v.Tokens,
		})
	}
	return ok(body), nil
}

// rehearse also returns the record as it would be stored, if the cluster adds defaults to its kind.
func rehearse(ctx context.Context, rehearsal *security.Rehearsal, c response.Record) (_ security.Verdict, stored json.RawMessage) {
	put, deletes := &request{body: c.Body}, c.Body == nil
	parts := append(strings.SplitN(c.Name, "/", 3), "", "")
	principal, trustName := parts[0]+"/"+parts[1], parts[2]
	switch {
	case c.Kind == response.RoleRecord && !deletes:
		v := rehearsal.PutRole(c.Name)
		if v.Err == nil { // only now, because parsing can be expensive
			_, v.Err = account.ParseDescriptor(account.NewWork(ctx), c.Body)
		}
		return v, nil
	case c.Kind == response.IssuerRecord && !deletes:
		settings, err := put.decodeIssuer()
		if err != nil {
			return security.Verdict{Err: err}, nil
		}
		v, settings := rehearsal.PutIssuer(c.Name, settings)
		if v.Err == nil {
			stored = rawJSON(settings)
		}
		return v, stored
	case c.Kind == response.AccountRecord && deletes:
		return rehearsal.DeleteServiceAccount(c.Name), nil
	case c.Kind == response.AccountRecord:
		a, err := put.decodeAccount()
		if err != nil {
			return security.Verdict{Err: err}, nil
		}
		return rehearsal.PutServiceAccount(c.Name, a), nil
	case c.Kind == response.TrustRecord && deletes:
		return rehearsal.DeleteTrust(principal), nil
	case c.Kind == response.TrustRecord:
		t, err := put.decodeTrust()
		if err != nil {
			return security.Verdict{Err: err}, nil
		}
		return rehearsal.PutTrust(principal, trustName, t), nil
	}
	return security.Verdict{Err: illegalArgument("a change must put a role, an issuer, an account or a trust, or delete an account or a trust")}, nil
}
