package renewal

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"os"
	"time"

	"jeton/client"
	"jeton/internal/system/localfile"
)

const (
	// pollEvery is how often the file is read, and the shortest pause between two attempts.
	pollEvery = 500 * time.Millisecond
	// The longest pauses after a failure, and after a response that will probably not change.
	longestRetry, longestPause = time.Minute, time.Hour
	// checkEvery is the longest pause while the previous value could repeat a renewal that the cluster has
	// forgotten. It is below the client's idle timeout, so a check costs the node no TLS handshake.
	checkEvery = time.Minute
)

// Start renews the token in the file whenever it is due, until ctx ends. It leaves anything but a
// renewable token alone, and follows the file if a person replaces it. The client needs no credentials.
//
// Call Start before the first login. The file's value may have expired during an interrupted renewal, or be
// missing from a restored backup, and Start repairs both before it returns. Once ctx has ended, wait returns
// when the first attempt is complete, so that a short job also renews its token.
func Start(ctx context.Context, c *client.Client, path string, log *slog.Logger) (wait func()) {
	if info, err := os.Stat(path); path == "-" || err != nil || !info.Mode().IsRegular() {
		return func() {}
	}
	k := &keeper{client: c, path: path, log: log}
	if f, err := readFile(path); err == nil && (f.interrupted() || f.needsPrevious()) {
		k.poll(ctx)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for k.poll(context.WithoutCancel(ctx)); ; k.poll(ctx) {
			select {
			case <-ctx.Done():
				return
			case <-time.After(pollEvery):
			}
		}
	}()
	return func() { <-done }
}

// keeper keeps the token of one file alive. Its times are those of the wall clock, which keeps
// running while the machine sleeps.
type keeper struct {
	client *client.Client
	path   string
	log    *slog.Logger

	value   string    // the text that the following fields are about
	ignored bool      // it is not renewable, which never changes
	expires time.Time // zero until a node has said that it is renewable
	askAt   time.Time
	backoff time.Duration // after the latest failure
	failing bool          // the log has said so

	saidCannotReplace bool
}

// poll makes an attempt if the file has a new value, or if it is time.
func (k *keeper) poll(ctx context.Context) {
	f, err := readFile(k.path)
	if err != nil {
		return // the program's next login reports it
	}
	if f.text != k.value {
		k.value, k.ignored, k.expires, k.askAt, k.backoff, k.failing = f.text, false, time.Time{}, time.Time{}, 0, false
	}
	if k.ignored || time.Now().Before(k.askAt) {
		return
	}
	result, err := Renew(ctx, k.client, k.path)
	now, pause := time.Now().Round(0), min(time.Duration(result.DueInMillis)*time.Millisecond, longestPause)
	if err == nil {
		k.backoff, k.failing = 0, false
	}
	if f.needsPrevious() {
		pause = min(pause, checkEvery-rand.N(checkEvery/4)) // holders that started together drift apart
	}
	switch {
	case err != nil && ctx.Err() == nil:
		k.report(err, f)
		pause = k.retryAfter(err)
	case err != nil:
	case result.Renewed:
		k.log.Info("renewed the token", "token", result.Token, "file", k.path, "expires", time.UnixMilli(result.Expiration).UTC().Format(time.RFC3339))
	case result.Repeated:
		k.expires = time.UnixMilli(result.Expiration)
		k.log.Info("repeated the renewal of the token, which the cluster had forgotten", "token", result.Token, "file", k.path, "expires", k.expires.UTC().Format(time.RFC3339))
	case !result.Renewable:
		if k.ignored = true; !k.expires.IsZero() { // a person has rotated it
			k.report(errors.New(result.Reason), f)
		}
	case k.expires.IsZero():
		k.expires = time.UnixMilli(result.Expiration)
		if err := localfile.CheckWritable(k.path); err != nil { // a person may still be watching
			k.report(f.cannotReplace(err), f)
		}
	}
	k.askAt = now.Add(pause)
}

// report logs a failure once. It is silent about a token that may not be renewable at all.
func (k *keeper) report(err error, f *file) {
	said := &k.failing
	if errors.Is(err, errCannotReplace) {
		said = &k.saidCannotReplace
	} else if k.expires.IsZero() && !f.interrupted() && !f.needsPrevious() {
		return
	}
	message := "cannot renew the token; it keeps working until it expires"
	if errors.Is(err, client.ErrUnauthenticated) || errors.Is(err, errNotRepeated) {
		message = "cannot renew the token, because the cluster refuses it; unless a restore is under way, get a new value with 'jeton token rotate'"
	}
	if !*said {
		*said = true
		k.log.Warn(message, "token", f.current.QualifiedName(), "error", err)
	}
}

// retryAfter doubles the pause after each failure, but leaves time for more attempts before the expiry.
func (k *keeper) retryAfter(err error) time.Duration {
	longest := longestRetry
	if errors.Is(err, client.ErrForbidden) { // another holder has renewed it
		longest = longestPause
	}
	k.backoff = min(max(2*k.backoff, pollEvery), longest)
	if left := time.Until(k.expires); left > 0 {
		return min(k.backoff, left/4)
	}
	return k.backoff
}
