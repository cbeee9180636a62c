package httpapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/internal/testing/testissuer"
)

const clusterURL = "https://jeton.example"

// workloads is a server whose account apps/worker trusts the repository 42.
type workloads struct {
	*testissuer.Issuer
	t *testing.T
	h http.Handler
}

func newWorkloads(t *testing.T) workloads {
	world := newWorld(func(c *auth.Config) { c.Now = time.Now })
	w := workloads{testissuer.Offline("https://ci.example", "ES256"), t, New(world.with(Config{TokenService: true}))}
	for _, put := range [][2]string{
		{settingsPath, `{"persistent":{"oauth.issuer":"` + clusterURL + `"}}`},
		{"/_jeton/issuer/ci", fmt.Sprintf(`{"url":%q,"jwks":%s}`, w.URL, w.JWKS())},
		{"/_security/service/apps/worker/credential/trust/main", `{"issuer":"ci","claims":{"repository_id":"42"}}`},
	} {
		w.expect(w.send(http.MethodPut, put[0], asElastic, put[1]), http.StatusOK, "")
	}
	return w
}

func (w workloads) send(method, uri, authorization, body string) *httptest.ResponseRecorder {
	request, recorder := httptest.NewRequest(method, uri, strings.NewReader(body)), httptest.NewRecorder()
	request.Header.Set("Authorization", authorization)
	request.Header.Set("Content-Type", "application/json")
	w.h.ServeHTTP(recorder, request)
	return recorder
}

func (w workloads) expect(got *httptest.ResponseRecorder, status int, text string) {
	w.t.Helper()
	if all := fmt.Sprint(got.Header(), got.Body); got.Code != status || !strings.Contains(all, text) {
		w.t.Errorf("%d %s, want %d with %q", got.Code, all, status, text)
	}
}

const (
	byAssertion = clientGrant + "&client_assertion_type=urn:ietf:params:oauth:client-assertion-type:jwt-bearer&client_assertion="
	byGrant     = "grant_type=urn:ietf:params:oauth:grant-type:jwt-bearer&assertion="
	byExchange  = "grant_type=urn:ietf:params:oauth:grant-type:token-exchange&subject_token_type=urn:ietf:params:oauth:token-type:jwt&subject_token="
)

func TestEveryFormOfAJWTGetsAnAccessToken(t *testing.T) {
	w := newWorkloads(t)
	jwt := w.Sign(w.GitHub(clusterURL))
	for name, form := range map[string]formRequest{
		"a client assertion":         {body: byAssertion + jwt + "&client_id=apps/worker"},
		"from a file":                {body: byAssertion + url.QueryEscape(byteOrderMark+jwt+" \r\n")},
		"with an empty password":     {body: byAssertion + jwt, authorization: basicOf("apps%2Fworker", "")},
		"of SPIFFE":                  {body: strings.Replace(byAssertion, "jwt-bearer", "jwt-spiffe", 1) + jwt},
		"a grant":                    {body: byGrant + jwt},
		"an exchange":                {body: byExchange + jwt + "&scope=&audience=" + clusterURL + "&requested_token_type=" + accessTokenType},
		"with a placeholder":         {body: byExchange + jwt, authorization: basicOf("apps/worker", "unused")},
		"of an ID token":             {body: strings.Replace(byExchange, "type:jwt", "type:id_token", 1) + jwt},
		"the client's secret":        {body: clientGrant + "&client_id=apps/worker&client_secret=" + jwt},
		"the client's secret, Basic": {body: clientGrant, authorization: basicOf("apps/worker", jwt)},
		"a bearer token":             {body: clientGrant, authorization: "Bearer " + jwt},
	} {
		got := form.send(w.h)
		var issued standardToken
		if err := json.Unmarshal(got.Body.Bytes(), &issued); err != nil || issued.ExpiresIn <= 300 ||
			(issued.IssuedTokenType == accessTokenType) != strings.Contains(form.body, "subject_token") {
			t.Errorf("%s: %d %s", name, got.Code, got.Body)
		}
		w.expect(w.send(http.MethodGet, gatewayPath+"?account=apps/worker", "Bearer "+issued.AccessToken, ""), http.StatusOK, "X-Jeton-Trust:[main]")
	}
}

func TestEachFormRefusesAJWTInTheWordsOfItsStandard(t *testing.T) {
	w := newWorkloads(t)
	good, bad := w.Sign(w.GitHub(clusterURL)), w.Sign(w.GitHub(clusterURL).With("repository_id", "43"))
	const reason = `","error_description":"the JWT matches no trust: it fails on the claim [repository_id]`
	for _, c := range []struct {
		form   formRequest
		status int
		text   string
	}{
		{formRequest{body: byAssertion + bad}, 401, "invalid_client" + reason},
		{formRequest{body: byGrant + bad}, 400, "invalid_grant" + reason},
		{formRequest{body: byExchange + bad}, 400, "invalid_request" + reason},
		{formRequest{body: byAssertion + "garbage"}, 401, "malformed"},
		{formRequest{body: byAssertion + good + "&client_id=apps/other"}, 401, "no trust of the service account [apps/other]"},
		{formRequest{body: byAssertion + good + "&client_id=apps/other", authorization: basicOf("apps/worker", "")}, 400, "different clients"},
		{formRequest{body: byAssertion + good + "&client_secret=other"}, 400, "send only one"},
		{formRequest{body: byGrant + good, authorization: "Bearer " + known("$worker")}, 400, "send only one"},
		{formRequest{body: byGrant + good + "&client_secret=" + bad}, 400, "send only one"},
		{formRequest{body: byGrant + good + "&assertion=" + bad}, 400, "repeated"},
		{formRequest{body: byGrant, authorization: "Bearer " + known("$worker")}, 400, "assertion is missing"},
		{formRequest{body: clientGrant + "&client_assertion=" + good}, 400, "client_assertion_type must be"},
		{formRequest{body: strings.Replace(byExchange, "type:jwt", "type:saml2", 1) + good}, 400, "subject_token_type must be"},
		{formRequest{body: byExchange + good + "&actor_token=x"}, 400, "actor_token"},
		{formRequest{body: byExchange + good + "&requested_token_type=x"}, 400, "requested_token_type"},
		{formRequest{uri: standardTokenPath + "?" + byGrant + good}, 400, "URLs are logged"},
		{formRequest{uri: revokePath, authorization: asElastic, body: "token=" + good}, 400, "unsupported_token_type"},
	} {
		w.expect(c.form.send(w.h), c.status, c.text)
	}
}

func TestAJWTIsABearerTokenAndItsTextStaysText(t *testing.T) {
	w := newWorkloads(t)
	const gateway, hostile = gatewayPath + "?account=apps/worker", "a b\r\nRemote-User: \"é\\%"
	claims := w.GitHub(clusterURL).With("sub", hostile)
	jwt, subject := w.Sign(claims), `X-Jeton-Subject:[a%20b%0D%0ARemote-User:%20"%C3%A9\%25]`
	w.expect(w.send(http.MethodGet, gateway, "Bearer "+jwt, ""), http.StatusOK, subject)
	w.expect(w.send(http.MethodGet, gateway, basicOf("anybody", jwt), ""), http.StatusOK, subject)
	w.expect(w.send(http.MethodGet, "/_security/_authenticate", "Bearer "+jwt, ""), http.StatusOK, subject)
	w.expect(formRequest{uri: introspectPath, body: byAssertion + jwt + "&token=" + jwt}.send(w.h), http.StatusOK, `"trust":"main"`)

	refused := "Bearer " + w.Sign(claims.With("aud", hostile))
	const challenge = `error_description="the JWT's claim [aud] is [a b?r?nRemote-User: ???u00e9??%]: request a token for the audience [` + clusterURL + `]"`
	w.expect(w.send(http.MethodGet, gateway, refused, ""), http.StatusUnauthorized, challenge)
	w.expect(w.send(http.MethodGet, "/_security/_authenticate", refused, ""), http.StatusUnauthorized, challenge)
}

func TestAGatewayChoosesAmongTheAccountsOfAJWT(t *testing.T) {
	w := newWorkloads(t)
	w.expect(w.send(http.MethodPut, "/_security/service/shop/api", asElastic, `{"roles":[]}`), http.StatusOK, "")
	w.expect(w.send(http.MethodPut, "/_security/service/shop/api/credential/trust/all", asElastic, `{"issuer":"ci","claims":{"repository_owner_id":"7"}}`), http.StatusOK, "")
	jwt := "Bearer " + w.Sign(w.GitHub(clusterURL))
	w.expect(w.send(http.MethodGet, gatewayPath+"?account=apps/*", jwt, ""), http.StatusOK, "Remote-User:[apps/worker]")
	w.expect(w.send(http.MethodGet, gatewayPath+"?account=*", jwt, ""), http.StatusUnauthorized, "several service accounts")
}

func TestAGatewaySaysThatAJWTIsTooLong(t *testing.T) {
	w := newWorkloads(t)
	jwt := w.Sign(w.GitHub(clusterURL).With("groups", strings.Repeat("x", 8<<10)))
	w.expect(w.send(http.MethodGet, gatewayPath+"?account=*", "Bearer "+jwt, ""), http.StatusUnauthorized, `error_description="the JWT is longer than 8192 bytes`)
}

func TestOnlyAnAdministratorGetsAnExplanation(t *testing.T) {
	w := newWorkloads(t)
	body := fmt.Sprintf(`{"jwt":%q}`, w.Sign(w.GitHub(clusterURL).With("repository_id", "43")))
	w.expect(w.send(http.MethodPost, explainPath, asElastic, body), http.StatusOK, `{"name":"repository_id","expected":"42","actual":["43"],"matches":false}`)
	w.expect(w.send(http.MethodPost, explainPath, "Bearer "+w.Sign(w.GitHub(clusterURL)), body), http.StatusForbidden, "trust/get")
	w.expect(w.send(http.MethodPost, explainPath, asElastic, `{"jwt":"x"}`), http.StatusBadRequest, "malformed")
}
