package machine_test

import (
	"log/slog"
	"path/filepath"
	"slices"
	"testing"

	"jeton/client/dnscache"
	"jeton/internal/system/machine"
	"jeton/internal/testing/dnstest"
	"jeton/internal/testing/testkit"
)

func TestAPodKeepsAnAddressWhileOnlySomeQueriesFail(t *testing.T) {
	dnstest.Run(t, func(dns *dnstest.Server) {
		// With single-request, the empty AAAA response always comes last.
		dns.Configure(t, "search broken.test svc.cluster.test cluster.test\noptions ndots:5 single-request")
		const short, full = "jeton-0.jeton", "jeton-0.jeton.svc.cluster.test"
		address, file := dns.Add(full), filepath.Join(t.TempDir(), dnscache.FileName)
		cache := machine.Machine{}.DNSCache(file, slog.New(slog.DiscardHandler))
		finds := func(name, when string) {
			t.Helper()
			if found, err := cache.LookupHost(t.Context(), name); !slices.Equal(found, []string{address}) {
				t.Errorf("%s, %s has the addresses %v (%v)", when, name, found, err)
			}
		}

		dns.Fail("broken.test")
		finds(short, "while an unrelated search domain fails")
		finds(full, "while an unrelated search domain fails")

		dns.Fail("cluster.test")
		finds(short, "while the cluster's domain fails")
		finds(full, "while A fails and AAAA is empty")

		dns.Fail("")
		dns.Remove(full)
		testkit.Eventually(t, "the cache forgets a deleted name", func() bool {
			_, err := cache.LookupHost(t.Context(), short)
			return err != nil && !dnscache.ResolverFailed(err) && dnscache.Stored(file, short) == nil
		})
	})
}
