package client

import (
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

func TestTheTransportClosesIdleConnections(t *testing.T) {
	closed := make(chan struct{}, 2)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write([]byte(`{"access_token":"abc","token_type":"Bearer","expires_in":600}`))
	}))
	server.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateClosed {
			closed <- struct{}{}
		}
	}
	server.Start()
	defer server.Close()
	c, err := New(Config{URL: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	web := &http.Client{Transport: c.Transport(Login{Account: "apps/ci", Token: Static("a-service-token")}, &http.Transport{})}
	resp, err := web.Head(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	_ = resp.Body.Close()
	web.CloseIdleConnections()
	for i := range 2 {
		select {
		case <-closed:
		case <-time.After(10 * time.Second):
			t.Fatalf("%d of the connections of the login and the request were closed", i)
		}
	}
}
