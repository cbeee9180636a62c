package operations_test

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestStatusDownloadsManyExpiringTokensOnlyOnRequest(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		var received atomic.Int64
		admin := commandtest.OperatorAt(t, n).Through(n.URL(), testkit.Transport(t), func(_ *http.Response, body string) string {
			received.Add(int64(len(body)))
			return body
		})
		admin.Succeeds("status")
		withoutTokens := received.Swap(0)
		for i := range 70 {
			story.Must(t, n, "POST", fmt.Sprint(story.Credentials, "/token/lasting", i), "")
			story.Must(t, n, "POST", fmt.Sprint(story.Credentials, "/token/monthly", i), `{"expiration":"29d"}`)
		}
		admin.Succeeds("status", "within 30 days: 70; list them with: jeton token list --expiring 30d")
		if got := received.Load(); got > withoutTokens*3/2 {
			t.Errorf("status received %d bytes, but %d without tokens", got, withoutTokens)
		}
		for _, line := range []string{"status --all", "status -o json", "token list --expiring 30d"} {
			admin.Succeeds(line, "monthly0", "monthly69")
		}
	})
}
