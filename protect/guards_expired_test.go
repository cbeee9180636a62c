package protect

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/service"
	"jeton/protect/lending"
	"jeton/store/oauth"
)

// openStreams has the streams of apps/worker, which logs in for each of them.
type openStreams struct {
	*node
	t      *testing.T
	worker auth.Identity
	open   map[string][]lending.OpenRequest // by service
}

func newOpenStreams(t *testing.T, services ...string) *openStreams {
	n := oneNode(t)
	worker, err := n.AsBearer(strings.TrimPrefix(n.workerWith(), "Bearer "))
	storetest.ExpectPermitted(t, err)
	for _, name := range services {
		storetest.ExpectPermitted(t, n.ServiceAs(storetest.Elastic, name, admitsWorker))
	}
	n.SetBudget(1 << 20)
	return &openStreams{n, t, worker, map[string][]lending.OpenRequest{}}
}

func (s *openStreams) add(name string, count int) {
	s.t.Helper()
	for range count {
		issued, err := s.CreateAccessTokenFor(s.t.Context(), s.worker, oauth.AccessRequest{})
		if err != nil {
			s.t.Fatal(err)
		}
		p, err := s.CheckService(s.t.Context(), ServiceRequest{
			Service: name, Request: service.Request{Method: "GET", Target: "/"}, Authorizations: []string{"Bearer " + issued.AccessToken}, Guard: "none",
		})
		storetest.ExpectPermitted(s.t, err)
		s.open[name] = append(s.open[name], lending.OpenRequest{Basis: p.Yes.Basis, Method: "GET", Target: "/"})
	}
}

// outliveTokens lets an hour pass, in which the guards recheck their streams and the leader purges.
func (s *openStreams) outliveTokens() {
	for range 3 {
		s.World.Later(20 * time.Minute)
		s.recheck()
		for s.PurgeStep() {
		}
	}
	s.recheck()
}

func (s *openStreams) recheck() {
	for name, all := range s.open {
		s.open[name] = nil
		for requests := range slices.Chunk(all, maxRechecked) {
			answer, err := s.Recheck(s.t.Context(), auth.Identity{Username: name, ServiceAccount: true}, name, lending.Recheck{Requests: requests})
			storetest.ExpectPermitted(s.t, err)
			for i, yes := range answer.Requests {
				if yes != nil {
					s.open[name] = append(s.open[name], requests[i])
				}
			}
		}
	}
}

func TestTheExpiredTokensOfStreamsCountAgainstNoLimitOfTheCaller(t *testing.T) {
	const streams = 900 // about half of the namespace's limit
	s := newOpenStreams(t, storetest.OrdersName)
	s.TokenService.Limit = 2 * streams
	for range 3 {
		s.add(storetest.OrdersName, streams)
		s.outliveTokens()
	}
	if open := len(s.open[storetest.OrdersName]); open != 3*streams {
		t.Errorf("%d streams are open, want %d", open, 3*streams)
	}
	for _, u := range s.Usages(storetest.Elastic) {
		if u.Logins != 0 {
			t.Errorf("got %+v, want no logins", u)
		}
	}
}

func TestOnlyTheServiceWithTooManyExpiredTokensLosesStreams(t *testing.T) {
	s := newOpenStreams(t, storetest.OrdersName, "shop/cart", "ads/feed")
	s.add("shop/cart", 10)
	s.add("ads/feed", 10)
	s.open[storetest.OrdersName] = slices.Concat(s.open["shop/cart"], s.open["ads/feed"])
	// Large tokens reach the bound sooner.
	s.worker = s.Directory.Narrowed(s.State.Current(), s.worker, storetest.Numbered(strings.Repeat("r", 400)+"%d", 100))
	for range 8 {
		s.add(storetest.OrdersName, 20)
		s.outliveTokens()
	}
	if got := fmt.Sprint(len(s.open["shop/cart"]), len(s.open["ads/feed"])); got != "10 10" {
		t.Errorf("the other services have %s streams", got)
	}
	if kept := s.State.Current().Usage(fsm.UsageOfLogins, "apps/"); kept > 4<<20+20<<10 || kept < 4<<20-100<<10 {
		t.Errorf("the expired tokens take %d bytes, want about 4 MiB", kept)
	}
}

func TestTheStreamsOfOneServiceDoNotShortenTheTokensForAnother(t *testing.T) {
	const streams = 1000 // over half of the namespace's limit, and of the account's
	s := newOpenStreams(t, storetest.OrdersName)
	s.TokenService.Limit = 2 * streams
	storetest.ExpectPermitted(t, s.ServiceAs(storetest.Elastic, "ads/feed", `{"outage": "1h", "allow": {"apps": {"accounts": ["apps/*"]}}}`))
	s.add(storetest.OrdersName, streams)
	s.outliveTokens()
	issued, err := s.CreateAccessTokenFor(t.Context(), s.worker, oauth.AccessRequest{Service: "ads/feed", Outlast: true})
	if err != nil || issued.ExpiresIn != 2*time.Hour {
		t.Errorf("the token lives for %s, want twice the outage time; error: %v", issued.ExpiresIn, err)
	}
}
