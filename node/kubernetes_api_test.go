package node

import (
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// serve returns the API of a pod in the namespace shop.
func serve(t *testing.T, handler http.HandlerFunc) *kubernetesAPI {
	t.Helper()
	server := httptest.NewTLSServer(handler)
	t.Cleanup(server.Close)
	dir := t.TempDir()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	for name, content := range map[string]string{"namespace": "shop", "token": "secret\n", "ca.crt": string(ca)} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	api, err := openKubernetesAPI(server.URL, dir)
	if err != nil {
		t.Fatal(err)
	}
	return api
}

// The real API server is in test/kubernetes. This one gives the responses that are hard to
// get from it.
func TestOnlyADeletedStatefulSetHasNoReplicas(t *testing.T) {
	api := serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch name := filepath.Base(r.URL.Path); {
		case r.Header.Get("Authorization") != "Bearer secret", name == "forbidden":
			w.WriteHeader(http.StatusForbidden)
		case r.URL.Path == "/apis/apps/v1/namespaces/shop/statefulsets/jeton":
			_, _ = io.WriteString(w, `{"spec":{"replicas":5}}`)
		case name == "shop":
			_, _ = io.WriteString(w, `{}`)
		case name == "deleting":
			_, _ = io.WriteString(w, `{"metadata":{"deletionTimestamp":"2026-05-04T12:00:00Z"},"spec":{"replicas":5}}`)
		case name == "overloaded":
			w.WriteHeader(http.StatusTooManyRequests)
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	})

	for name, want := range map[string]int{"jeton": 5, "deleting": 0, "deleted": 0} {
		if got, err := api.Replicas(t.Context(), name); got != want || err != nil {
			t.Errorf("%s has %d replicas, %v; want %d", name, got, err, want)
		}
	}
	if _, err := api.Replicas(t.Context(), "forbidden"); !errors.Is(err, errKubernetesDenied) {
		t.Errorf("without the permission: %v", err)
	}
	if _, err := api.Replicas(t.Context(), "overloaded"); err == nil || errors.Is(err, errKubernetesDenied) {
		t.Errorf("from an overloaded server: %v", err)
	}
}

// podJWT returns a token as the kubelet writes it, apart from its signature.
func podJWT(claims string) string {
	encode := base64.RawURLEncoding.EncodeToString
	return encode([]byte(`{"alg":"RS256"}`)) + "." + encode([]byte(claims)) + "." + encode([]byte("signature")) + "\n"
}

// A denial ends a terminating pod's wait for a majority, and the kubelet does not renew such a pod's token.
func TestTheRefusalOfAnExpiredTokenIsNoDenial(t *testing.T) {
	expiringIn := func(d time.Duration) string { return podJWT(fmt.Sprintf(`{"exp":%d}`, time.Now().Add(d).Unix())) }
	for about, c := range map[string]struct {
		token  string
		status int
		denied bool
	}{
		"an expired token":                  {expiringIn(-time.Minute), http.StatusUnauthorized, false},
		"a deleted service account":         {expiringIn(time.Hour), http.StatusUnauthorized, true},
		"a deleted role, within the leeway": {expiringIn(-time.Second), http.StatusForbidden, true},
		"a token that never expires":        {podJWT(`{}`), http.StatusUnauthorized, true},
		"a token that is no JWT":            {"secret", http.StatusUnauthorized, true},
	} {
		api := serve(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(c.status) })
		if err := os.WriteFile(filepath.Join(api.dir, "token"), []byte(c.token), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := api.Replicas(t.Context(), "jeton"); err == nil || errors.Is(err, errKubernetesDenied) != c.denied {
			t.Errorf("%s: %v", about, err)
		}
	}
}
