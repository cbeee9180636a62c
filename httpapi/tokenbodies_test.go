package httpapi

import (
	"encoding/json"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"jeton/auth"
)

func TestTheTokenServiceMayBeOff(t *testing.T) {
	w := newWorld(func(c *auth.Config) { c.Tokens.Enabled = false })
	for _, request := range []string{`POST /_security/oauth2/token {"grant_type":"client_credentials"}`, `DELETE /_security/oauth2/token {"username":"joe"}`} {
		const want = `"type":"feature_not_enabled_exception","reason":"security tokens are not enabled","disabled.feature":"security_tokens"},"status":400}`
		if a := w.ask(request); a.Code != http.StatusBadRequest || !strings.HasSuffix(a.Body.String(), want) {
			t.Errorf("%s: %d %s", request, a.Code, a.Body)
		}
	}
}

// The last use is stored to the hour.
func TestUnusedForLimitsTheList(t *testing.T) {
	w := newWorld(func(c *auth.Config) { c.Now = func() time.Time { return worldTime.Add(48 * time.Hour) } })
	for unused, want := range map[string]string{"2d": `{"count":6}`, "3d": `{"count":0}`} {
		if a := w.ask("GET /_security/service/_credentials?filter_path=count&unused_for=" + unused); a.Body.String() != want {
			t.Errorf("%s: %d %s", unused, a.Code, a.Body)
		}
	}
}

func TestServiceAccountAPIsNeedTLSInProduction(t *testing.T) {
	w := newWorld(func(c *auth.Config) { c.RequireTLS = true })
	const token = "/_security/service/elastic/fleet-server/credential"
	for request, feature := range map[string]string{
		"GET /_security/service":         "get service accounts",
		"GET " + token:                   "get service account credentials",
		"POST " + token + "/token/new":   "create service account token",
		"DELETE " + token + "/token/new": "delete service account token",
	} {
		want := `"type":"exception","reason":"[` + feature + `] requires TLS for the HTTP interface"},"status":500}`
		if a := w.ask(request); a.Code != http.StatusInternalServerError || !strings.HasSuffix(a.Body.String(), want) {
			t.Errorf("%s: %d %s", request, a.Code, a.Body)
		}
	}
	a := exchange(t, serve(t, w.with(Config{})), "GET /\nAuthorization: "+asFleet)
	const want = `{"error":{"root_cause":[{"type":"exception","reason":"[service account authentication] requires TLS for the HTTP interface"}],` +
		`"type":"security_exception","reason":"error attempting to authenticate request","caused_by":{"type":"exception",`
	if a.status != http.StatusUnauthorized || !strings.HasPrefix(a.body, want) {
		t.Errorf("%d %s", a.status, a.body)
	}
}

func TestA401OffersBearerOnlyWithTheTokenService(t *testing.T) {
	for on, want := range map[bool]string{
		true:  `Basic realm="security", charset="UTF-8" | Bearer realm="security" | ApiKey`,
		false: `Basic realm="security", charset="UTF-8" | ApiKey`,
	} {
		a := exchange(t, serve(t, Config{TokenService: on}), "GET /\nAuthorization: none")
		offered := a.header.Values("WWW-Authenticate")
		if strings.Join(offered, " | ") != want {
			t.Errorf("%v: %q", on, offered)
		}
		repeated, err := encode(object{{"WWW-Authenticate", offered}})
		if err != nil || strings.Count(a.body, `"header":`+string(repeated)) != 2 {
			t.Errorf("%v: %s", on, a.body)
		}
	}
}

func TestATokenIsInNoLogAndNoResponse(t *testing.T) {
	var j journal
	address := serve(t, Config{Logger: j.logger()})
	for _, body := range []string{
		`{"grant_type":"password","username":"bob","password":"hush"}`, `{"grant_type":"refresh_token","refresh_token":"hush"}`,
		`{"grant_type":"password","username":"unknown","password":"hush"}`, `{"password":["hush"]}`, `{"refresh_token":"hush"`,
		`{"password":hush}`, `{"token":"hush","refresh_token":"hush"}`, `{"token":"hush","username":"joe"}`, `{"token":{"hush":1}}`,
		`{"grant_type":"_kerberos","kerberos_ticket":"hush"}`,
	} {
		for _, method := range []string{"POST", "DELETE"} {
			a := exchange(t, address, method+" /_security/oauth2/token\nContent-Type: application/json\n\n"+body)
			if strings.Contains(a.body, "hush") {
				t.Errorf("%s %s: %s", method, body, a.body)
			}
		}
	}
	granted := exchange(t, address, "POST /_security/oauth2/token\nContent-Type: application/json\n\n"+`{"grant_type":"password","username":"test_admin","password":"x-pack-test-password"}`)
	secrets := regexp.MustCompile(`_token":"([^"]+)"`).FindAllStringSubmatch(granted.body, -1)
	if len(secrets) != 2 {
		t.Fatal(granted.body)
	}
	if log := j.String(); strings.Contains(log, "hush") || strings.Contains(log, secrets[0][1]) || strings.Contains(log, secrets[1][1]) {
		t.Error(log)
	}
}

// Each body goes to a route where it could have an effect. It must be either applied or
// refused, with a valid response.
func FuzzBodiesOfTokens(f *testing.F) {
	places := []string{
		"POST /_security/oauth2/token",
		"POST /_xpack/security/oauth2/token?pretty",
		"DELETE /_security/oauth2/token",
		"PUT /_security/service/apps/worker",
		"POST /_security/_query/service",
		"POST /_security/service/elastic/fleet-server/credential/token/token1",
		"POST /_security/service/elastic/fleet-server/credential/token/token1/_rotate",
	}
	for place, body := range []string{
		`{"grant_type":"password","username":"u","password":"p","scope":null}`,
		`{"grant_type":"refresh_token","refresh_token":"\ud800"}`,
		`{"token":"t","refresh_token":"","username":"u","realm_name":"r"}`,
		`{"roles":["r",null],"enabled":false}`,
		`{"query":{"term":{"username":"a"}},"sort":["username"],"search_after":["a"]}`,
		`{"expiration":"1d","metadata":{"a":{"b":[1e999,-0.0,"<\u2028>"]},"":null}}`,
		`{"grace_period":"30d"}`,
	} {
		f.Add(uint(place), body)
	}
	w := newWorld()
	h := New(w.with(Config{TokenService: true}))
	f.Fuzz(func(t *testing.T, place uint, body string) {
		at := places[place%uint(len(places))]
		method, uri, _ := strings.Cut(at, " ")
		a := askHandler(h, method, uri, body)
		checkAnswer(t, at, a)
		if a.Code == http.StatusOK && body != "" && !json.Valid([]byte(body)) {
			t.Errorf("%s took %q", at, body)
		}
	})
}
