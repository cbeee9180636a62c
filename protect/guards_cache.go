package protect

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"jeton/auth"
	"jeton/auth/audit"
	"jeton/auth/files"
	"jeton/fsm"
	"jeton/model/clustersettings"
	"jeton/model/resource"
	"jeton/model/service"
	"jeton/protect/lending"
)

const (
	// fewRoles is the most roles that a sweep looks at. The loans of a caller with more rest on anyRole, and
	// are recalled whenever a change touches them.
	fewRoles = 16
	// anyRole stands for the creation or deletion of any role.
	anyRole = "\x00role"

	// hourSpread spreads the requests with which guards show their callers' credentials in a new hour.
	hourSpread = time.Minute
	// reportDelay is how long a guard may take to report a request.
	reportDelay = 10 * time.Second
)

// guardState is everything on which a yes that a guard may cache depends. File tokens and people are not lent.
type guardState struct {
	State *fsm.State // not embedded, or every importer would compile the promoted methods again
	roles *files.Roles
}

// Index implements lending.State.
func (s guardState) Index() uint64 { return s.State.Index() }

// Epoch implements lending.State.
func (s guardState) Epoch() uint64 { return s.State.Epoch() }

func guardChanges(before, after guardState) (names []string, all bool) {
	if before.roles != after.roles {
		return nil, true
	}
	names, all = after.State.ChangedSince(before.State)
	cameOrWent := func(name string) bool {
		_, was := before.State.Role(name)
		_, is := after.State.Role(name)
		return was != is
	}
	if slices.ContainsFunc(names, cameOrWent) {
		names = append(names, anyRole)
	}
	return names, all
}

// guardTerms is the fact that a service and the settings that its guards know are unchanged.
type guardTerms struct {
	record *fsm.Record
	issuer string
	grace  time.Duration
	// outlasts is set if the service has an outage time, and the mode lets it take effect.
	outlasts bool
}

func termsIn(state *fsm.State, record *fsm.Record) guardTerms {
	outlasts := record != nil && record.Outage > 0 && clustersettings.AuthOf(state).Consistency != clustersettings.Quorum
	return guardTerms{record, state.TokenSettings().Issuer, guardGrace(state), outlasts}
}

// Outline implements lending.Fact. A session keeps its record in memory even after it was replaced.
func (t guardTerms) Outline() lending.Outline {
	return lending.Outline{RestsOn: []string{t.record.Name}, Bytes: len(t.record.Fields.JSON)}
}

// Holds implements lending.Fact.
func (t guardTerms) Holds(state guardState) bool {
	record, _ := state.State.Record(resource.Services.Name, t.record.Name)
	return t == termsIn(state.State, record)
}

// Used implements lending.Fact. Public requests are not counted.
func (guardTerms) Used(int, int64, lending.Addresses) {}

// guardYes is the fact that a credential has the same caller, with the same roles and the same end. Under
// the same terms, the same rules then admit its requests. It refers to no record but its service's, which
// the terms pay for.
type guardYes struct {
	service *Service
	record  *fsm.Record
	basis   *auth.Basis
	outline lending.Outline

	account string
	token   auth.TokenRef
	// previous is set if the credential is the value from before the token's last rotation.
	previous bool
	// caller is the callerDigest of the credential's identity.
	caller [sha256.Size]byte
	// unchecked is set if the check of the credential can take too long for a sweep.
	unchecked bool

	// rules can admit requests until a time in Unix milliseconds; zero is for ever.
	rules []admittingRule
	until int64
	// ownTeam is set if the account has the service's budget. Only then does a report count as a last use.
	ownTeam   bool
	notedHour atomic.Int64 // of the last use that was recorded
}

type admittingRule struct {
	position int
	name     string
}

// callerDigest covers the roles that do not exist too, because a fact rests on their names.
func callerDigest(who auth.Identity) [sha256.Size]byte {
	text := binary.AppendVarint(make([]byte, 0, 256), who.Expires)
	for _, roles := range [][]string{who.Roles, who.MissingRoles()} {
		for _, role := range roles {
			text = append(append(text, role...), 0)
		}
		text = append(text, '\n')
	}
	return sha256.Sum256(text)
}

// lend returns what a guard may know about the caller of a request that passes, and a loan if its session
// is at this node. presented is zero for an open request, whose loan admits no new ones.
func (s *Service) lend(session string, state *fsm.State, p *policy, b *auth.Basis, presented auth.Identity) lending.Yes {
	if !s.lender.Knows(session) {
		return lending.Yes{}
	}
	who, err := s.core.Directory.Identify(b, state)
	if err != nil || !who.ServiceAccount || who.Token.Type == auth.TokenTypeFile {
		return lending.Yes{}
	}
	// Which token or trust an imported key or a JWT belongs to depends on more than the basis.
	imported, ambiguous := presented.PresentedKey()
	isJWT := presented.PresentedJWT()
	budget := s.core.BudgetOf(state, who.Username)
	fact := &guardYes{
		service: s, record: p.record, basis: b, account: who.Username, caller: callerDigest(who),
		unchecked: imported || isJWT || max(len(who.Roles), len(who.RoleLimit())) > fewRoles,
		token:     auth.TokenRef{Name: strings.Clone(who.Token.Name), Type: who.Token.Type},
		previous:  who.UsesPreviousSecret(),
		ownTeam:   budget == s.core.BudgetOf(state, p.record.Name),
	}
	yes := lending.Yes{Ends: s.timeLeft(who.Expires)}
	if presented.Username != "" {
		yes.Rules, yes.Expires = fact.admit(p, who, presented.Expires)
	}
	if presented.Username != "" && p.record.Outage > 0 {
		yes.Valid, yes.Extends, yes.Pinned = s.timeLeft(presented.Expires), b.Access != "", ambiguous
	}
	fact.describe(who, budget, ambiguous)
	credential, ref := presented.Credential(), who.Token // keeps the two identities off the heap
	yes.Loan = s.lender.Lend(session, termsIn(state, p.record), fact, func(swept guardState) bool {
		if !fact.hasSameCaller(swept) {
			return false
		}
		if !imported && !isJWT {
			return true
		}
		same, err := s.core.Directory.Identify(credential, swept.State)
		return err == nil && same.Username == fact.account && *same.Token == *ref
	})
	if yes.ID == 0 {
		return lending.Yes{} // only the service's own guard may learn about its rules
	}
	return yes
}

// admit lets the loan admit new requests until the credential expires. It returns the rules and the time
// for the guard. Another team's credential must be shown again in each hour, so that only a node says
// whether it is in use.
func (y *guardYes) admit(p *policy, who auth.Identity, expires int64) (positions []int, timeLeft int64) {
	caller := service.Caller{Account: who.Username, Roles: who.ExistingRoles()}
	for _, position := range p.Positions(caller) {
		name, _ := p.RuleAt(position, caller)
		positions, y.rules = append(positions, position), append(y.rules, admittingRule{position, strings.Clone(name)})
		if rule := p.Allow[name]; rule.Methods == nil && rule.Paths == nil {
			break // no request reaches a later rule
		}
	}
	y.until = expires
	if latest := y.service.core.Now().Truncate(time.Hour).Add(time.Hour + hourSpread); !y.ownTeam && (expires == 0 || expires > latest.UnixMilli()) {
		y.until, expires = latest.UnixMilli(), latest.Add(-rand.N(hourSpread)).UnixMilli()
	}
	return positions, y.service.timeLeft(expires)
}

// describe sets the outline. likeJWT is for an imported key that a new issuer could claim.
func (y *guardYes) describe(who auth.Identity, budget string, likeJWT bool) {
	restsOn := []string{who.Username, anyRole}
	if len(who.Roles) <= fewRoles {
		restsOn = append([]string{who.Username}, who.Roles...)
	}
	if y.basis.Access != "" {
		restsOn = append(restsOn, y.basis.Access)
	}
	if who.Workload == nil {
		restsOn = append(restsOn, who.Username+"/"+who.Token.Name)
	}
	if who.Workload != nil || likeJWT {
		restsOn = append(restsOn, fsm.AnyIssuer)
	}
	basis, _ := json.Marshal(y.basis) // strings and numbers cannot fail
	key := sha256.Sum256(fmt.Appendf(basis, "%x %q %d %d %t %t %t", y.caller, restsOn, len(y.rules), y.until, y.unchecked, y.ownTeam, y.previous))
	const structBytes, ruleBytes = 440, 64
	bytes := structBytes + len(basis) + len(y.token.Name)
	for _, name := range restsOn {
		bytes += len(name)
	}
	for _, rule := range y.rules {
		bytes += ruleBytes + len(rule.name)
	}
	y.outline = lending.Outline{Key: string(key[:]), RestsOn: restsOn, Bytes: bytes, Caller: budget}
}

// timeLeft converts a time in Unix milliseconds, or zero for never, to a duration for a guard.
func (s *Service) timeLeft(at int64) int64 {
	if at == 0 {
		return 0
	}
	return max(1, lending.Shortened(time.UnixMilli(at).Sub(s.core.Now())))
}

// Outline implements lending.Fact.
func (y *guardYes) Outline() lending.Outline { return y.outline }

// Holds implements lending.Fact.
func (y *guardYes) Holds(state guardState) bool {
	if a, exists := state.State.ServiceAccount(y.account); y.unchecked || exists && len(a.Roles) > fewRoles {
		return false
	}
	return y.hasSameCaller(state)
}

func (y *guardYes) hasSameCaller(state guardState) bool {
	who, err := y.service.core.Directory.Identify(y.basis, state.State)
	return err == nil && callerDigest(who) == y.caller
}

// Used implements lending.Fact. It records what CheckService would have.
func (y *guardYes) Used(position int, count int64, from lending.Addresses) {
	s, now := y.service, y.service.core.Now()
	i, admits := slices.BinarySearchFunc(y.rules, position, func(r admittingRule, position int) int { return cmp.Compare(r.position, position) })
	if !admits || y.until != 0 && now.Add(-reportDelay).UnixMilli() > y.until {
		return
	}
	s.calls.CountMany(y.record, fsm.CallKey{Account: y.account, Rule: y.rules[i].name}, count, now)
	if s.core.Audit.Wants(audit.AccessGranted) {
		key := useKey{Service: y.record.Name, Rule: y.rules[i].name, Account: y.account, TokenName: y.token.Name, TokenType: y.token.Type, Previous: y.previous}
		s.guardUses.Add(key, s.core.BudgetOf(s.core.State.Current(), key.Service), count, from, now)
	}
	if hour := now.Truncate(time.Hour).Unix(); !y.ownTeam || y.notedHour.Swap(hour) == hour {
		return
	}
	if who, err := s.core.Directory.Identify(y.basis, s.core.State.Current()); err == nil {
		s.core.NoteUse(who, now)
	}
}

// TeamOfGuard returns the team of the guard that has a session. It returns "" if the session is not at this node.
func (s *Service) TeamOfGuard(session string) string { return s.lender.BudgetOf(session) }
