package services_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/node/nodetest"
)

// BenchmarkApply creates 1,000 accounts on three nodes with jeton apply, and with concurrent PUTs
// over connections that are already open. The PUTs count at their best concurrency.
func BenchmarkApply(b *testing.B) {
	const accounts = 1000
	cluster := nodetest.Start(b, 3)
	ca := filepath.Join(b.TempDir(), "ca.crt")
	if err := os.WriteFile(ca, cluster.CACert(), 0o600); err != nil {
		b.Fatal(err)
	}
	env := []string{"JETON_URL=" + cluster.Leader().URL(), "JETON_CACERT=" + ca, "JETON_PASSWORD=" + nodetest.Password}
	c, err := (&cli.Program{Environ: env}).NewClient(cli.ClientFlags{})
	if err != nil {
		b.Fatal(err)
	}
	transport := c.HTTP.Transport.(*http.Transport)
	transport.MaxIdleConns, transport.MaxIdleConnsPerHost = accounts, accounts

	namespaces := 0
	timed := func(create func(namespace string) error) time.Duration {
		namespaces++
		start := time.Now()
		if err := create(fmt.Sprint("n", namespaces)); err != nil {
			b.Fatal(err)
		}
		return time.Since(start)
	}
	put := func(width int) time.Duration {
		return timed(func(namespace string) error {
			var all errgroup.Group
			all.SetLimit(width)
			for i := range accounts {
				all.Go(func() error {
					_, err := c.API.PutAccount(b.Context(), client.Account{Name: fmt.Sprint(namespace, "/s", i), Roles: []string{"viewer"}})
					return err
				})
			}
			return all.Wait()
		})
	}
	put(64) // verifies the password, and opens connections

	var puts, applies time.Duration
	for b.Loop() {
		puts += min(put(64), put(256), put(accounts))
		applies += timed(func(namespace string) error {
			var stderr strings.Builder
			file := strings.NewReader(accountsFile(namespace, accounts, "roles: [viewer]"))
			if commandtest.Run(b, []string{"jeton", "apply", "-f", "-"}, file, io.Discard, &stderr, env) != exit.OK {
				return fmt.Errorf("apply: %s", &stderr)
			}
			return nil
		})
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(puts.Seconds()*1000/float64(b.N), "ms/puts")
	b.ReportMetric(applies.Seconds()*1000/float64(b.N), "ms/apply")
	b.ReportMetric(applies.Seconds()/puts.Seconds(), "apply/puts")
}
