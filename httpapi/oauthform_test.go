package httpapi

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

const clientGrant = "grant_type=client_credentials"

// formRequest is a POST to a standard OAuth endpoint. The default is a form for /oauth2/token.
type formRequest struct {
	uri, authorization, contentType, body string
}

func (f formRequest) send(h http.Handler) *httptest.ResponseRecorder {
	request := httptest.NewRequest(http.MethodPost, cmp.Or(f.uri, standardTokenPath), strings.NewReader(f.body))
	request.Header.Set("Authorization", f.authorization)
	request.Header.Set("Content-Type", strings.TrimSpace(cmp.Or(f.contentType, formType)))
	request.Header.Set("Accept", "application/jwt, application/x-www-form-urlencoded")
	recorder := httptest.NewRecorder()
	h.ServeHTTP(recorder, request)
	return recorder
}

func basicOf(name, password string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(name+":"+password))
}

func oauthHandler(log *slog.Logger) *Handler {
	w := newWorld()
	return New(w.with(Config{TokenService: true, Logger: log}))
}

func TestTokenRequestsOfDeployedClients(t *testing.T) {
	h, secret := oauthHandler(nil), known("$worker")
	header := basicOf("apps/worker", secret)
	inBody := clientGrant + "&client_id=apps%2Fworker&client_secret=" + url.QueryEscape(secret)
	for want, requests := range map[int]map[string]formRequest{
		http.StatusOK: {
			"credentials twice":            {authorization: header, body: inBody},
			"twice, escaped in the header": {authorization: basicOf("apps%2Fworker", url.QueryEscape(secret)), body: inBody},
			"twice, once as Bearer":        {authorization: "Bearer " + secret, body: inBody},
			"an empty Basic password":      {authorization: basicOf("apps/worker", ""), body: inBody},
			"empty Basic credentials":      {authorization: basicOf("", ""), body: inBody},
			"a scheme alone":               {authorization: "Bearer", body: inBody},
			"the token as the user name":   {authorization: basicOf(secret, ""), body: clientGrant},
			"no client_id":                 {body: clientGrant + "&client_secret=" + secret},
			"a secret from a file":         {authorization: basicOf("apps/worker", secret+"\r\n"), body: clientGrant + "\n"},
			"empty parameters":             {authorization: header, body: clientGrant + "&client_id=&client_secret=&scope=&grant_type="},
			"repeated parameters":          {body: inBody + "&" + inBody + "&scope=viewer&scope=editor"},
			"a charset":                    {contentType: formType + ";charset=ISO-8859-1", body: inBody},
			"no Content-Type":              {contentType: " ", body: inBody},
			"parameters in the URL":        {uri: standardTokenPath + "?tenant=x&" + clientGrant, authorization: header},
		},
		http.StatusBadRequest: {
			"different secrets":   {authorization: basicOf("apps/worker", known("$fleet")), body: inBody},
			"different clients":   {authorization: basicOf("apps/other", secret), body: inBody},
			"a different Bearer":  {authorization: known(asFleet), body: inBody},
			"different grants":    {uri: standardTokenPath + "?grant_type=password", body: inBody},
			"a secret in the URL": {uri: standardTokenPath + "?" + inBody},
		},
		http.StatusUnauthorized: {
			"only a name":              {authorization: basicOf("apps/worker", ""), body: clientGrant},
			"another account's secret": {authorization: basicOf("", secret), body: clientGrant + "&client_id=apps/other"},
		},
	} {
		for name, request := range requests {
			if a := request.send(h); a.Code != want || strings.Contains(a.Body.String(), secret) {
				t.Errorf("%s: %d %s, want %d", name, a.Code, a.Body, want)
			}
		}
	}
}

func TestATokenIsRevokedHoweverAScriptPassesIt(t *testing.T) {
	access := known("$access")
	for i, sent := range []string{access, access + "\n", " " + access + " ", "Bearer " + access, `"` + access + "\"\n", "\ufeff" + access, url.QueryEscape(access), strings.ReplaceAll(access, "+", " ")} {
		h := oauthHandler(nil)
		formRequest{uri: revokePath, authorization: asElastic, body: "token_type_hint=other&token=" + url.QueryEscape(sent)}.send(h)
		a := formRequest{uri: introspectPath, authorization: asElastic, body: "token=" + url.QueryEscape(access)}.send(h)
		if got := a.Body.String(); got != `{"active":false}` {
			t.Errorf("form %d: %s", i, got)
		}
	}
}

func TestTheLimitOfAccessTokensIsLoggedOnce(t *testing.T) {
	var log bytes.Buffer
	h := oauthHandler(slog.New(slog.NewTextHandler(&log, nil)))
	request := formRequest{authorization: known("Bearer $worker"), body: clientGrant}
	for i := range 1003 {
		a := request.send(h)
		if refused := a.Code == http.StatusBadRequest && strings.Contains(a.Body.String(), "reuse each access token"); refused != (i >= 1000) {
			t.Fatalf("request %d: %d %s", i+1, a.Code, a.Body)
		}
	}
	if got := log.String(); strings.Count(got, "1000 valid access tokens") != 1 || !strings.Contains(got, "user=apps/worker") {
		t.Errorf("the log has %q", got)
	}
}
