package guards_test

import (
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"jeton/client"
	"jeton/internal/testing/testkit"
)

func TestAGuardKeepsItsCallersAlthoughADifferentNodeAnswersDuringAHandover(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 3, outlastsAnHour)
		var down, failOnce atomic.Bool
		transport := testkit.Transport(t)
		urls := []string{c.Nodes[0].URL(), c.Nodes[1].URL(), c.Nodes[2].URL()}
		g := startGuardWith(t, c, guardedName, client.Config{URL: strings.Join(urls, ","), Transport: roundTripper(func(r *http.Request) (*http.Response, error) {
			if down.Load() || strings.HasSuffix(r.URL.Path, "/_recheck") && failOnce.Swap(false) {
				return nil, errors.New("connection reset")
			}
			return transport.RoundTrip(r)
		})})
		g.learn(http.MethodGet, "/", web)
		down.Store(true)
		g.awaitOutage()

		failOnce.Store(true)
		down.Store(false)
		g.awaitLease()

		down.Store(true)
		g.awaitOutage()
		g.wantStatus(http.StatusOK, "/", web)
	})
}
