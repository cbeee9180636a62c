package dnstest_test

import (
	"errors"
	"net"
	"testing"
	"time"

	"jeton/internal/testing/dnstest"
	"jeton/internal/testing/testkit"
)

func TestANameResolvesHangsAndVanishes(t *testing.T) {
	dnstest.Run(t, func(dns *dnstest.Server) {
		const name = "node0.jeton.test"
		lookup := func(limit time.Duration) *net.DNSError {
			_, err := net.DefaultResolver.LookupHost(testkit.Within(t, limit), name)
			failure, _ := errors.AsType[*net.DNSError](err)
			return failure
		}
		dns.Add(name)
		if err := lookup(testkit.Patience); err != nil {
			t.Fatal(err)
		}
		dns.Silence()
		if err := lookup(100 * time.Millisecond); err == nil || !err.IsTimeout {
			t.Fatalf("the silent server causes %v, want a timeout", err)
		}
		dns.Resume()
		dns.Remove(name)
		if err := lookup(testkit.Patience); err == nil || !err.IsNotFound {
			t.Fatalf("a removed name causes %v, want no such host", err)
		}
	})
}
