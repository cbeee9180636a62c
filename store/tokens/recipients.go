package tokens

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/account"
	"jeton/model/lifetime"
	"jeton/model/person"
	"jeton/model/token"
)

// ifRecorded returns zero for a recipient that is only assumed.
func ifRecorded(who fsm.Creator, recorded bool) fsm.Creator {
	if !recorded {
		return fsm.Creator{}
	}
	return who
}

// recipients says who was given the values of a token.
type recipients struct {
	current  string
	previous string // "" unless the value is in its grace period
	assumed  bool   // one of them was not recorded
}

func recipientsOf(t *fsm.ServiceToken, now time.Time) recipients {
	who, recorded := t.Recipient()
	r := recipients{current: who.Principal, assumed: !recorded}
	if t.Previous != nil && t.Previous.Until > now.UnixMilli() {
		who, recorded = t.PreviousRecipient()
		r.previous, r.assumed = who.Principal, r.assumed || !recorded
	}
	return r
}

// canWork reports whether the token is accepted now, or would be if its account were enabled.
func canWork(state *fsm.State, t *fsm.ServiceToken, now time.Time) bool {
	_, exists := state.ServiceAccount(t.Account)
	return !lifetime.HasExpired(t, now) && (exists || account.BuiltInNamed(t.Account) != nil)
}

// creatorSearch finds the records of one user, person or service account, among those that a caller may see.
type creatorSearch struct {
	state   *fsm.State
	now     time.Time
	caller  auth.Identity
	visible auth.Visible
	// principals are the names under which records know the one who is looked for. A person who was
	// renamed has several.
	principals map[string]bool
	wanted     string // one of those names, even if no record has it
	// incomplete has a sentence for each reason why the search may miss something.
	incomplete []string
}

// searchCreator authorizes a search, and finds out whom the name means.
func (s *Service) searchCreator(ctx context.Context, who auth.Identity, name string) (*creatorSearch, error) {
	visible, err := s.checkAllCredentials(ctx, who)
	if err != nil {
		return nil, err
	}
	return s.findCreator(ctx, who, visible, name)
}

// findCreator finds out whom the name means. It reads all visible records, because any of them can make the name ambiguous.
func (s *Service) findCreator(ctx context.Context, who auth.Identity, visible auth.Visible, name string) (*creatorSearch, error) {
	if person.Plain(name) == "" || token.HasSecret(name) { // responses repeat the name
		return nil, &auth.ArgumentError{Reason: "the name is empty or looks like a token: give that of a user, a person or a service account"}
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return nil, err
	}
	q := &creatorSearch{state: state, now: s.core.Now(), caller: who.ReloadedIn(state), visible: visible, incomplete: []string{}}
	if !visible.All {
		q.warn("only the accounts that are delegated to you were searched")
	}
	q.principals = q.recorded()
	q.wanted, err = q.resolve(name)
	maps.DeleteFunc(q.principals, func(principal string, _ bool) bool { return !person.Same(principal, q.wanted) })
	return q, err
}

// received reports whether the wanted principal was given the token's secret, or its previous secret.
func (q *creatorSearch) received(t *fsm.ServiceToken) bool {
	r := recipientsOf(t, q.now)
	return q.principals[r.current] || q.principals[r.previous]
}

func (q *creatorSearch) warn(format string, args ...any) {
	q.incomplete = append(q.incomplete, fmt.Sprintf(format, args...))
}

// recorded returns every principal that the visible records name. It warns about tokens that may name the wrong one.
func (q *creatorSearch) recorded() map[string]bool {
	principals, assumed := map[string]bool{}, 0
	for t := range visibleTokens(q.visible, q.state, "") {
		r := recipientsOf(&t, q.now)
		principals[r.current], principals[r.previous] = true, true
		for _, holder := range holdersOf(&t) {
			principals[holder.Principal] = true
		}
		if r.assumed && canWork(q.state, &t, q.now) {
			assumed++
		}
	}
	if assumed > 0 {
		q.warn("Jeton has not always recorded who rotates a token, so tokens without that record count for their creators (%d of all that you may see); "+
			"the audit log may show who has rotated them", assumed)
	}
	for r := range q.others() {
		for _, author := range r.authors {
			principals[author.Principal] = true
		}
	}
	if q.caller.May(account.ActionGetUser) {
		for p := range q.state.People() {
			principals[p.Principal()] = true
		}
		for u := range q.state.Users() {
			principals[u.Name] = true
		}
	}
	delete(principals, "")
	return principals
}

// resolve returns the principal that a name means. Records outlive users and people, so it looks at
// the records' names, and at what each person is called now.
func (q *creatorSearch) resolve(name string) (string, error) {
	if local, ok := strings.CutPrefix(name, person.LocalPrefix); ok {
		return local, nil
	}
	if _, _, ok := person.Parse(name); ok {
		return name, nil
	}
	choices := map[string]string{} // by the person's ID, which is empty for a user or an account
	for _, principal := range slices.Sorted(maps.Keys(q.principals)) {
		called, id, isPerson := person.Parse(principal)
		current, exists := q.state.Person(id)
		switch {
		case principal == name:
			choices[""] = person.LocalPrefix + name
		case isPerson && (strings.EqualFold(called, name) || exists && person.HasName(current.Names(), name)):
			choices[id] = principal
		}
	}
	switch found := slices.Sorted(maps.Values(choices)); len(found) {
	case 0:
		return name, q.checkUnrecorded(name)
	case 1:
		return q.resolve(found[0])
	default:
		return "", &auth.ArgumentError{Reason: "the name [" + name + "] is ambiguous: give one of [" + strings.Join(found, ", ") + "]"}
	}
}

// checkUnrecorded refuses a name that no record has, unless its owner exists. An empty list would look
// like proof that the one who was meant leaves nothing behind.
func (q *creatorSearch) checkUnrecorded(name string) error {
	_, isAccount := q.state.ServiceAccount(name)
	if _, reserved := account.LookupReservedUser(name); reserved || isAccount && q.visible.Has(name) {
		return nil
	}
	var names []string
	for _, principal := range slices.Sorted(maps.Keys(q.principals)) {
		names = append(names, person.Plain(principal))
	}
	advice := "check the spelling; if they were deleted, none of those records is theirs"
	if meant := person.Meant(name, names); meant != "" {
		advice = "did you mean " + meant + "?"
	}
	return codes.UnknownUser.Wrap(&auth.ArgumentError{Reason: "nobody is named " + name + " in the records that you may see; " + advice})
}
