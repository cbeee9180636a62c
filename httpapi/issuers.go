package httpapi

import (
	"context"
	"errors"
	"time"

	"jeton/auth"
	"jeton/store/trusts"
)

const (
	issuersPath = "/_jeton/issuer"
	issuerPath  = issuersPath + "/:name"
	trustsPath  = credentialPath + "/trust"
	trustPath   = trustsPath + "/:name"
)

var trustsParams = params{"unused_for": timeValue, "issuer": anything}

func (s *server) refreshIssuer(ctx context.Context, r *request) (answer, error) {
	err := s.store.Trusts.RefreshIssuer(ctx, r.who, r.segment("name"))
	if failed, is := errors.AsType[*auth.FetchError](err); is { // programs have always got a 200 for this
		return ok(object{{"acknowledged", false}, {"reason", failed.Reason}}), nil
	}
	return ok(acknowledged{true}), err
}

func (s *server) issuers(ctx context.Context, r *request) (answer, error) {
	unusedFor, err := r.unusedFor()
	if err != nil {
		return answer{}, err
	}
	list, err := s.store.Trusts.Issuers(ctx, r.who, trusts.IssuerFilter{UnusedFor: unusedFor})
	return ok(object{{"count", len(list)}, {"issuers", list}}), err
}

func (s *server) issuer(ctx context.Context, r *request) (answer, error) {
	name := r.segment("name")
	list, err := s.store.Trusts.Issuers(ctx, r.who, trusts.IssuerFilter{Name: name})
	if err == nil && (len(list) == 0 || name == "") {
		err = &auth.NotFoundError{Kind: "issuer", Name: name}
	}
	if err != nil {
		return answer{}, err
	}
	return ok(list[0]), nil
}

// trusts lists the trusts of the account in the path, or of all accounts.
func (s *server) trusts(ctx context.Context, r *request) (answer, error) {
	unusedFor, err := r.unusedFor()
	if err != nil {
		return answer{}, err
	}
	f := trusts.TrustFilter{Issuer: r.params["issuer"], UnusedFor: unusedFor}
	if namespace, named := r.segments["namespace"]; named {
		f.Account = namespace + "/" + r.segment("service")
	}
	list, err := s.store.Trusts.Trusts(ctx, r.who, f)
	return long(object{{"count", len(list)}, {"trusts", list}}), err
}

func (s *server) trust(ctx context.Context, r *request) (answer, error) {
	f := trusts.TrustFilter{Account: r.segment("namespace") + "/" + r.segment("service"), Name: r.segment("name")}
	list, err := s.store.Trusts.Trusts(ctx, r.who, f)
	if err == nil && (len(list) == 0 || f.Name == "") {
		err = &auth.NotFoundError{Kind: "trust", Name: f.Account + "/" + f.Name}
	}
	if err != nil {
		return answer{}, err
	}
	return ok(list[0]), nil
}

// unusedFor returns the parameter unused_for, or 0.
func (r *request) unusedFor() (time.Duration, error) {
	text, given := r.params["unused_for"]
	if !given {
		return 0, nil
	}
	return parseTime("unused_for", text)
}
