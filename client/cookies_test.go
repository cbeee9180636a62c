package client_test

import (
	"net/http"
	"testing"

	"jeton/client"
)

func TestOtherCookiesPassWithoutAllocations(t *testing.T) {
	h := http.Header{"Accept": {"*/*"}, "Cookie": {"a=1;b=2"}, "Set-Cookie": {"a=1; Path=/"}}
	if n := testing.AllocsPerRun(100, func() { client.RemoveConsoleCookies(h) }); n != 0 || len(h) != 3 {
		t.Errorf("%v allocations, and the headers are %v", n, h)
	}
}
