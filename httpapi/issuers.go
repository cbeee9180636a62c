package httpapi

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"jeton/security"
	"jeton/security/trust"
)

const (
	issuersPath = "/_jeton/issuer"
	issuerPath  = issuersPath + "/:name"
	trustsPath  = credentialPath + "/trust"
	trustPath   = trustsPath + "/:name"

	findIssuer = "look at GET " + issuersPath + "/{name}; sending the same request again is safe"
	findTrust  = "look at GET " + servicePath + "/{namespace}/{service}/credential/trust/{name}; sending the same request again is safe"
)

var trustsParams = params{"unused_for": timeValue, "issuer": anything}

// createdWithWarnings is the response to a PUT of an issuer or a trust.
type createdWithWarnings struct {
	Created  bool     `json:"created"`
	Warnings []string `json:"warnings,omitempty"`
}

func (r *request) decodeIssuer() (i trust.Issuer, err error) {
	p := newParser("put_issuer_request", r.body)
	fields := map[string]any{
		"preset": &i.Preset, "url": &i.URL, "audience": &i.Audience, "jwks_url": &i.JWKSURL, "jwks": p.anyObject(&i.JWKS),
		"ca": &i.CA, "bearer_token_file": &i.BearerTokenFile, "allow_private_addresses": &lenientBool{&i.AllowPrivate},
	}
	err = p.document(func(key string) any { return fields[key] })
	return i, err
}

// putIssuer replaces the whole issuer: a field that is left out gets its default.
func (s *server) putIssuer(ctx context.Context, r *request) (answer, error) {
	settings, err := r.decodeIssuer()
	if err != nil {
		return answer{}, err
	}
	isNew, warnings, err := s.security.PutIssuer(ctx, r.who, r.segment("name"), settings)
	return ok(createdWithWarnings{isNew, warnings}), err
}

func (s *server) refreshIssuer(ctx context.Context, r *request) (answer, error) {
	return ok(acknowledged{true}), s.security.RefreshIssuer(ctx, r.who, r.segment("name"))
}

func (s *server) deleteIssuer(ctx context.Context, r *request) (answer, error) {
	existed, err := s.security.DeleteIssuer(ctx, r.who, r.segment("name"), r.flag("force"))
	return foundOne(existed), err
}

func (s *server) issuers(ctx context.Context, r *request) (answer, error) {
	unusedFor, err := r.unusedFor()
	if err != nil {
		return answer{}, err
	}
	list, err := s.security.Issuers(ctx, r.who, security.IssuerFilter{UnusedFor: unusedFor})
	return ok(object{{"count", len(list)}, {"issuers", list}}), err
}

func (s *server) issuer(ctx context.Context, r *request) (answer, error) {
	name := r.segment("name")
	list, err := s.security.Issuers(ctx, r.who, security.IssuerFilter{Name: name})
	if err == nil && (len(list) == 0 || name == "") {
		err = &security.NotFoundError{Kind: "issuer", Name: name}
	}
	if err != nil {
		return answer{}, err
	}
	return ok(list[0]), nil
}

func (r *request) decodeTrust() (t trust.Trust, err error) {
	p := newParser("put_trust_request", r.body)
	fields := map[string]any{
		"issuer": &t.Issuer, "claims": p.claims(&t.Claims), "roles": &texts{into: &t.Roles},
		"single_use": &lenientBool{&t.SingleUse}, "description": &t.Description,
	}
	err = p.document(func(key string) any { return fields[key] })
	return t, err
}

// claims reads the conditions of a trust. A number or a boolean stands for its text, as in a JWT.
func (p *parser) claims(into *map[string]string) reader {
	return func() error {
		*into = map[string]string{}
		return p.object(func(name string) any {
			return reader(func() error {
				var value json.RawMessage
				if err := p.Decode(&value); err != nil {
					return p.Malformed(err)
				}
				text := string(value)
				switch value[0] {
				case '[', '{', 'n':
					return p.refuse("claim [%s] must have one value; create a trust for each alternative, and name a nested claim with a JSON pointer such as /kubernetes.io/namespace", name)
				case '"':
					_ = json.Unmarshal(value, &text) // Decode has checked it
				}
				(*into)[name] = text
				return nil
			})
		})
	}
}

// putTrust replaces the whole trust: a field that is left out gets its default.
func (s *server) putTrust(ctx context.Context, r *request) (answer, error) {
	settings, err := r.decodeTrust()
	if err != nil {
		return answer{}, err
	}
	isNew, warnings, err := s.security.PutTrust(ctx, r.who, r.segment("namespace"), r.segment("service"), r.segment("name"), settings)
	return ok(createdWithWarnings{isNew, warnings}), err
}

func (s *server) deleteTrust(ctx context.Context, r *request) (answer, error) {
	existed, err := s.security.DeleteTrust(ctx, r.who, r.segment("namespace"), r.segment("service"), r.segment("name"))
	return foundOne(existed), err
}

// trusts lists the trusts of the account in the path, or of all accounts.
func (s *server) trusts(ctx context.Context, r *request) (answer, error) {
	unusedFor, err := r.unusedFor()
	if err != nil {
		return answer{}, err
	}
	f := security.TrustFilter{Issuer: r.params["issuer"], UnusedFor: unusedFor}
	if namespace, named := r.segments["namespace"]; named {
		f.Account = namespace + "/" + r.segment("service")
	}
	list, err := s.security.Trusts(ctx, r.who, f)
	return long(object{{"count", len(list)}, {"trusts", list}}), err
}

func (s *server) trust(ctx context.Context, r *request) (answer, error) {
	f := security.TrustFilter{Account: r.segment("namespace") + "/" + r.segment("service"), Name: r.segment("name")}
	list, err := s.security.Trusts(ctx, r.who, f)
	if err == nil && (len(list) == 0 || f.Name == "") {
		err = &security.NotFoundError{Kind: "trust", Name: f.Account + "/" + f.Name}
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

func recordNotFound(_ *request, e *security.NotFoundError) *fault {
	return &fault{status: http.StatusNotFound, kind: "resource_not_found_exception", reason: e.Error()}
}
