package httpapi

import (
	"context"

	"jeton/auth"
)

const (
	peoplePath = "/_jeton/person"
	personPath = peoplePath + "/:username"
	findPerson = "look at GET " + peoplePath + "?name={username}; sending the same request again is safe"
)

func (s *server) people(ctx context.Context, r *request) (answer, error) {
	if r.flag("earlier_provider") {
		if r.params["name"] != "" {
			return answer{}, &auth.ArgumentError{Reason: "give either [name] or [earlier_provider]"}
		}
		people, err := s.store.SSO.DisabledAtEarlierProvider(ctx, r.who)
		return ok(object{{"people", people}}), err
	}
	people, err := s.store.SSO.People(ctx, r.who, r.params["name"])
	return ok(object{{"people", people}}), err
}

func (s *server) enablePerson(ctx context.Context, r *request) (answer, error) {
	existed, err := s.store.SSO.SetPersonEnabled(ctx, r.who, r.segment("username"), true)
	return foundOne(existed), err
}

func (s *server) disablePerson(ctx context.Context, r *request) (answer, error) {
	existed, err := s.store.SSO.SetPersonEnabled(ctx, r.who, r.segment("username"), false)
	return foundOne(existed), err
}

func (s *server) deletePerson(ctx context.Context, r *request) (answer, error) {
	existed, err := s.store.SSO.DeletePerson(ctx, r.who, r.segment("username"))
	return foundOne(existed), err
}

func (s *server) whoAmI(ctx context.Context, r *request) (answer, error) {
	me, err := s.store.SSO.Self(ctx, r.who)
	return ok(me), err
}
