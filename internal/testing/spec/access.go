package spec

import (
	"path"
	"slices"
	"strings"
	"time"
)

// ListedAudience is the one entry of the setting oauth.audiences.
const ListedAudience = "https://partner.example"

// normalAudience returns the spelling that the model uses for a URL. The model's URLs have no path.
func normalAudience(url string) string {
	for _, suffix := range []string{"/", ":443", "."} {
		url = strings.TrimSuffix(url, suffix)
	}
	return strings.ToLower(url)
}

// An Answer says whether a request passes, and as whom. The zero Answer is a refusal.
type Answer struct {
	Passes bool
	As     string // empty at a public path, and for a caller that is only observed
	Roles  string // those that exist, in order, separated by commas
}

func (s *State) answer(c Caller) Answer {
	return Answer{true, c.Name, strings.Join(slices.Sorted(slices.Values(s.existing(c.Roles))), ",")}
}

func (s *State) existing(roles []string) []string {
	return keep(roles, func(role string) bool { return s.Roles[role] })
}

// bearer returns the callers that count where the credential is presented. A single-use trust does not, and
// none does if they are of several accounts.
func (s *State) bearer(c Credential, at Moment, counts func(Caller) bool) []Caller {
	if c == nil {
		return nil
	}
	callers := keep(c.callers(s, at), func(c Caller) bool { return c.once == 0 && counts(c) })
	if slices.ContainsFunc(callers, func(c Caller) bool { return c.Name != callers[0].Name || c.disabled }) {
		return nil
	}
	return callers
}

func (s *State) first(callers []Caller) Answer {
	if len(callers) == 0 {
		return Answer{}
	}
	return s.answer(callers[0])
}

// Introspect says whether a credential is valid, and whose it is.
func (s *State) Introspect(c Credential, at Moment) Answer {
	return s.first(s.bearer(c, at, func(Caller) bool { return true }))
}

// Authenticate says who passes Jeton's API.
func (s *State) Authenticate(c Credential, at Moment) Answer {
	return s.first(s.bearer(c, at, passesAPI))
}

func passesAPI(c Caller) bool { return c.Service == "" && c.Audience == "" }

// Requirement is what a gateway states in place of a service. An empty field requires nothing.
type Requirement struct {
	Account, Role, Audience string
	Users                   bool
}

// Require says who passes a gateway with that requirement.
func (s *State) Require(c Credential, r Requirement, at Moment) Answer {
	r.Audience = normalAudience(r.Audience)
	return s.first(s.bearer(c, at, func(c Caller) bool {
		switch {
		case c.Service != "", !c.IsAccount && !r.Users:
			return false
		case c.Audience != "" && c.Audience != r.Audience:
			return false
		case r.Account != "" && (!c.IsAccount || !matchesAccount([]string{r.Account}, c.Name)):
			return false
		}
		return r.Role == "" || slices.Contains(s.existing(c.Roles), r.Role)
	}))
}

// Request is a call of a service.
type Request struct {
	Service, Method, Path string
	Header                string // that has the credential
	Override              string // the method in X-HTTP-Method-Override
	Preflight             bool   // it has the headers of a CORS preflight
}

// Check says who passes a service, at a gateway or a guard.
func (s *State) Check(c Credential, r Request, at Moment) Answer {
	service := s.Services[r.Service]
	if service.isPublic(r) {
		return Answer{Passes: true}
	}
	if !service.reads(r.Header) {
		c = nil
	}
	if callers := s.bearerAt(service, c, at); len(callers) > 0 {
		caller := callers[0]
		confinedElsewhere := caller.Service != "" && caller.Service != r.Service
		boundElsewhere := caller.Audience != "" && caller.Audience != normalAudience(service.URL)
		if !confinedElsewhere && !boundElsewhere && s.admits(service, caller, r, at.Now) {
			return s.answer(caller)
		}
	}
	return Answer{Passes: service.Observed}
}

// bearerAt counts the callers that a rule names: by their account or, if it has no accounts, by a role.
// A deleted role and an expired rule count too.
// A person counts only with a confined token, and never with a session.
func (s *State) bearerAt(service Service, c Credential, at Moment) []Caller {
	return s.bearer(c, at, func(c Caller) bool {
		return c.IsAccount && service.couldAdmit(c.Name, c.Roles) || c.IsPerson && c.Service != ""
	})
}

// Continues says whether a request stays open at a guard. Its service has acted on the caller's name and
// roles, so it ends when the caller loses one of them, even where anybody could pass.
func (s *State) Continues(c Credential, r Request, opened Answer, at Moment) bool {
	service := s.Services[r.Service]
	anybody := service.isPublic(r) || service.Observed
	if opened.As == "" {
		return anybody
	}
	at.Open = true
	return slices.ContainsFunc(c.callers(s, at), func(c Caller) bool {
		admitted := (c.Audience == "" || c.Audience == normalAudience(service.URL)) && s.admits(service, c, r, at.Now)
		return c.Name == opened.As && (anybody || admitted) && within(strings.FieldsFunc(opened.Roles, isComma), s.existing(c.Roles))
	})
}

// Pinned returns the credential as a guard keeps it for an open request: a JWT stays with the trust that
// has admitted it.
func (s *State) Pinned(c Credential, r Request, at Moment) Credential {
	if _, is := c.(JWT); is {
		if callers := s.bearerAt(s.Services[r.Service], c, at); len(callers) > 0 {
			return callers[0].via
		}
	}
	return c
}

func isComma(r rune) bool { return r == ',' }

// Explain says what `jeton service explain` does about a credential of an account with these roles.
func (s *State) Explain(account string, only Narrowing, r Request, now time.Time) (outcome string) {
	service := s.Services[r.Service]
	switch callers := s.account(account, only, Caller{}); {
	case service.isPublic(r):
		return "public"
	case callers != nil && s.admits(service, callers[0], r, now):
		return "allowed"
	}
	return "refused"
}

// ExplainPerson is Explain for a person with these roles.
func (s *State) ExplainPerson(roles []string, r Request, now time.Time) (outcome string) {
	switch service := s.Services[r.Service]; {
	case service.isPublic(r):
		return "public"
	case s.admits(service, Caller{IsPerson: true, Roles: roles}, r, now):
		return "allowed"
	}
	return "refused"
}

// reads reports whether a credential in that header counts.
func (service Service) reads(header string) bool {
	return header == service.TokenHeader || service.TokenHeader == "" && (header == "Authorization" || header == "X-Api-Key")
}

func (service Service) isPublic(r Request) bool {
	return covers(service.Public, r.Path) || service.Preflight && r.Preflight && r.Method == "OPTIONS" && r.Override == ""
}

// admits applies the rules. With an override, they must admit both methods.
func (s *State) admits(service Service, c Caller, r Request, now time.Time) bool {
	admitsMethod := func(method string) bool {
		for _, rule := range service.Rules {
			methodMatches := len(rule.Methods) == 0 || slices.Contains(rule.Methods, method) || method == "HEAD" && slices.Contains(rule.Methods, "GET")
			if s.names(rule, c, now) && methodMatches && (len(rule.Paths) == 0 || covers(rule.Paths, r.Path)) {
				return true
			}
		}
		return false
	}
	return admitsMethod(r.Method) && (r.Override == "" || admitsMethod(r.Override))
}

// mayAdmit reports whether a rule admits some request of the caller.
func (s *State) mayAdmit(service Service, c Caller, now time.Time) bool {
	for _, rule := range service.Rules {
		if s.names(rule, c, now) {
			return true
		}
	}
	return false
}

func (s *State) names(rule Rule, c Caller, now time.Time) bool {
	if !rule.Expires.IsZero() && !now.Before(rule.Expires) {
		return false
	}
	if len(rule.People) > 0 {
		return c.IsPerson && len(Narrowing(rule.People).Of(s.existing(c.Roles))) > 0
	}
	return c.IsAccount && (len(rule.Accounts) == 0 || matchesAccount(rule.Accounts, c.Name)) &&
		(len(rule.Roles) == 0 || len(Narrowing(rule.Roles).Of(s.existing(c.Roles))) > 0)
}

func matchesAccount(patterns []string, account string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matches, _ := path.Match(pattern, account)
		return matches
	})
}

// covers reports whether the target is at or below one of the paths. One that a service could read
// differently is below none.
func covers(paths []string, target string) bool {
	if isAmbiguous(target) {
		return false
	}
	segments := strings.Split(strings.Trim(target, "/"), "/")
	return slices.ContainsFunc(paths, func(p string) bool {
		want := strings.Split(strings.Trim(p, "/"), "/")
		return len(want) <= len(segments) &&
			slices.EqualFunc(want, segments[:len(want)], func(want, got string) bool { return want == "*" || want == got })
	})
}

func isAmbiguous(target string) bool {
	return strings.Contains(target, "/..") || strings.Contains(target, "//") || strings.ContainsAny(target, ";%")
}

// mayNeedNode reports whether a guard may have to compare an ambiguous path, which it leaves to a node.
func (service Service) mayNeedNode(r Request) bool {
	hasPaths := len(service.Public) > 0
	for _, rule := range service.Rules {
		hasPaths = hasPaths || len(rule.Paths) > 0
	}
	return hasPaths && isAmbiguous(r.Path)
}
