package spec

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"
)

// A Change is an operation as its user saw it. It takes effect at some time between Began and Acknowledged.
type Change struct {
	Text                string
	Effect              func(*State) bool
	Began, Acknowledged time.Time // the second is zero while the command runs
	// Warned has the services that the response named, with their times. "*" stands for any.
	Warned map[string]time.Time

	after *State
}

// History has all changes in their order.
type History struct{ changes []*Change }

// NewHistory returns that of a new cluster.
func NewHistory() *History { return &History{[]*Change{{after: New()}}} }

// Present returns the state after all changes. The caller must not change it.
func (h *History) Present() *State { return h.changes[len(h.changes)-1].after }

// Add appends a change, and reports whether Jeton must accept it.
func (h *History) Add(c *Change) (accepted bool) {
	c.after = h.Present().Clone()
	h.changes = append(h.changes, c)
	return c.Effect(c.after)
}

// StateAt returns the state after the changes that had begun by then.
func (h *History) StateAt(t time.Time) *State { return h.since(t, t)[len(h.since(t, t))-1].after }

// HasServiceThroughout reports whether a service has existed during the whole interval.
func (h *History) HasServiceThroughout(name string, from, to time.Time) bool {
	return !slices.ContainsFunc(h.since(from, to), func(c *Change) bool {
		_, exists := c.after.Services[name]
		return !exists
	})
}

// since returns the changes whose states may have been the present one at some time in the interval.
func (h *History) since(from, to time.Time) []*Change {
	first, last := 0, 0
	for i, c := range h.changes {
		if !c.Acknowledged.IsZero() && c.Acknowledged.Before(from) {
			first = i
		}
		if !c.Began.After(to) {
			last = i
		}
	}
	return h.changes[first : last+1]
}

// A Call is a request for a service as its caller saw it, with what its guard or node went through meanwhile.
type Call struct {
	Credential     Credential
	Request        Request
	Sent, Answered time.Time
	Got            Answer // the zero Answer if it was refused, or not decided
	Refused        bool   // the response blames the caller, and does not say that nothing could decide
	Challenged     bool   // it is a 401
	// Opened is set if the call only observes a request that was admitted earlier, with that Answer.
	Opened *Answer
	// Proxied is set if a proxy or a transport has exchanged the credential for an access token, with Only these roles.
	Proxied bool
	Only    Narrowing

	// Skew bounds the difference of the clocks.
	Skew time.Duration
	// Troubled is since when something has been failing without a pause. It is zero if nothing is.
	Troubled time.Time
	// Recovering is set if the guard, the node or the proxy has just started, or has just been reconnected.
	Recovering bool
	// Alone is since when the guard or the node has reached no majority. It is zero if it reaches one.
	Alone time.Time
	// Known is when the same request last passed there before that.
	Known time.Time
	// Behind is since when the guard or the node may have been missing changes. It is zero if it has all of them.
	// No warning excuses it for a change from before that time.
	Behind time.Time
	// Forgotten is when an operator has declared the guard dead, although it runs. Later changes need no warning.
	Forgotten time.Time
}

// Verdict is what the manual promises about a call.
type Verdict int

// The verdicts. Either is for the exceptions that the manual states, and for a call that overlaps a change.
const (
	MustFail Verdict = iota
	MustPass
	Either
)

const (
	// lease bounds how long a node or a guard decides after its last contact with a majority.
	lease = 8 * time.Second
	// loginPause is how long a proxy may take to notice that it needs a new access token.
	loginPause = 7 * time.Second
)

// Judge returns the verdict about a call, and an error if its outcome contradicts that.
func (h *History) Judge(c Call) (Verdict, error) {
	possible, certain := h.answers(c)
	switch {
	case c.Refused && certain && !c.Recovering && !h.mayChallenge(c):
		return MustPass, fmt.Errorf("available: it may remain undecided, but is valid as %+v", possible[0])
	case c.Got.Passes && !slices.ContainsFunc(possible, c.shows):
		if err := h.excuse(c); err != nil {
			return MustFail, fmt.Errorf("safe: %w", err)
		}
		return Either, nil
	case c.namesPerson() && !c.Alone.IsZero() && c.Sent.After(c.Alone.Add(2*lease)):
		return MustFail, fmt.Errorf("safe: a person passed although no majority has been reached for %s", c.Sent.Sub(c.Alone))
	case !c.Alone.IsZero() && c.Sent.After(c.Alone.Add(h.longestOutage(c.Request.Service, c.Alone.Add(-lease))+2*lease)):
		if c.Got.Passes {
			return MustFail, fmt.Errorf("safe: it passed although no majority has been reached for %s", c.Sent.Sub(c.Alone))
		}
		return MustFail, nil
	case len(possible) == 0:
		return MustFail, nil
	case !certain || c.Recovering || !c.Alone.IsZero() && !h.outlasts(c):
		return Either, nil
	case !c.Got.Passes:
		return MustPass, fmt.Errorf("available: it must pass as %+v", possible[0])
	}
	return MustPass, nil
}

// mayChallenge reports whether a node in an outage has asked for a credential that the service needed when the
// outage began. An expired JWT is as good as none, and so is an access token that the node knows to be invalid.
// A guard passes such a response on.
func (h *History) mayChallenge(c Call) bool {
	jwt, isJWT := c.Credential.(JWT)
	expired := isJWT && !c.Answered.Add(c.Skew).Before(jwt.Expires)
	return c.Challenged && !c.Behind.IsZero() && slices.ContainsFunc(h.since(c.Behind.Add(-lease), c.Sent), func(known *Change) bool {
		service := known.after.Services[c.Request.Service]
		_, isAccessToken := c.Credential.(AccessToken)
		invalid := isAccessToken && !known.after.Identifies(c.Credential, c.Answered.Add(c.Skew))
		return service.Outage > 0 && (expired || invalid || !service.reads(c.Request.Header)) && !known.after.Check(nil, c.Request, At(c.Sent)).Passes
	})
}

// namesPerson reports whether the service has been told that a person is calling.
func (c Call) namesPerson() bool { return isOfPerson(c.Credential) && c.Got.As != "" }

// shows reports whether the caller has seen that answer. Of an open request, it sees only that it is open.
func (c Call) shows(a Answer) bool { return a == c.Got || c.Opened != nil }

// answers returns the ways in which the call may pass, and whether it cannot fail.
func (h *History) answers(c Call) (possible []Answer, certain bool) {
	certain = true
	from := c.Sent
	if c.Proxied {
		from = from.Add(-loginPause)
	}
	live := h.since(c.Sent, c.Answered)
	for _, change := range h.since(from, c.Answered) {
		answers := c.answersIn(change.after)
		certain = certain && !slices.Contains(answers, Answer{})
		if slices.Contains(live, change) {
			possible = append(possible, keep(answers, func(a Answer) bool { return a.Passes })...)
		}
	}
	return possible, certain
}

// answersIn returns what a state says at the earliest and the latest time that a clock can show.
func (c Call) answersIn(s *State) []Answer {
	early, late := At(c.Sent.Add(-c.Skew)), At(c.Answered.Add(c.Skew))
	if !c.Troubled.IsZero() { // a guard shortens each time by 2 %, and cannot ask again
		late = At(late.Now.Add(lease))
	}
	// An access token that was valid when an outage began stays valid at a service with an outage time.
	if s.Services[c.Request.Service].Outage > 0 {
		if !c.Troubled.IsZero() {
			early.Confirmed = earlier(early.Now, c.Troubled.Add(-lease-c.Skew))
		}
		if !c.Alone.IsZero() {
			late.Confirmed = earlier(late.Now, c.Alone.Add(lease+c.Skew))
		}
	}
	if c.Opened != nil {
		continues := func(at Moment) Answer { return Answer{Passes: s.Continues(c.Credential, c.Request, *c.Opened, at)} }
		return []Answer{continues(early), continues(late)}
	}
	r := c.Request
	if c.Proxied && s.Services[r.Service].TokenHeader != "" {
		r.Header = s.Services[r.Service].TokenHeader
	}
	presented := c.Credential
	if c.Only != nil {
		presented = narrowed{c.Credential, c.Only}
	}
	answers := []Answer{s.Check(presented, r, early), s.Check(presented, r, late)}
	// An observed service gets a request without an identity if no node names the caller, or a proxy's token is old.
	if anonymous := s.Check(nil, r, early); anonymous.Passes && (c.Proxied || !c.Troubled.IsZero()) {
		answers = append(answers, anonymous)
	}
	mayLogIn := func(caller Caller) bool { return within(c.Only, s.existing(caller.Roles)) }
	if c.Proxied && !slices.ContainsFunc(c.Credential.callers(s, late), mayLogIn) { // it needs a login even where anybody passes
		answers = append(answers, Answer{})
	}
	// A guard stays with the trust that has admitted a JWT, even if a further trust matches since.
	if jwt, is := c.Credential.(JWT); is && len(jwt.callers(s, early)) > 1 {
		for _, caller := range keep(jwt.callers(s, early), func(c Caller) bool { return c.once == 0 }) {
			answers = append(answers, s.Check(caller.via, r, early), Answer{})
		}
	}
	return answers
}

// excuse returns nil if a call may pass by an earlier state, because its guard or node has missed each revocation
// of it since, and each of those has warned.
// That includes a revocation which is repeated, and so changes nothing.
func (h *History) excuse(c Call) error {
	if c.namesPerson() {
		return fmt.Errorf("it passed as %+v by an earlier state, which no warning allows for a person", c.Got)
	}
	passesIn := func(s *State) bool {
		return slices.ContainsFunc(c.answersIn(s), func(a Answer) bool {
			// A role that is created later takes nothing away.
			return a.Passes && (c.shows(a) || a.As == c.Got.As && within(strings.FieldsFunc(c.Got.Roles, isComma), strings.Split(a.Roles, ",")))
		})
	}
	past := h.changes[:slices.Index(h.changes, h.since(c.Sent, c.Sent)[0])+1]
	last := len(past) - 1
	for last >= 0 && !passesIn(past[last].after) {
		last--
	}
	if last < 0 {
		return fmt.Errorf("it passed as %+v, which it never could", c.Got)
	}
	for _, change := range past[last+1:] {
		stale := past[last].after.Clone()
		change.Effect(stale)
		warned := change.Warned[c.Request.Service].After(c.Sent) || change.Warned["*"].After(c.Sent)
		switch {
		case passesIn(stale):
		case c.Behind.IsZero() || change.Acknowledged.Before(c.Behind):
			return fmt.Errorf("it passed as %+v, although its guard or node was in contact when this was acknowledged: %s", c.Got, change.Text)
		case !warned && (c.Forgotten.IsZero() || change.Acknowledged.Before(c.Forgotten)):
			return fmt.Errorf("it passed as %+v, although this was acknowledged without a warning for that time: %s", c.Got, change.Text)
		}
	}
	return nil
}

// outlasts reports whether the outage time covers a call.
func (h *History) outlasts(c Call) bool {
	if c.Known.IsZero() || isOfPerson(c.Credential) {
		return false
	}
	since := c.Known.Add(-lease) // between two sessions, a guard learns nothing
	if c.Proxied {               // its token may be as old as the outage time, and is made for the service of that time
		since = since.Add(-h.StateAt(since).Services[c.Request.Service].Outage)
	}
	changes := h.since(since, c.Answered)
	first := changes[0].after
	service, account := first.Services[c.Request.Service], h.StateAt(c.Known).Check(c.Credential, c.Request, At(c.Known)).As
	for _, change := range changes {
		if !reflect.DeepEqual(change.after.concerning(c, account), first.concerning(c, account)) {
			return false
		}
	}
	if !slices.Equal(c.answersIn(first), c.answersIn(first.withPermanentRules(c.Request.Service))) {
		return false // only nodes apply a rule that expires
	}
	usable := service.Outage*98/100 - lease
	return c.Alone.Sub(c.Known) < usable && c.Answered.Sub(c.Alone) < usable && !service.mayNeedNode(c.Request)
}

// withPermanentRules returns the state without the service's rules that expire.
func (s *State) withPermanentRules(name string) *State {
	part, service := s.Clone(), s.Services[name]
	service.Rules = maps.Clone(service.Rules)
	maps.DeleteFunc(service.Rules, func(_ string, rule Rule) bool { return !rule.Expires.IsZero() })
	part.Services[name] = service
	return part
}

// concerning returns the part of the state whose change can make a guard forget a caller of that account.
func (s *State) concerning(c Call, account string) *State {
	part := New()
	part.Services[c.Request.Service], part.Accounts[account] = s.Services[c.Request.Service], s.Accounts[account]
	for _, role := range s.Accounts[account].Roles {
		part.Roles[role] = s.Roles[role]
	}
	origin := c.Credential
	if token, is := origin.(AccessToken); is {
		origin = token.From
	}
	secret, isSecret := origin.(Secret)
	if !isSecret {
		part.Issuer = s.Issuer
	}
	for _, name := range namesOf(s.Tokens, account) { // a rotation changes the value's end
		if t := s.Tokens[name]; isSecret && (t.Value.ID == secret.ID || t.Old.ID == secret.ID) {
			part.Tokens[name] = t
		}
	}
	if !isSecret || s.Imported[secret.ID] {
		for _, name := range slices.Concat(namesOf(s.Tokens, account), namesOf(s.Trusts, account)) {
			part.Tokens[name], part.Trusts[name] = s.Tokens[name], s.Trusts[name]
		}
	}
	return part
}

// longestOutage returns the longest outage time that a service has had since then.
func (h *History) longestOutage(service string, since time.Time) (longest time.Duration) {
	for _, c := range h.since(since, h.changes[len(h.changes)-1].Began) {
		longest = max(longest, c.after.Services[service].Outage)
	}
	return longest
}
