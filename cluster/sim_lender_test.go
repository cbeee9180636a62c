package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"path"
	"strings"
	"time"

	"jeton/internal/freshness"
	"jeton/internal/lending"
)

// This file is a node's side of guards. The lender is the real one. The rest stands in for the few
// lines of the packages httpapi and security that lead to it.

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
		State:   l.machine.current.Load,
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
	return names, before.Fresh.Lease != after.Fresh.Lease
}

// simTerms is the fact that auth.lease is unchanged, so changeLease ends all sessions.
type simTerms struct{ lease time.Duration }

func (simTerms) Outline() lending.Outline { return lending.Outline{RestsOn: []string{simSettings}} }
func (t simTerms) Holds(s *simState) bool { return s.Fresh.Lease == t.lease }
func (simTerms) Used(int, int64)          {}

// simCredential is what a caller presents, and the fact that it is valid.
type simCredential struct{ name, secret string }

func (c simCredential) Outline() lending.Outline {
	return lending.Outline{Key: c.String(), RestsOn: []string{c.name}}
}

func (c simCredential) Holds(s *simState) bool { return s.Secrets[c.name] == c.secret }
func (simCredential) Used(int, int64)          {}
func (c simCredential) String() string         { return c.name + ":" + c.secret }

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
		response, err = v.recheck(ctx, r)
	default:
		err = v.check(ctx, w.Header(), r)
	}
	w.Header().Set("Content-Type", "application/json")
	switch {
	case errors.Is(err, freshness.ErrMiss):
		w.WriteHeader(http.StatusUnauthorized)
	case err != nil:
		w.WriteHeader(http.StatusServiceUnavailable)
	default:
		_ = json.NewEncoder(w).Encode(response)
	}
}

// decide returns the state that has decided whether all credentials are valid. By the time it returns,
// the node may have a different one.
func (v *visit) decide(ctx context.Context, credentials ...simCredential) (decidedIn *simState, err error) {
	_, err = freshness.Decide(ctx, freshness.Source[*simState](v.simSource), func(s *simState) (bool, error) {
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
	state, err := v.decide(ctx) // as for the guard's own token
	if err != nil {
		return lending.Response{}, err
	}
	if request.Session != "" {
		return v.lender.Renew(ctx, service, request), nil
	}
	session, err := v.lender.Open(lending.Guard{Service: service, Budget: path.Dir(service)}, simTerms{state.Fresh.Lease})
	return lending.Response{Session: session, Terms: &lending.Terms{Rules: []lending.Rule{{}}, Grace: simGrace.Milliseconds()}}, err
}

var errOverloaded = errors.New("the node is overloaded")

// check is /_jeton/auth.
func (v *visit) check(ctx context.Context, response http.Header, r *http.Request) error {
	if w := v.node.world; !w.isOver() && w.net.chance(30) == 0 {
		return errOverloaded // so the guard asks a node that does not have its session
	}
	c := parseSimCredential(r.Header.Get("Authorization"))
	state, err := v.decide(ctx, c)
	if err != nil {
		return err
	}
	if w := v.node.world; w.net.chance(time.Duration(w.profile.hashes)) == 0 {
		sleepUntil(w.over, w.net.chance(150*time.Millisecond)) // a slow hash
	}
	yes, err := json.Marshal(v.lend(r.Header.Get("X-Jeton-Guard"), state, c))
	response.Set("Remote-User", c.name)
	response.Set("X-Jeton-Yes", string(yes))
	return err
}

func (v *visit) lend(session string, state *simState, c simCredential) *lending.Yes {
	return &lending.Yes{Loan: v.lender.Lend(session, simTerms{state.Fresh.Lease}, c, c.Holds), Basis: c.String(), Rules: []int{0}}
}

func (v *visit) recheck(ctx context.Context, r *http.Request) (result lending.Rechecked, err error) {
	var request lending.Recheck
	if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
		return result, err
	}
	var credentials []simCredential
	for _, open := range request.Requests {
		credentials = append(credentials, parseSimCredential(open.Basis))
	}
	state, err := v.decide(ctx, credentials...)
	if err != nil && !errors.Is(err, freshness.ErrMiss) {
		return result, err
	}
	result.Requests = make([]*lending.Yes, len(credentials))
	for i, c := range credentials {
		if c.Holds(state) {
			result.Requests[i] = v.lend(request.Session, state, c)
		}
	}
	return result, nil
}
