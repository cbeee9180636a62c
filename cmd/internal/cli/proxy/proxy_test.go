package proxy

import (
	"net"
	"net/url"
	"testing"

	"jeton/client"
)

func TestARequestStaysBelowThePathOfItsService(t *testing.T) {
	for _, c := range [][3]string{
		{"https://a.example", "/x%2Fy?q=1", "https://a.example/x%2Fy?q=1"},
		{"https://a.example/", "/", "https://a.example/"},
		{"https://a.example/mcp", "/", "https://a.example/mcp"},
		{"https://a.example/mcp", "/mcp", "https://a.example/mcp"},
		{"https://a.example/v1/", "/v1/x", "https://a.example/v1/x"},
		{"https://a.example/v1/", "/v10/x%2Fy", "https://a.example/v1/v10/x%2Fy"},
	} {
		local, _ := url.Parse(c[1])
		if got := atTarget(parseTarget(c[0]), *local).String(); got != c[2] {
			t.Errorf("%s at %s goes to %s, want %s", c[1], c[0], got, c[2])
		}
	}
}

func TestOnlyALocationOfTheServiceBecomesLocal(t *testing.T) {
	target := parseTarget("https://a.example/v1")
	for location, want := range map[string]string{
		"https://A.example:443/v1/x?y=1#z": "http://127.0.0.1:8001/v1/x?y=1#z",
		"http://a.example/v1/x":            "http://127.0.0.1:8001/v1/x",
		"7":                                "http://127.0.0.1:8001/v1/orders/7",
		"/login":                           "https://a.example/login",
		"https://a.example:8443/v1":        "https://a.example:8443/v1",
		"https://a.example.org/v1":         "https://a.example.org/v1",
		"mailto:ann@a.example":             "mailto:ann@a.example",
	} {
		if got := localLocation(location, target.JoinPath("orders/"), "127.0.0.1:8001", target, nil); got != want {
			t.Errorf("%s becomes %s, want %s", location, got, want)
		}
	}
}

func TestAPortForOtherMachinesAcceptsOnlyItsOwnNames(t *testing.T) {
	local := &net.TCPAddr{IP: net.ParseIP("192.0.2.1"), Port: 8001}
	for host, want := range map[string]bool{
		"192.0.2.1:8001": true, "[::1]:8001": true, "LOCALHOST": true, "Proxy:8001": true,
		"192.0.2.2:8001": false, "0.0.0.0:8001": false, "localhost.example": false, "": false,
	} {
		if isOwnHost(host, local, []string{"proxy"}) != want {
			t.Errorf("%q: want %t", host, want)
		}
	}
}

func TestAnHTTPAddressInToIsNotReportedAsAMissingRule(t *testing.T) {
	if problem := problemOf(loginError{recordError{client.ErrNeedsHTTPS}}); problem != client.Failing {
		t.Errorf("the problem is %q", problem)
	}
}
