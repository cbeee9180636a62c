package httpapi

import (
	"context"
	"encoding/json"
	"net/http"

	"jeton/model/account"
)

// hasPrivilegesBody's maps are written in the order of their keys.
type hasPrivilegesBody struct {
	Username string `json:"username"`
	account.PrivilegesAnswer
}

// manyAnswers to a question about privileges take a few milliseconds of a core. Some bytes can
// ask for many: a hundred privileges on each of a hundred indices.
const manyAnswers = 1000

func (s *server) hasPrivileges(ctx context.Context, r *request) (answer, error) {
	name, err := r.ownName()
	if err != nil {
		return answer{}, err
	}
	asked, err := account.ParsePrivilegesRequest(r.body)
	if err != nil {
		return answer{}, err
	}
	if asked.Answers() > manyAnswers {
		if err := r.takeTurn(ctx); err != nil {
			return answer{}, err
		}
	}
	a, err := s.store.Users.HasPrivileges(ctx, r.who, name, asked)
	if name == "" {
		name = r.who.Username
	}
	return ok(hasPrivilegesBody{name, a}), err
}

func (s *server) userPrivileges(ctx context.Context, r *request) (answer, error) {
	p, err := s.store.Users.UserPrivileges(ctx, r.who)
	return ok(p), err
}

func (s *server) builtinPrivileges(ctx context.Context, r *request) (answer, error) {
	p, err := s.store.Users.BuiltinPrivileges(ctx, r.who)
	return ok(p), err
}

// byApplication are application privileges, grouped by application in the order in which the
// applications first appear.
type byApplication struct {
	applications object // each value is an object
	positions    map[string]int
}

// forPrivileges returns a byApplication that has room for n privileges.
func forPrivileges(n int) *byApplication {
	return &byApplication{make(object, 0, n), make(map[string]int, n)}
}

func (b *byApplication) add(application, name string, value any) {
	i, known := b.positions[application]
	if !known {
		i = len(b.applications)
		b.positions[application], b.applications = i, append(b.applications, member{key: application})
	}
	entries, _ := b.applications[i].value.(object)
	b.applications[i].value = append(entries, member{name, value})
}

// privileges returns the privileges that exist. It responds with a 404 if the request names
// privileges and none of them exists; the name of an application alone does not count.
func (s *server) privileges(ctx context.Context, r *request) (answer, error) {
	names := r.names("name")
	list, err := s.store.Users.Privileges(ctx, r.who, r.segment("application"), names)
	found := forPrivileges(len(list))
	for _, p := range list {
		found.add(p.Application, p.Name, privilegeOf(p))
	}
	return foundSome(found.applications, names), err
}

func privilegeOf(p account.ApplicationPrivilege) account.ApplicationPrivilege {
	p.Actions = orEmpty(p.Actions)
	if p.Metadata == nil {
		p.Metadata = map[string]any{}
	}
	return p
}

func (s *server) putPrivileges(ctx context.Context, r *request) (answer, error) {
	list, err := decodePrivileges(r.body)
	if err != nil {
		return answer{}, err
	}
	isNew, err := s.store.Users.PutPrivileges(ctx, r.who, list)
	if err != nil {
		return answer{}, err
	}
	done := forPrivileges(len(list))
	for i, p := range list {
		done.add(p.Application, p.Name, created{isNew[i]})
	}
	return ok(done.applications), nil
}

func (s *server) deletePrivileges(ctx context.Context, r *request) (answer, error) {
	application, names := r.segment("application"), r.names("name")
	if names == nil {
		return answer{}, validationFailed("privileges are missing")
	}
	existed, err := s.store.Users.DeletePrivileges(ctx, r.who, application, names)
	if err != nil {
		return answer{}, err
	}
	status := http.StatusNotFound
	entries := object{}
	for i, name := range names {
		entries = append(entries, member{name, found{existed[i]}})
		if existed[i] {
			status = http.StatusOK
		}
	}
	return answer{status: status, json: object{{application, entries}}}, nil
}

// privilegesParser reads privileges by application and name. If a privilege repeats these, they
// must match.
type privilegesParser struct {
	*parser
	list []account.ApplicationPrivilege
}

func decodePrivileges(body []byte) ([]account.ApplicationPrivilege, error) {
	p := &privilegesParser{parser: newParser("application-privilege", body)}
	err := p.document(func(application string) any { return p.application(application) })
	return p.list, err
}

func (p *privilegesParser) application(application string) reader {
	return func() error {
		return p.object(func(name string) any { return p.privilege(application, name) })
	}
}

func (p *privilegesParser) privilege(application, name string) reader {
	return func() error {
		v := account.ApplicationPrivilege{Application: application, Name: name}
		var metadata json.RawMessage
		fields := map[string]any{
			"application": &notNull{&v.Application},
			"name":        &notNull{&v.Name},
			"actions":     &texts{into: &v.Actions},
			"metadata":    p.anyObject(&metadata),
		}
		if err := p.object(func(key string) any { return fields[key] }); err != nil {
			return err
		}
		if v.Application != application {
			return illegalArgument("privilege application [%s] in source does not match the provided application [%s]", v.Application, application)
		}
		if v.Name != name {
			return illegalArgument("privilege name [%s] in source does not match the provided name [%s]", v.Name, name)
		}
		var err error
		if metadata != nil {
			v.Metadata, err = objectOf(metadata)
		}
		p.list = append(p.list, v)
		return err
	}
}
