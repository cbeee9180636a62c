package security

import (
	"encoding/base64"
	"encoding/json"
	"slices"
	"time"

	"jeton/fsm"
	"jeton/internal/clustersettings"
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
	return guardTerms{record, state.TokenSettings().Issuer, clustersettings.AuthOf(state).Lease}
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

// basis is the credential of a request in progress. It is valid while the presented credential would be if
// access tokens and JWTs did not expire. A guard holds it, and cannot make one up: Parent has the digest of
// a stored hash, or the random ids of a trust and its issuer.
type basis struct {
	Account string          `json:"account"`
	Parent  json.RawMessage `json:"parent"`          // ownerDetails
	Roles   []string        `json:"roles,omitempty"` // that the service was told about
	// The fields of the access token, if the caller has presented one. Its record is purged once it expires.
	Access    string   `json:"access,omitempty"`
	Expires   int64    `json:"expires,omitempty"`
	Limit     []string `json:"limit,omitzero"`
	Audiences []string `json:"audiences,omitempty"`

	parent credential
}

// basisOf returns the basis of a service account that the state has accepted.
func basisOf(state *fsm.State, who Identity) *basis {
	b := &basis{Account: who.Username, Roles: who.Roles}
	if access, is := who.credential.(*accessTokenCredential); is {
		record, _ := state.OAuthToken(access.ID)
		b.Parent, b.Access, b.Expires, b.Limit, b.Audiences = record.Owner.Details, record.ID, record.Expires, record.Roles, record.Audiences
	} else {
		owner, _ := ownerOf(who) // strings cannot fail
		b.Parent = owner.Details
	}
	return b.decodeParent()
}

func (b *basis) encode() string {
	text, _ := json.Marshal(b) // Parent is JSON already
	return base64.RawURLEncoding.EncodeToString(text)
}

// parseBasis returns a basis that is never valid if the text is malformed.
func parseBasis(text string) *basis {
	b := new(basis)
	if decoded, err := base64.RawURLEncoding.DecodeString(text); err != nil || json.Unmarshal(decoded, b) != nil {
		return new(basis)
	}
	return b.decodeParent()
}

func (b *basis) decodeParent() *basis {
	switch c := parentOf(fsm.Owner{Username: b.Account, Realm: realmServiceAccount.Name, Details: b.Parent}).credential; c.(type) {
	case *serviceTokenCredential, *fileTokenCredential, *trustCredential:
		b.parent = c
	}
	return b
}

func (b *basis) identify(d *directory, state *fsm.State) (Identity, error) {
	if b.parent == nil {
		return Identity{}, errInvalid
	}
	if b.Access != "" {
		record, exists := state.OAuthToken(b.Access)
		if exists && record.AccessInvalidatedBy != "" || !exists && d.now().UnixMilli() < b.Expires {
			return Identity{}, errInvalid
		}
	}
	who, err := b.parent.identify(d, state)
	if err != nil {
		return Identity{}, err
	}
	return d.narrowed(state, who.boundTo(b.Audiences), b.Limit), nil
}

// guardYes is the fact that a credential has the same caller, with the same roles and the same end. Under
// the same terms, the same rules then admit its requests.
type guardYes struct {
	service *Service
	policy  *policy
	basis   *basis // nil: the request has no caller
	restsOn []string
	// assigned includes roles that do not exist. If it changed, restsOn would be outdated.
	assigned, roles []string
	ends            int64
	// presented is an imported key or a JWT. Which account these belong to depends on more than the basis.
	presented credential
	expires   int64
}

// lend returns what a guard may know about the caller of a request that passes, and a loan if its session
// is at this node.
func (s *Service) lend(session string, state *fsm.State, p *policy, b *basis, presented Identity) lending.Yes {
	fact, yes := &guardYes{service: s, policy: p, basis: b, restsOn: []string{p.record.Name}}, lending.Yes{}
	if b != nil {
		who, err := b.identify(s.directory, state)
		if err != nil || who.Token.Type == TokenTypeFile {
			return yes
		}
		fact.describe(who, presented)
		yes.Rules = p.Positions(service.Caller{Account: b.Account, Roles: fact.roles})
		yes.Expires, yes.Ends = s.timeLeft(presented.Expires), s.timeLeft(who.Expires)
	}
	if yes.Loan = s.lender.Lend(session, termsIn(state, p.record), fact); yes.ID == 0 {
		return lending.Yes{} // only the service's own guard may learn about its rules
	}
	return yes
}

// describe completes the fact from the identities of its basis and of the presented credential.
func (y *guardYes) describe(who, presented Identity) {
	y.assigned, y.roles, y.ends, y.expires = who.Roles, who.existingRoles(), who.Expires, presented.Expires
	y.restsOn = append([]string{who.Username}, who.Roles...) // a missing role may be created
	if y.basis.Access != "" {
		y.restsOn = append(y.restsOn, y.basis.Access)
	}
	if who.serviceToken != nil {
		y.restsOn = append(y.restsOn, who.Username+"/"+who.Token.Name)
	}
	key, imported := presented.credential.(*importedKeyCredential)
	if _, isJWT := presented.credential.(*jwtCredential); isJWT || imported {
		y.presented = presented.credential
	}
	if who.Workload != nil || imported && key.text != "" { // a new issuer can claim a key that looks like a JWT
		y.restsOn = append(y.restsOn, fsm.Workloads)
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
	if y.basis == nil {
		return true
	}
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
	if y.basis == nil || count == 0 {
		return
	}
	s, now := y.service, y.service.now()
	name, names := y.policy.RuleAt(rule, service.Caller{Account: y.basis.Account, Roles: y.roles})
	if !names {
		return
	}
	s.calls.CountMany(y.policy.record, fsm.CallKey{Account: y.basis.Account, Rule: name}, count, now)
	switch who, err := y.basis.identify(s.directory, s.state.Current()); {
	case err != nil:
	case who.Workload != nil:
		s.uses.NoteTrust(who.Workload.record, now)
	case y.basis.Access == "":
		s.uses.NoteToken(who.serviceToken, *who.secret, now)
	}
}
