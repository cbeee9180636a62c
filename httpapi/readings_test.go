package httpapi

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"jeton/internal/testing/testissuer"
)

const workerGateway = gatewayPath + "?account=apps/worker"

func (w workloads) importKey(account, name, value string) {
	w.t.Helper()
	body := fmt.Sprintf(`{"keys":[{"account":%q,"name":%q,"sha256":"%x"}]}`, account, name, sha256.Sum256([]byte(value)))
	w.expect(w.send(http.MethodPost, "/_security/service/_import", asElastic, body), http.StatusOK, `"imported":1`)
}

func TestATokenAndAKeyOfAnyFormMayBeSentInTheSameWays(t *testing.T) {
	w := newWorkloads(t)
	foreign := testissuer.Offline("https://elsewhere.example", "ES256")
	values := map[string]string{
		"plain": "sk_old_4f9a1c0b7d2e83a65b10", "base64": "c2tfb2xk+zRmOWExYzBi/2QyZTgzYQ==", "odd": `it's-100%41-a-"key"-of-old`,
		"hs256": "eyJhbGciOiJIUzI1NiJ9.eyJpc3MiOiJsZWdhY3kifQ.c2lnbmF0dXJl", "es256": foreign.Sign(foreign.GitHub(clusterURL)),
	}
	for name, value := range values {
		w.importKey("apps/worker", name, value)
	}
	values["token1"] = known("$worker")
	for name, value := range values {
		t.Run(name, func(t *testing.T) {
			w := workloads{w.Issuer, t, w.h}
			for _, header := range []string{"Bearer " + value, "ApiKey " + value, "Token " + value, value, basicOf("apps/worker", value)} {
				w.expect(w.send(http.MethodGet, "/_security/_authenticate", header, ""), http.StatusOK, `"name":"`+name+`"`)
				w.expect(w.send(http.MethodGet, workerGateway, header, ""), http.StatusOK, "X-Jeton-Token:["+name+"]")
				w.expect(formRequest{body: clientGrant, authorization: header}.send(w.h), http.StatusOK, "access_token")
			}
			for _, header := range []string{basicOf("git", value), basicOf(value, "")} {
				w.expect(w.send(http.MethodGet, workerGateway, header, ""), http.StatusOK, "X-Jeton-Token:["+name+"]")
				w.expect(w.send(http.MethodGet, workerGateway+"&users=true", header, ""), http.StatusOK, "X-Jeton-Token:["+name+"]")
			}
			escaped := url.QueryEscape(value)
			for _, form := range []formRequest{
				{body: clientGrant + "&client_id=apps/worker&client_secret=" + escaped},
				{body: clientGrant + "&client_secret=" + escaped},
				{body: clientGrant, authorization: basicOf("apps%2Fworker", escaped)},
				{body: clientGrant, authorization: basicOf(value, "")},
			} {
				w.expect(form.send(w.h), http.StatusOK, "access_token")
			}
			w.expect(formRequest{body: clientGrant, authorization: basicOf("apps/other", value)}.send(w.h), http.StatusUnauthorized, "invalid_client")
			w.expect(formRequest{uri: introspectPath, authorization: basicOf("apps/worker", value), body: "token=" + escaped}.send(w.h), http.StatusOK, `"token_name":"`+name+`"`)
			w.expect(formRequest{uri: revokePath, authorization: asElastic, body: "token=" + escaped}.send(w.h), http.StatusBadRequest, "not revoked here")
		})
	}
}

func TestAnImportedAccessTokenIsStillRevokedAsOne(t *testing.T) {
	w := newWorkloads(t)
	var issued standardToken
	if err := json.Unmarshal(formRequest{body: clientGrant, authorization: known("Bearer $worker")}.send(w.h).Body.Bytes(), &issued); err != nil {
		t.Fatal(err)
	}
	w.importKey("apps/worker", "copy", issued.AccessToken)
	w.expect(formRequest{uri: revokePath, authorization: asElastic, body: "token=" + url.QueryEscape(issued.AccessToken)}.send(w.h), http.StatusOK, "")
	w.expect(w.send(http.MethodGet, workerGateway, "Bearer "+issued.AccessToken, ""), http.StatusUnauthorized, "")
}

func TestARefusedJWTOfAConfiguredIssuerIsNoKey(t *testing.T) {
	w := newWorkloads(t)
	_, rest, _ := strings.Cut(w.Sign(w.GitHub(clusterURL)), ".")
	for name, jwt := range map[string]string{
		"untrusted": w.Sign(w.GitHub(clusterURL).With("repository_id", "43")),
		"expired":   w.Sign(w.GitHub(clusterURL).With("exp", 1)),
		"hs256":     "eyJhbGciOiJIUzI1NiJ9." + rest,
	} {
		w.importKey("apps/worker", name, jwt)
		w.expect(w.send(http.MethodGet, workerGateway, "Bearer "+jwt, ""), http.StatusUnauthorized, "the JWT")
		w.expect(w.send(http.MethodPost, inspectValuePath, asElastic, `{"value":"`+jwt+`"}`), http.StatusOK, `"active":false`)
	}
}

func TestAGatewayAlwaysGetsTheTrustAndADistinctSubject(t *testing.T) {
	w := newWorkloads(t)
	w.expect(w.send(http.MethodGet, workerGateway, known("Bearer $worker"), ""), http.StatusOK, "X-Jeton-Subject:[] X-Jeton-Token:[token1] X-Jeton-Trust:[]")
	subjectOf := func(sub string) string {
		return w.send(http.MethodGet, workerGateway, "Bearer "+w.Sign(w.GitHub(clusterURL).With("sub", sub)), "").Header().Get("X-Jeton-Subject")
	}
	long := strings.Repeat("x", 600)
	if a := subjectOf(long + "a"); a == subjectOf(long+"b") || a == subjectOf(a) {
		t.Errorf("two subjects are both %s", a)
	}
}
