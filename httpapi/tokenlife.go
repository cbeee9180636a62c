package httpapi

import (
	"bytes"
	"context"
	"iter"
	"time"

	"jeton/internal/text/timevalue"
	"jeton/store/tokens"
)

// Jeton extends Elasticsearch's service account tokens: they can expire, have
// metadata, be rotated, and report their last use. Clients that do not ask for
// this do not see it.

// decodeTokenOptions reads the body of a request to create a token. `expiration` and `metadata`
// are named as for API keys.
func (r *request) decodeTokenOptions() (tokens.TokenOptions, error) {
	var o tokens.TokenOptions
	if len(r.body) == 0 {
		return o, nil
	}
	var expiration, enrollWithin *string
	p := newParser("create_service_token_request", r.body)
	fields := map[string]any{"expiration": &expiration, "metadata": p.anyObject(&o.Metadata), "roles": &texts{into: &o.Roles}, "renewable": &o.Renewable, "enroll_within": &enrollWithin}
	err := p.document(func(key string) any { return fields[key] })
	if err == nil {
		o.Expiration, err = parseLifetime("expiration", expiration, "for a token that never expires")
	}
	if err == nil {
		o.EnrollWithin, err = parseEnrollWithin(enrollWithin)
	}
	return o, err
}

// parseLifetime returns 0 if the field is absent; without says what that means.
func parseLifetime(field string, text *string, without string) (time.Duration, error) {
	if text == nil {
		return 0, nil
	}
	lifetime, err := parseTime(field, *text)
	if err == nil && lifetime <= 0 {
		err = illegalArgument("[%s] must be greater than zero, but was [%s]: leave it out %s", field, *text, without)
	}
	return lifetime, err
}

func parseEnrollWithin(text *string) (time.Duration, error) {
	return parseLifetime("enroll_within", text, "to get the token's value")
}

type rotatedToken struct {
	Rotated       bool                `json:"rotated"`
	Token         tokens.CreatedToken `json:"token"`
	PreviousUntil int64               `json:"previous_secret_valid_until,omitempty"` // Unix milliseconds

	Revoked *tokens.RevokedSecret `json:"revoked_secret,omitempty"`
}

// rotateToken takes an optional `grace_period`, during which the old secret stays valid, and an
// optional `expiration` of the new one.
func (s *server) rotateToken(ctx context.Context, r *request) (answer, error) {
	rotation, err := r.decodeRotation()
	if err != nil {
		return answer{}, err
	}
	t, err := s.store.Tokens.RenewServiceToken(ctx, r.who, r.segment("namespace"), r.segment("service"), r.segment("name"), rotation)
	return ok(rotatedToken{true, t, t.PreviousUntil, t.Revoked}), err
}

func (r *request) decodeRotation() (rotation tokens.Rotation, err error) {
	var text, expiration, enrollWithin *string
	fields := map[string]any{"grace_period": &text, "expiration": &expiration, "renewable": &rotation.Renewable, "enroll_within": &enrollWithin}
	if err := r.decodeBody("rotate_service_token_request", fields); err != nil {
		return rotation, err
	}
	if rotation.EnrollWithin, err = parseEnrollWithin(enrollWithin); err != nil {
		return rotation, err
	}
	if rotation.Expiration, err = parseLifetime("expiration", expiration, "to keep the token's"); err != nil || text == nil {
		return rotation, err
	}
	grace, err := parseTime("grace_period", *text)
	if err == nil && grace < 0 {
		err = illegalArgument("[grace_period] must not be negative, but was [%s]: [0] revokes the old secret at once", *text)
	}
	rotation.Grace = &grace
	return rotation, err
}

type accountCredential struct {
	ServiceAccount string `json:"service_account"`
	Name           string `json:"name"`
	tokens.TokenInfo
}

// tokenFilter reads the parameters of allCredentials.
func (r *request) tokenFilter() (f tokens.TokenFilter, err error) {
	f = tokens.TokenFilter{Match: r.params["match"], Imported: r.flag("imported"), OrAtRisk: r.flag("or_at_risk")}
	if name, given := r.params["created_by"]; given {
		if f.Imported {
			return f, illegalArgument("give either [created_by] or [imported]")
		}
		f.CreatedBy = &name
	}
	if within, given := r.params["expires_within"]; given {
		if f.ExpiresWithin, err = parseTime("expires_within", within); timevalue.HasCapitalM(within) {
			return f, err
		}
		if err != nil || f.ExpiresWithin <= 0 {
			return f, illegalArgument("[expires_within] must be a positive time, such as [30d]")
		}
	} else if f.OrAtRisk {
		return f, illegalArgument("[or_at_risk] widens [expires_within]: give both")
	}
	f.UnusedFor, err = r.unusedFor()
	return f, err
}

// allCredentials lists the tokens of all accounts, or those that the parameters select.
func (s *server) allCredentials(ctx context.Context, r *request) (answer, error) {
	filter, err := r.tokenFilter()
	if err != nil {
		return answer{}, err
	}
	list, err := s.store.Tokens.ListTokens(ctx, r.who, filter)
	body := object{{"count", list.Count}, {"credentials", credentialsOf(list.Tokens)}}
	if list.UsesMissingFrom != nil {
		body = append(body, member{"uses_missing_from", list.UsesMissingFrom})
	}
	if list.Incomplete != nil {
		body = append(body, member{"incomplete", list.Incomplete})
	}
	return long(body), err
}

// credentialsOf is an array of tokens with their accounts. It reuses its memory, because each garbage collection
// during a long list would read the whole state.
func credentialsOf(list iter.Seq[tokens.TokenInfo]) part {
	var shown accountCredential
	var buffer bytes.Buffer
	write := func(w writer) error {
		buffer.Reset()
		value, err := encodeIn(&buffer, &shown)
		_, _ = w.Write(value)
		return err
	}
	return arrayOf(list, func(t tokens.TokenInfo) part {
		shown = accountCredential{t.Account, t.Name, t}
		return write
	})
}
