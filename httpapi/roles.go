package httpapi

import (
	"context"
	"encoding/json"
	"errors"

	"jeton/model/account"
	"jeton/store/users"
)

// roles returns the roles that exist; see users. A descriptor marshals itself.
func (s *server) roles(ctx context.Context, r *request) (answer, error) {
	names := r.namesOrWhole("name")
	list, err := s.store.Users.Roles(ctx, r.who, names)
	body := make(object, 0, len(list))
	for _, role := range list {
		body = append(body, member{role.Name, role.Descriptor})
	}
	return foundSome(body, names), err
}

type createdRole struct {
	Role created `json:"role"`
}

func (s *server) putRole(ctx context.Context, r *request) (answer, error) {
	d, err := account.ParseDescriptor(account.NewWork(ctx), r.body)
	if err != nil {
		return answer{}, err
	}
	isNew, err := s.store.Users.PutRole(ctx, r.who, r.segment("name"), d)
	return ok(createdRole{created{isNew}}), err
}

func (s *server) deleteRole(ctx context.Context, r *request) (answer, error) {
	existed, err := s.store.Users.DeleteRole(ctx, r.who, r.segment("name"))
	return foundOne(existed), err
}

func (s *server) putRoles(ctx context.Context, r *request) (answer, error) {
	roles, wrong, err := r.decodeRoles(account.NewWork(ctx))
	if err != nil {
		return answer{}, err
	}
	result, err := s.store.Users.PutRoles(ctx, r.who, roles)
	result.Failed = append(result.Failed, wrong...)
	return s.bulkAnswer(ctx, r, result), err
}

// decodeRoles reads role descriptors by name. One that cannot be parsed makes the whole request
// fail. One that can be parsed but is invalid is returned in wrong, and fails alone.
func (r *request) decodeRoles(work *account.Work) (roles []users.Role, wrong []users.BulkFailure, err error) {
	var sent []namedDescriptor
	p := newParser("bulk_update_roles_request_payload", r.body)
	byName := func(name string) any {
		d := &json.RawMessage{}
		sent = append(sent, namedDescriptor{name, d})
		return d
	}
	fields := map[string]any{"roles": reader(func() error { return p.object(byName) })}
	if err := p.document(func(key string) any { return fields[key] }); err != nil {
		return nil, nil, err
	}
	for _, named := range sent {
		d, err := account.ParseDescriptor(work, *named.json)
		e, refused := errors.AsType[*account.DescriptorError](err)
		switch {
		case refused && e.Validation:
			wrong = append(wrong, users.BulkFailure{Name: named.name, Err: err})
		case refused:
			return nil, nil, unparsable("role [" + named.name + "]: " + err.Error())
		case err != nil:
			return nil, nil, err
		default:
			roles = append(roles, users.Role{Name: named.name, Descriptor: d})
		}
	}
	return roles, wrong, nil
}

type namedDescriptor struct {
	name string
	json *json.RawMessage
}

func (s *server) deleteRoles(ctx context.Context, r *request) (answer, error) {
	var names []string
	err := r.decodeBody("bulk_delete_roles_request", map[string]any{"names": &texts{into: &names}})
	if err != nil {
		return answer{}, err
	}
	if names == nil {
		return answer{}, illegalArgument("Required [names]")
	}
	result, err := s.store.Users.DeleteRoles(ctx, r.who, names)
	return s.bulkAnswer(ctx, r, result), err
}

type bulkErrors struct {
	Count   int               `json:"count"`
	Details map[string]object `json:"details"` // by the name of the role
}

// bulkAnswer reports the outcome of each role. It leaves out keys that have no roles.
func (s *server) bulkAnswer(ctx context.Context, r *request, b users.BulkResult) answer {
	for i, name := range b.NotFound {
		b.NotFound[i] = r.redact(name)
	}
	body := object{}
	for _, list := range []struct {
		key   string
		names []string
	}{
		{"created", b.Created}, {"updated", b.Updated}, {"noop", b.Noop}, {"deleted", b.Deleted}, {"not_found", b.NotFound},
	} {
		if len(list.names) > 0 {
			body = append(body, member{list.key, list.names})
		}
	}
	if len(b.Failed) > 0 {
		body = append(body, member{"errors", s.bulkErrors(ctx, r, b.Failed)})
	}
	return ok(body)
}

func (s *server) bulkErrors(ctx context.Context, r *request, failed []users.BulkFailure) bulkErrors {
	e := bulkErrors{Details: map[string]object{}}
	names := map[string]bool{} // different names may be redacted to the same key
	for _, failure := range failed {
		names[failure.Name] = true
		f, known := describe(r, failure.Err)
		s.logFailure(ctx, r, failure.Err, known)
		e.Details[r.redact(failure.Name)] = f.describe()
	}
	e.Count = len(names)
	return e
}
