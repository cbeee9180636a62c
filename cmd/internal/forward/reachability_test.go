package forward

import (
	"context"
	"io"
	"net/url"
	"testing"
	"time"

	"jeton/client"
	"jeton/internal/codes"
	"jeton/internal/testing/testkit"
)

func TestOnlyALastingFailureIsReported(t *testing.T) {
	if testkit.RealTime {
		t.Skip("the race detector is on, so its waits would really take minutes or hours")
	}
	testkit.Virtual(t, func(t *testing.T) {
		var r Reachability
		target := &url.URL{Scheme: "http", Host: testkit.FreeAddress(t)}
		go r.Probe(t.Context(), NewTransport(testkit.Machine(t), TransportOptions{CAs: new(CAs)}), func() *url.URL { return target })
		want := func(after time.Duration, cause client.FailureCause) {
			t.Helper()
			if time.Sleep(after); r.Cause(target) != cause {
				t.Fatalf("the cause is %q, want %q", r.Cause(target), cause)
			}
		}
		r.Observe(context.Canceled)
		want(reportAfter, "")
		want(time.Hour, client.CauseRefused)
		defer testkit.Listen(t, target.Host).Close()
		want(probeEvery+time.Second, "")

		for range 2 {
			r.FailToConnect(target, io.EOF)
			want(time.Minute, "")
		}

		r.Fail(target, io.EOF)
		want(time.Minute, "")
		r.Fail(target, io.EOF)
		want(time.Minute, client.CauseNoResponse)
		want(codes.RefusalRecentTime, "")

		r.Fail(target, io.EOF)
		want(time.Minute, "")
		r.Observe(nil)
		r.Fail(target, io.EOF)
		want(time.Minute, "")
	})
}
