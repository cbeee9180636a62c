package httpapi

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestTheStoryOfAGuard(t *testing.T) {
	address := serve(t, Config{})
	for _, c := range readGolden(t, "testdata/guards.story") {
		t.Run(c.name, func(t *testing.T) { c.check(t, exchange(t, address, c.request)) })
	}
}

func TestTheStoryOfAutomaticTLS(t *testing.T) {
	address := serve(t, Config{})
	for _, c := range readGolden(t, "testdata/roots.story") {
		t.Run(c.name, func(t *testing.T) { c.check(t, exchange(t, address, c.request)) })
	}
}

func TestOnlyTheAccountWithItsNameMayGuardAService(t *testing.T) {
	const service, url = "/_jeton/service/apps/worker", "https://worker.example"
	w := newWorkloads(t)
	for _, put := range [][2]string{
		{service, `{"url":"` + url + `"}`},
		{"/_security/service/rival/copy", `{"roles":["superuser"]}`},
		{"/_security/service/rival/copy/credential/trust/main", `{"issuer":"ci","claims":{"repository_id":"42"}}`},
	} {
		w.expect(w.send(http.MethodPut, put[0], asElastic, put[1]), http.StatusOK, "")
	}
	own, ambiguous := known("Bearer $worker"), "Bearer "+w.Sign(w.GitHub(clusterURL))
	w.expect(w.send(http.MethodGet, "/_security/_authenticate", ambiguous, ""), http.StatusUnauthorized, "")

	request, granted := httptest.NewRequest(http.MethodPost, standardTokenPath, strings.NewReader(clientGrant+"&resource="+url)), httptest.NewRecorder()
	request.SetBasicAuth("apps/worker", known("$worker"))
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	w.h.ServeHTTP(granted, request)
	w.expect(granted, http.StatusOK, "access_token")
	var bound struct {
		Value string `json:"access_token"`
	}
	must(json.Unmarshal(granted.Body.Bytes(), &bound))

	for _, route := range []string{service + "/_lease", service + "/_recheck"} {
		for _, admitted := range []string{own, ambiguous} {
			w.expect(w.send(http.MethodPost, route, admitted, `{"floor":0}`), http.StatusOK, "")
			w.expect(w.send(http.MethodPost, route, admitted, "{}"), http.StatusBadRequest, "the guard states no floor")
		}
		for _, refused := range []string{asElastic, known("Bearer $kibana"), "Bearer " + bound.Value} {
			w.expect(w.send(http.MethodPost, route, refused, `{"floor":0}`), http.StatusForbidden,
				"because a guard must log in as the service account [apps/worker], with a token that is not bound to a service")
		}
		w.expect(w.send(http.MethodPost, route, "", "{}"), http.StatusUnauthorized, "")
	}
}
