package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"jeton/cluster/peer"
	"jeton/protect/lending"
	"jeton/protect/outage"
)

// This file is a node's side of guards. The lender is the real one. The rest stands in for the few
// lines of the packages httpapi and protect that lead to it.

// simGrace is for how long a guard keeps a request open that no node confirms. Like the guard's other
// times, it is not scaled down as far as leases are.
const simGrace = 1500 * time.Millisecond

// newLender returns the lender of a node that starts.
func (l *simLife) newLender() *lending.Lender[*simState] {
	n := l.node
	return lending.New(lending.Config[*simState]{
		Node: lending.Node{
			Clock:   func() time.Duration { return n.clock().Boot },
			Lease:   func() (time.Duration, uint64) { return l.cluster.Lease() },
			HasLent: n.hasLent.Load(),
			Record:  l.recordLent,
		},
		State:   l.machine.state,
		Changes: simChanges,
		Length:  n.world.guardLease,
		Grain:   5 * time.Millisecond,
	})
}

var errCrashed = errors.New("the node has crashed")

func (l *simLife) recordLent(lent bool) error {
	if l.wire.dead() {
		return errCrashed
	}
	l.node.hasLent.Store(lent)
	return nil
}

func simChanges(before, after *simState) (names []string, all bool) {
	for name, secret := range before.Secrets {
		if after.Secrets[name] != secret {
			names = append(names, name)
		}
	}
	for slot := range simGuards {
		all = all || before.terms(simService(slot)) != after.terms(simService(slot))
	}
	return names, all
}

// simTerms is the fact that auth.lease and a service's outage time are unchanged, so changeLease ends all sessions.
type simTerms struct {
	service string
	lease   time.Duration
	outage  int64
}

func (s *simState) terms(service string) simTerms {
	t := simTerms{service: service, lease: s.Fresh.Lease}
	if s.real != nil {
		if row, exists := s.real.Outages().Service(service); exists {
			t.outage = row.Outage
		}
	}
	return t
}

func (simTerms) Outline() lending.Outline           { return lending.Outline{RestsOn: []string{simSettings}} }
func (t simTerms) Holds(s *simState) bool           { return s.terms(t.service) == t }
func (simTerms) Used(int, int64, lending.Addresses) {}

// simCredential is what a caller presents, and the fact that it is valid.
type simCredential struct{ name, secret string }

func (c simCredential) Outline() lending.Outline {
	return lending.Outline{Key: c.String(), RestsOn: []string{c.name}}
}

func (c simCredential) Holds(s *simState) bool           { return s.Secrets[c.name] == c.secret }
func (simCredential) Used(int, int64, lending.Addresses) {}
func (c simCredential) String() string                   { return c.name + ":" + c.secret }

func parseSimCredential(text string) simCredential {
	name, secret, _ := strings.Cut(text, ":")
	return simCredential{name, secret}
}

// ServeHTTP responds to a guard.
func (v *visit) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(v.simLife.cluster.ctx, 300*time.Millisecond)
	defer cancel()
	var response any
	var err error
	switch service, route := path.Split(strings.TrimPrefix(r.URL.Path, "/_jeton/service/")); route {
	case "_lease":
		response, err = v.renew(ctx, path.Clean(service), r)
	case "_recheck":
		response, err = v.recheck(ctx, path.Clean(service), r)
	default:
		err = v.check(ctx, w.Header(), r)
	}
	w.Header().Set("Content-Type", "application/json")
	switch {
	case errors.Is(err, peer.ErrMiss):
		w.WriteHeader(http.StatusUnauthorized)
	case err != nil:
		w.WriteHeader(http.StatusServiceUnavailable)
	default:
		_ = json.NewEncoder(w).Encode(response)
	}
}

// decide returns the state that has decided whether all credentials are valid. By the time it returns,
// the node may have a different one.
func (v *visit) decide(ctx context.Context, service string, floor uint64, credentials ...simCredential) (decidedIn *simState, err error) {
	_, err = peer.DecideFresh(ctx, v.sourceFor(service, floor), func(s *simState) (bool, error) {
		decidedIn = s
		for _, c := range credentials {
			if !c.Holds(s) {
				return false, nil
			}
		}
		return true, nil
	})
	v.linger()
	return decidedIn, err
}

func (v *visit) renew(ctx context.Context, service string, r *http.Request) (lending.Response, error) {
	var request lending.Request
	if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
		return lending.Response{}, err
	}
	if request.End && v.keeper != nil {
		return v.keeper.Renew(ctx, service, request), nil
	}
	state, err := v.decide(ctx, service, 0) // as for the guard's own token
	switch {
	case err != nil:
		return lending.Response{}, err
	case request.Session == "" && v.keeper != nil:
		return v.openWithRow(ctx, service, request.Floor)
	case request.Session == "":
		return v.open(state, service)
	case v.keeper == nil:
		return v.lender.Renew(ctx, service, request), nil
	case v.sourceFor(service, 0).Permit().Outage:
		return lending.Response{}, errNoLease
	}
	return v.keeper.Renew(ctx, service, request), nil
}

var errNoLease = errors.New("the node has no lease")

func guardOf(service string) lending.Guard {
	return lending.Guard{Service: service, Budget: path.Dir(service)}
}

func describeTerms() *lending.Terms {
	return &lending.Terms{Rules: []lending.Rule{{}}, Grace: simGrace.Milliseconds()}
}

func (v *visit) open(state *simState, service string) (lending.Response, error) {
	session, err := v.lender.Open(guardOf(service), state.terms(service))
	return lending.Response{Session: session, Terms: describeTerms()}, err
}

// openWithRow is for profiles with outages. A node without a majority sends only the terms.
func (v *visit) openWithRow(ctx context.Context, service string, floor uint64) (lending.Response, error) {
	state, err := v.CatchUp(ctx)
	if err != nil && v.sourceFor(service, floor).Permit().Outage {
		return lending.Response{Terms: describeTerms()}, nil
	}
	if err != nil {
		return lending.Response{}, err
	}
	response, err := v.open(state, service)
	response.Revocation = state.real.LastRevocation()
	if err == nil && outage.Admits(state.real, guardOf(service)) {
		response.Terms.Outage, err = v.keeper.Register(ctx, state.real, guardOf(service), response.Session)
	}
	return response, err
}

var errOverloaded = errors.New("the node is overloaded")

// check is /_jeton/auth.
func (v *visit) check(ctx context.Context, response http.Header, r *http.Request) error {
	if w := v.node.world; !w.isOver() && w.net.chance(30) == 0 {
		return errOverloaded // so the guard asks a node that does not have its session
	}
	c := parseSimCredential(r.Header.Get("Authorization"))
	service := r.URL.Query().Get("service")
	floor, err := strconv.ParseUint(r.Header.Get("X-Jeton-Guard-Floor"), 10, 64)
	if err != nil {
		return err
	}
	state, err := v.decide(ctx, service, floor, c)
	if err != nil {
		return err
	}
	if w := v.node.world; w.net.chance(time.Duration(w.profile.hashes)) == 0 {
		sleepUntil(w.over, w.net.chance(150*time.Millisecond)) // a slow hash
	}
	yes, err := json.Marshal(v.lend(r.Header.Get("X-Jeton-Guard"), state.terms(service), c))
	response.Set("Remote-User", c.name)
	response.Set("X-Jeton-Yes", string(yes))
	return err
}

func (v *visit) lend(session string, terms simTerms, c simCredential) *lending.Yes {
	return &lending.Yes{Loan: v.lender.Lend(session, terms, c, c.Holds), Basis: c.String(), Rules: []int{0}}
}

func (v *visit) recheck(ctx context.Context, service string, r *http.Request) (result lending.Rechecked, err error) {
	var request lending.Recheck
	if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
		return result, err
	}
	var credentials []simCredential
	for _, open := range request.Requests {
		credentials = append(credentials, parseSimCredential(open.Basis))
	}
	state, err := v.decide(ctx, service, request.Floor, credentials...)
	undecided := err != nil && !errors.Is(err, peer.ErrMiss)
	if undecided && (state == nil || !slices.ContainsFunc(credentials, func(c simCredential) bool { return c.Holds(state) })) {
		return result, err
	}
	result.Requests = make([]*lending.Yes, len(credentials))
	for i, c := range credentials {
		if c.Holds(state) {
			result.Requests[i] = v.lend(request.Session, state.terms(service), c)
		} else if undecided {
			result.Undecided = append(result.Undecided, i)
		}
	}
	return result, nil
}
