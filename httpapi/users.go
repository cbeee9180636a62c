package httpapi

import (
	"context"
	"net/http"

	"jeton/store/users"
)

// users returns the users that exist. It responds with a 404 if the request names users and none
// of them exists.
func (s *server) users(ctx context.Context, r *request) (answer, error) {
	names := r.namesOrWhole("username")
	list, err := s.store.Users.Users(ctx, r.who, names)
	body := make(object, 0, len(list))
	for _, u := range list {
		body = append(body, member{u.Username, u})
		if u.Username == r.segment("username") {
			r.etag = u.ETag()
		}
	}
	return foundSome(body, names), err
}

// namesOrWhole returns the names in a list of users or roles, and the whole list as one more
// name, because a name may contain commas. Percent-encoding cannot tell the two apart:
// Elasticsearch's clients also encode the commas between names.
func (r *request) namesOrWhole(segment string) []string {
	names, whole := r.names(segment), r.segment(segment)
	if len(names) > 0 && names[0] != whole {
		names = append(names, whole)
	}
	return names
}

// foundSome is the response to a request for everything, or for what it names.
func foundSome(body object, names []string) answer {
	a := ok(body)
	if len(names) > 0 && len(body) == 0 {
		a.status = http.StatusNotFound
	}
	return a
}

// foundOne is the response to a delete.
func foundOne(existed bool) answer {
	a := ok(found{existed})
	if !existed {
		a.status = http.StatusNotFound
	}
	return a
}

func (s *server) putUser(ctx context.Context, r *request) (answer, error) {
	u, err := r.decodeUser()
	if err != nil {
		return answer{}, err
	}
	isNew, err := s.store.Users.PutUser(ctx, r.who, u)
	return ok(created{isNew}), err
}

func (r *request) decodeUser() (users.UserChange, error) {
	u := users.UserChange{Username: r.segment("username"), Enabled: true, KeepEnabled: true}
	name := u.Username
	p := newParser(userParser, r.body)
	fields := map[string]any{
		"username":      &notNull{&name},
		"password":      &notNull{&secretField{&u.Password.Clear}},
		"password_hash": &notNull{&secretField{&u.Password.Hash}},
		"roles":         &texts{into: &u.Roles, commas: true},
		"full_name":     &u.FullName,
		"email":         &u.Email,
		"metadata":      p.anyObject(&u.Metadata),
		"enabled":       &notNull{&u.Enabled},
	}
	err := p.document(func(key string) any {
		u.KeepEnabled = u.KeepEnabled && key != "enabled"
		return fields[key]
	})
	if err == nil && name != u.Username {
		err = illegalArgument("[username] in source does not match the username provided [%s]", u.Username)
	}
	return u, err
}

func (s *server) deleteUser(ctx context.Context, r *request) (answer, error) {
	existed, err := s.store.Users.DeleteUser(ctx, r.who, r.segment("username"))
	return foundOne(existed), err
}

// ownName returns the user that the path names, or "" for the caller if the route has no name.
// An empty name in the path is an error.
func (r *request) ownName() (string, error) {
	name, named := r.segments["username"]
	if named && name == "" {
		return "", validationFailed("username is missing")
	}
	return name, nil
}

func (s *server) changePassword(ctx context.Context, r *request) (answer, error) {
	name, err := r.ownName()
	if err != nil {
		return answer{}, err
	}
	var p users.NewPassword
	err = r.decodeBody(passwordParser, map[string]any{
		"password":      &notNull{&secretField{&p.Clear}},
		"password_hash": &notNull{&secretField{&p.Hash}},
	})
	if err != nil {
		return answer{}, err
	}
	return ok(empty{}), s.store.Users.ChangePassword(ctx, r.who, name, p)
}

func (s *server) enableUser(ctx context.Context, r *request) (answer, error) {
	return ok(empty{}), s.store.Users.SetUserEnabled(ctx, r.who, r.segment("username"), true)
}

func (s *server) disableUser(ctx context.Context, r *request) (answer, error) {
	return ok(empty{}), s.store.Users.SetUserEnabled(ctx, r.who, r.segment("username"), false)
}
