package security

import (
	"slices"
	"sync/atomic"
	"time"

	"jeton/fsm"
	"jeton/internal/lending"
	"jeton/internal/resource"
	"jeton/security/rolefile"
	"jeton/security/service"
)

// guardState is everything on which a yes that a guard may cache depends. File tokens are not lent.
type guardState struct {
	*fsm.State
	roles *rolefile.Roles
}

func guardChanges(before, after guardState) (names []string, all bool) {
	if before.roles != after.roles {
		return nil, true
	}
	return after.ChangedSince(before.State)
}

// guardTerms is the fact that a service and the settings that its guards know are unchanged.
type guardTerms struct {
	record *fsm.Record
	issuer string
	grace  time.Duration
}

func termsIn(state *fsm.State, record *fsm.Record) guardTerms {
	return guardTerms{record, state.TokenSettings().Issuer, guardGrace(state)}
}

// RestsOn implements lending.Fact.
func (t guardTerms) RestsOn() []string { return []string{t.record.Name} }

// Holds implements lending.Fact.
func (t guardTerms) Holds(state guardState) bool {
	record, _ := state.Record(resource.Services.Name, t.record.Name)
	return t == termsIn(state.State, record)
}

// Used implements lending.Fact. Public requests are not counted.
func (guardTerms) Used(int, int64) {}

// guardYes is the fact that a credential has the same caller, with the same roles and the same end. Under
// the same terms, the same rules then admit its requests.
type guardYes struct {
	service *Service
	policy  *policy
	basis   *basis
	restsOn []string

	account string
	// assigned includes roles that do not exist. If it changed, restsOn would be outdated.
	assigned, roles []string
	ends            int64
	// presented is an imported key or a JWT. Which token or trust these belong to depends on more than the
	// basis.
	presented credential
	expires   int64

	notedHour atomic.Int64 // of the last use that was recorded
}

// lend returns what a guard may know about the caller of a request that passes, and a loan if its session
// is at this node.
func (s *Service) lend(session string, state *fsm.State, p *policy, b *basis, presented Identity) lending.Yes {
	if !s.lender.Knows(session) {
		return lending.Yes{}
	}
	who, err := b.identify(s.directory, state)
	if err != nil || who.Token.Type == TokenTypeFile {
		return lending.Yes{}
	}
	fact := &guardYes{
		service: s, policy: p, basis: b, restsOn: append([]string{who.Username}, who.Roles...),
		account: who.Username, assigned: who.Roles, roles: who.existingRoles(), ends: who.Expires, expires: presented.Expires,
	}
	key, imported := presented.credential.(*importedKeyCredential)
	if _, isJWT := presented.credential.(*jwtCredential); isJWT || imported {
		fact.presented = presented.credential
	}
	if b.Access != "" {
		fact.restsOn = append(fact.restsOn, b.Access)
	}
	if who.Workload == nil {
		fact.restsOn = append(fact.restsOn, who.Username+"/"+who.Token.Name)
	}
	if who.Workload != nil || imported && key.text != "" { // a new issuer can claim a key that looks like a JWT
		fact.restsOn = append(fact.restsOn, fsm.AnyIssuer)
	}
	loan := s.lender.Lend(session, termsIn(state, p.record), fact)
	if loan.ID == 0 {
		return lending.Yes{} // only the service's own guard may learn about its rules
	}
	return lending.Yes{
		Loan: loan, Rules: p.Positions(service.Caller{Account: who.Username, Roles: fact.roles}),
		Expires: s.timeLeft(presented.Expires), Ends: s.timeLeft(who.Expires),
	}
}

// timeLeft converts a time in Unix milliseconds, or zero for never, to a duration for a guard.
func (s *Service) timeLeft(at int64) int64 {
	if at == 0 {
		return 0
	}
	return max(1, lending.Shortened(time.UnixMilli(at).Sub(s.now())))
}

// RestsOn implements lending.Fact.
func (y *guardYes) RestsOn() []string { return y.restsOn }

// Holds implements lending.Fact.
func (y *guardYes) Holds(state guardState) bool {
	d := y.service.directory
	who, err := y.basis.identify(d, state.State)
	if err != nil || who.Expires != y.ends || !slices.Equal(who.Roles, y.assigned) || !slices.Equal(who.existingRoles(), y.roles) {
		return false
	}
	if y.presented == nil || y.expires != 0 && y.expires <= d.now().UnixMilli() {
		return true
	}
	same, err := y.presented.identify(d, state.State)
	return err == nil && same.Username == who.Username && *same.Token == *who.Token
}

// Used implements lending.Fact. It records what CheckService would have.
func (y *guardYes) Used(rule int, count int64) {
	if count == 0 {
		return
	}
	s, now := y.service, y.service.now()
	name, names := y.policy.RuleAt(rule, service.Caller{Account: y.account, Roles: y.roles})
	if !names {
		return
	}
	s.calls.CountMany(y.policy.record, fsm.CallKey{Account: y.account, Rule: name}, count, now)
	if hour := now.Truncate(time.Hour).Unix(); y.notedHour.Swap(hour) == hour {
		return
	}
	switch who, err := y.basis.identify(s.directory, s.state.Current()); {
	case err != nil:
	case who.Workload != nil:
		s.uses.NoteTrust(who.Workload.record, now)
	case y.basis.Access == "":
		s.uses.NoteToken(who.serviceToken, *who.secret, now)
	}
}
