package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"strconv"
	"strings"

	"jeton/auth"
	"jeton/httpapi/response"
	"jeton/internal/codes"
	"jeton/model/resource"
	"jeton/store/records"
)

func (s *server) config(ctx context.Context, r *request) (answer, error) {
	name := r.params["name"]
	if name == "" {
		if err := r.takeTurn(ctx); err != nil {
			return answer{}, err
		}
	}
	roles, records, err := s.store.Records.ConfiguredSeq(ctx, r.who, name)
	all := func(yield func(response.Record) bool) {
		for _, role := range roles {
			if !yield(response.Record{Kind: response.RoleRecord, Name: role.Name, ETag: role.ETag, Body: rawJSON(role.Value)}) {
				return
			}
		}
		for _, kind := range resource.Kinds {
			if records[kind] == nil {
				continue
			}
			for record := range records[kind] {
				if !yield(response.Record{Kind: response.RecordKind(kind.Name), Name: record.Name, ETag: record.ETag, Body: rawJSON(record.Settings)}) {
					return
				}
			}
		}
	}
	// This is a response.Config, which may be too large for the memory.
	var body object
	if r.who.ServiceAccount {
		body = object{{"account", r.who.Username}}
	}
	return long(append(body, member{"records", arrayOf(all, func(r response.Record) response.Record { return r })})), err
}

func rawJSON(record any) json.RawMessage {
	body, _ := encode(record) // it was read from JSON
	return body
}

func (s *server) confirmRevocations(ctx context.Context, r *request) (answer, error) {
	var of auth.Revocations
	if err := r.decodeBody("confirm_revocations_request", map[string]any{"accounts": &of.Accounts, "services": &of.Services, "all": &of.All}); err != nil {
		return answer{}, err
	}
	return ok(acknowledged{true}), s.auth.ConfirmRevocations(ctx, r.who, of)
}

const (
	maxCheckedChanges = 1000
	maxChangeCodes    = 100 // keeps the header below 3 KB
)

// checkChanges says what would happen to each change. It decodes a body as the change's route does.
func (s *server) checkChanges(ctx context.Context, r *request) (answer, error) {
	rehearsal, err := s.store.Records.Rehearse(ctx, r.who)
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
		if e, ok := errors.AsType[*auth.ValidationError](err); ok {
			return r.redact(strings.Join(e.Reasons, "; ")) // without Elasticsearch's numbering
		}
		return f.reason
	}
	body := response.CheckedChanges{Changes: []response.CheckedChange{}}
	r.changeCodes = url.Values{}
	for i, change := range changes {
		v := rehearse(ctx, rehearsal, change)
		if err := ctx.Err(); err != nil {
			return answer{}, err
		}
		checked := response.CheckedChange{
			Error: reason(v.Err), Denied: reason(v.Denied), Warnings: v.Warnings,
			MissingRoles: v.MissingRoles, MissingAccounts: v.MissingAccounts, Tokens: v.Tokens, CutsOffRecentCaller: v.CutsOffRecentCaller,
		}
		if v.Err != nil && len(r.changeCodes) < maxChangeCodes {
			f, _ := describe(r, v.Err) // reason has logged an unknown error
			r.changeCodes.Set(strconv.Itoa(i), string(cmp.Or(f.code, codes.Other)))
		}
		if v.Completed != nil {
			checked.Body = rawJSON(v.Completed)
		}
		body.Changes = append(body.Changes, checked)
	}
	return ok(body), nil
}

func rehearse(ctx context.Context, rehearsal *records.Rehearsal, c response.Record) records.Verdict {
	switch kind, deletes := resource.Find(string(c.Kind)), c.Body == nil; {
	case c.Kind == response.RoleRecord && !deletes:
		return rehearsal.PutRole(ctx, c.Name, c.Body)
	case kind != nil && !deletes:
		body, err := decodeRecord(kind, c.Body)
		if err != nil {
			return records.Verdict{Err: err}
		}
		settings, err := kind.Decode(body)
		if err != nil {
			return records.Verdict{Err: err}
		}
		return rehearsal.Put(ctx, kind, kind.Split(c.Name), settings)
	case kind != nil && kind.Prunable():
		return rehearsal.Delete(ctx, kind, kind.Split(c.Name))
	}
	return records.Verdict{Err: codes.UnknownKind.Wrap(illegalArgument("a change must put a role, an issuer, an account or a trust, or delete an account or a trust"))}
}
