//go:build unix

package callers_test

import (
	"net/http"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

func TestAServiceThatNoLongerAdmitsTheProxy(t *testing.T) {
	t.Parallel()
	tellEach(t, testkit.Virtual, map[string]func(shop){
		"the other ports work, and this one recovers": lockedOut,
		"the proxy's own mistakes still end it":       ownMistakes,
	})
}

// lockOut removes the rule for shop/web.
func (s shop) lockOut(service, url string) {
	s.Helper()
	s.put("/_jeton/service/"+service, `{"url":"`+url+`","allow":{"others":{"accounts":["shop/other"]}}}`)
}

func lockedOut(s shop) {
	upstream, address := s.serve(describe), testkit.FreeAddress(s.T)
	theirs, plain := s.record(upstream, ""), s.record("http://orders.example", "")
	s.lockOut(theirs, upstream)
	node, logins := s.countLogins()
	proxy := s.start(theirs+"="+address, plain+"=0", s.record(s.serve(describe), "")+"=0", "--token-file", s.tokenFile, "--url", node)
	s.get(proxy.Ready()).want(http.StatusOK, "")
	proxy.WaitLogged("has no rule for shop/web")
	proxy.WaitLogged("would get credentials without TLS")
	s.get("http://"+address).want(http.StatusBadGateway, "login_failed", "has no rule for shop/web")

	// Each attempt uses one of the 1,000 access tokens that the other ports need too.
	if !testkit.RealTime {
		time.Sleep(2 * time.Minute)
		before := logins.Load()
		for range 60 {
			s.get("http://"+address).want(http.StatusBadGateway, "login_failed")
			time.Sleep(time.Second)
		}
		if n := logins.Load() - before; n > 4 {
			s.Errorf("%d logins in a minute", n)
		}
	}

	s.move(theirs, upstream)
	testkit.EventuallyWithin(s.T, 2*time.Minute, "the port to work", func() bool { return s.get("http://"+address).status == http.StatusOK })
}

func ownMistakes(s shop) {
	good := s.record(s.serve(describe), "")
	for want, args := range map[string][]string{
		"cannot log in as shop/other": {good + "=0", "shop/none=0", "--account", "shop/other"},
		"shop/none does not exist":    {"shop/none=0", "shop/none=0"},
		"--to shop/none=URL":          {good + "=0", "shop/none=0", "--", "echo", "started"},
		"http://orders.example would": {good + "=0", "shop/none=0", "--to", "shop/none=http://orders.example"},
	} {
		s.admin().Jeton(proxyArgs(append([]string{"--token-file", s.tokenFile}, args...))...).Expect(s.T, 1, "", want)
	}
}
