//go:build unix

package callers_test

import (
	"context"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"net/url"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

func TestTheAddressOfAService(t *testing.T) {
	t.Parallel()
	tellEach(t, testkit.Virtual, map[string]func(shop){
		"a request follows a service that has moved":         moved,
		"a gateway's 502 makes the proxy look for a new url": movedBehindGateway,
		"a dead service causes few logins":                   deadService,
		"links lead through the proxy":                       links,
	})
}

// move gives a service a new url, and admits shop/web.
func (s shop) move(service, url string) {
	s.Helper()
	s.put("/_jeton/service/"+service, `{"url":"`+url+`","allow":{"web":{"accounts":["shop/web"]}}}`)
}

func moved(s shop) {
	service, next := s.record("http://"+testkit.FreeAddress(s.T), ""), s.serve(describe)
	local := s.proxy(service)
	s.move(service, next)
	if testkit.RealTime { // the login may take longer than a request waits for it
		s.awaitStatus(local, http.StatusOK)
	}
	s.call(http.MethodPost, local, strings.NewReader("order")).want(http.StatusOK, "", next, "5 bytes")
}

func movedBehindGateway(s shop) {
	service := s.record(s.serve(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }), "")
	local := s.proxy(service)
	s.get(local).want(http.StatusBadGateway, "")
	s.move(service, s.serve(describe))
	s.awaitStatus(local, http.StatusOK)
}

// Each login uses one of the 1,000 access tokens that the other ports need too.
func deadService(s shop) {
	node, logins := s.countLogins()
	local := s.proxy(s.record("http://"+testkit.FreeAddress(s.T), ""), "--url", node)
	began := time.Now()
	for range 120 {
		s.get(local).want(http.StatusBadGateway, "service_unreachable")
		time.Sleep(100 * time.Millisecond)
	}
	if n := int(logins.Load()); n > 2+int(time.Since(began)/(30*time.Second)) {
		s.Errorf("%d logins in %s", n, time.Since(began))
	}
}

func links(s shop) {
	upstream := s.serve(func(w http.ResponseWriter, r *http.Request) {
		w.Header()["Link"] = r.URL.Query()["link"]
		w.WriteHeader(http.StatusEarlyHints)
	})
	second := testkit.FreeAddress(s.T)
	local := s.start(s.record(upstream+"/v1", "")+"=0", s.record(s.serve(describe), "")+"="+second, "--token-file", s.tokenFile).Ready()
	// get returns the status, the links of the 103, and those of the response.
	get := func(links ...string) (status int, early, final string) {
		trace := &httptrace.ClientTrace{Got1xxResponse: func(_ int, h textproto.MIMEHeader) error {
			early = strings.Join(h["Link"], "\n")
			return nil
		}}
		ctx := httptrace.WithClientTrace(context.Background(), trace)
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, local+"/orders?"+url.Values{"link": links}.Encode(), nil)
		s.must(err)
		response, err := s.transport.RoundTrip(req)
		s.must(err)
		s.must(response.Body.Close())
		return response.StatusCode, early, strings.Join(response.Header["Link"], "\n")
	}
	for sent, want := range map[string]string{
		"<" + upstream + `/v1/orders?ids=1,2>; rel="next", <?page=9>; rel=last`: "<" + local + `/v1/orders?ids=1,2>; rel="next", <` + local + "/v1/orders?page=9>; rel=last",
		"<https://docs.example/>; title=\"a \\\" <b>\"\n</v1/a>; rel=up":        "<https://docs.example/>; title=\"a \\\" <b>\"\n<" + local + "/v1/a>; rel=up",
		"</login>; rel=help": "<" + upstream + "/login>; rel=help",
	} {
		if _, early, final := get(strings.Split(sent, "\n")...); early != want || final != want {
			s.Errorf("%s becomes\n%s and\n%s, want\n%s", sent, early, final, want)
		}
	}
	// Python's requests also follows a link without brackets.
	for _, sent := range []string{"</v1/a>; rel=up, <http://" + second + ">; rel=next", "http://" + second + "; rel=next"} {
		if status, early, final := get(sent); status != http.StatusBadGateway || early+final != "" {
			s.Errorf("%s gets %d, with the links %q and %q", sent, status, early, final)
		}
	}
}
