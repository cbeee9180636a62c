package httpapi

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"maps"
	"slices"
	"strings"

	"jeton/auth"
)

// maxETags limits the list in a header, because each ETag costs an attempt at the change.
const maxETags = 8

// withConditions returns the parameters of a conditional route. Jeton's client sends these and
// not the headers.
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
	return func(s *server, ctx context.Context, r *request) (a answer, err error) {
		etags, matchErr := r.condition("if_match", "If-Match")
		absent, absentErr := r.condition("if_none_match", "If-None-Match")
		switch err := cmp.Or(matchErr, absentErr); {
		case err != nil:
			return answer{}, err
		case etags != nil && absent != nil:
			return answer{}, illegalArgument("[if_match] and [if_none_match] exclude each other")
		case absent != nil:
			return next(s, auth.IfAbsent(ctx), r)
		case etags == nil:
			return next(s, ctx, r)
		}
		for _, etag := range etags { // a command carries one ETag, and a failed attempt changes nothing
			if a, err = next(s, auth.IfMatch(ctx, etag), r); !errors.Is(err, auth.ErrPreconditionFailed) {
				break
			}
		}
		return a, err
	}
}

// condition returns the ETags of a condition, from its parameter or its header, or nil.
func (r *request) condition(param, header string) (etags []string, err error) {
	for _, list := range r.header[header] {
		for etag := range strings.SplitSeq(list, ",") {
			etag = strings.Trim(strings.TrimPrefix(strings.TrimSpace(etag), "W/"), `"`)
			if err := r.route.params[param](header, etag); err != nil {
				return nil, err
			}
			if etags = append(etags, etag); len(etags) > maxETags {
				return nil, illegalArgument("header [%s] has more than [%d] values", header, maxETags)
			}
		}
	}
	value, given := r.params[param]
	switch {
	case !given:
		return etags, nil
	case etags != nil && !slices.Contains(etags, value):
		return nil, illegalArgument("header [%s] and parameter [%s] differ: send only one of them", header, param)
	}
	return []string{value}, nil
}

// checkUnsupportedConditions refuses If-Match on a change that cannot be conditional. A revocation only gets a
// warning, because nothing may block it. So does If-None-Match, because no creation replaces a token.
func (r *request) checkUnsupportedConditions() error {
	if !r.changing() || r.route.params["if_match"] != nil {
		return nil
	}
	if r.header["If-Match"] != nil && !r.mayRevoke() {
		return illegalArgument("this request cannot be conditional, and has changed nothing: send it without the header [If-Match]")
	}
	for _, header := range []string{"If-Match", "If-None-Match"} {
		if r.header[header] != nil {
			r.warn("header [" + header + "] was ignored, because this request cannot be conditional")
		}
	}
	return nil
}
