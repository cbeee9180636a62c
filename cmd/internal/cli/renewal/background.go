package renewal

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"jeton/client"
	"jeton/model/token"
	"jeton/model/workload"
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

const neverRenewed = "this token expires, and will not be renewed"

// Start renews the token in the file whenever it is due, until ctx ends. It leaves anything but a
// renewable token alone, and follows the file if a person replaces it. The client needs no credentials.
//
// credential gives the token in use, wherever that comes from, and is nil without one. If the token
// expires and will not be renewed, the log says so as soon as a node responds.
//
// Call Start before the first login. The file's value may have expired during an interrupted renewal, or be
// missing from a restored backup, and Start repairs both before it returns.
func Start(ctx context.Context, c *client.Client, path string, credential client.Source, log *slog.Logger) *Keeper {
	k := &Keeper{client: c, credential: credential, log: log, done: make(chan struct{})}
	first := ctx
	if isFile(path) {
		k.path, first = path, context.WithoutCancel(ctx)
	}
	if f, err := readFile(k.path); err == nil && (f.interrupted() || f.needsPrevious()) {
		k.poll(ctx)
	}
	go func() {
		defer close(k.done)
		for k.poll(first); k.path != "" || credential != nil && !k.ignored; k.poll(ctx) {
			select {
			case <-ctx.Done():
				return
			case <-time.After(pollEvery):
			}
		}
	}()
	return k
}

// isFile reports false for standard input, pipes, and the deleted files that shells use for here-documents.
func isFile(path string) bool {
	target, _ := filepath.EvalSymlinks(path)
	info, err := os.Stat(target)
	return path != "-" && err == nil && info.Mode().IsRegular()
}

// Wait returns once Start's context has ended and the first attempt is complete, so that a short job
// also renews its token.
func (k *Keeper) Wait() { <-k.done }

// Problem says why the token will not be renewed, and what to do. It is nil if renewal works, if the token
// never expires or is a JWT, and until a node has responded. An outage is no problem of the token, and
// changes nothing. Problem is safe for concurrent use, and never reveals the token.
func (k *Keeper) Problem() error {
	if problem := k.problem.Load(); problem != nil {
		return *problem
	}
	return nil
}

// FleetProblem is Problem for `jeton status`. It leaves out a token that is not renewable, because a person or a
// secret store may replace that by plan, and the status lists it before it expires.
func (k *Keeper) FleetProblem() client.Problem {
	if err := k.Problem(); err == nil || errors.Is(err, errNotRenewable) {
		return ""
	}
	return client.NotRenewing
}

// errNotRenewable marks the Problem of a token that nothing could renew.
var errNotRenewable = errors.New(neverRenewed)

// Keeper keeps the token of one file alive. Its times are those of the wall clock, which keeps
// running while the machine sleeps.
type Keeper struct {
	client     *client.Client
	path       string // "" if the token is not in a file
	credential client.Source
	log        *slog.Logger
	done       chan struct{}
	problem    atomic.Pointer[error]

	value   string    // the text that the following fields are about
	ignored bool      // it is not renewable, which never changes
	expires time.Time // zero until a node has said that it is renewable
	askAt   time.Time
	backoff time.Duration // after the latest failure
	failing bool          // the log has said so

	saidCannotReplace bool
}

// poll makes an attempt if the file has a new value, or if it is time.
func (k *Keeper) poll(ctx context.Context) {
	f, err := readFile(k.path)
	if err != nil {
		k.inspect(ctx)
		return
	}
	if !k.mustAsk(f.text) {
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
	if result.NotDurable != nil {
		k.log.Warn("cannot sync the renewed token's file; check the disk", "error", result.NotDurable)
	}
	switch {
	case err != nil && ctx.Err() == nil:
		k.report(err, f)
		pause = k.retryAfter(err)
	case err != nil:
	case result.Renewed:
		k.problem.Store(nil)
		k.log.Info("renewed the token", "token", result.Token, "file", k.path, "expires", time.UnixMilli(result.Expiration).UTC().Format(time.RFC3339))
	case result.Repeated:
		k.problem.Store(nil)
		k.expires = time.UnixMilli(result.Expiration)
		k.log.Info("repeated the renewal of the token, which the cluster had forgotten", "token", result.Token, "file", k.path, "expires", k.expires.UTC().Format(time.RFC3339))
	case !result.Renewable:
		k.ignore(result, result.Reason)
	default:
		k.expires = time.UnixMilli(result.Expiration)
		if err := CheckFile(k.path); err != nil { // a person may still be watching
			k.report(err, f)
			pause = min(pause, checkEvery) // to notice the repair
		} else {
			k.saidCannotReplace = false
			k.problem.Store(nil)
		}
	}
	k.askAt = now.Add(pause)
}

// mustAsk notes the present value, and reports whether it is time to ask a node about it.
func (k *Keeper) mustAsk(value string) bool {
	if value != k.value {
		k.value, k.ignored, k.expires, k.askAt, k.backoff, k.failing = value, false, time.Time{}, time.Time{}, 0, false
		k.problem.Store(nil)
	}
	return !k.ignored && !time.Now().Before(k.askAt)
}

// inspect finds out whether a credential expires that is not a service token in a file.
func (k *Keeper) inspect(ctx context.Context) {
	if k.credential == nil {
		return
	}
	secret, err := k.credential(ctx)
	_, isToken := token.ParseBearer(secret.Reveal())
	// The program's next login reports an error. A service token in the file has only just arrived.
	if err != nil || isToken && k.path != "" || !k.mustAsk(secret.Reveal()) {
		return
	}
	if k.ignored = workload.IsJWT(k.value); k.ignored { // its platform replaces it, and it may be for a single use
		return
	}
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	switch result, err := send(ctx, k.client, http.MethodGet, k.value, nil); {
	case err != nil:
		k.askAt = time.Now().Add(k.retryAfter(err))
	case k.path != "":
		k.ignore(result, result.Reason)
	case result.Renewable:
		k.ignore(result, "only a token in a file is renewed: save it in one, and give --token-file")
	default:
		k.ignore(result, result.Reason+"; save it in a file, and give --token-file")
	}
}

// ignore stops asking about a value that cannot be renewed, and warns if it expires.
func (k *Keeper) ignore(result Result, why string) {
	if k.ignored = true; result.Expiration != 0 {
		problem := fmt.Errorf("%s: %s", neverRenewed, why)
		if !result.Renewable {
			problem = fmt.Errorf("%w: %s", errNotRenewable, why)
		}
		k.problem.Store(&problem)
		k.log.Warn(neverRenewed, "token", result.Token, "expires", time.UnixMilli(result.Expiration).UTC().Format(time.RFC3339), "error", why)
	}
}

// report logs a failure once. It is silent about a token that may not be renewable at all.
func (k *Keeper) report(err error, f *file) {
	said, message := &k.failing, "cannot renew the token; it keeps working until it expires"
	if errors.Is(err, errCannotReplace) {
		said, message = &k.saidCannotReplace, neverRenewed
	} else if k.expires.IsZero() && !f.interrupted() && !f.needsPrevious() {
		return
	}
	refused := errors.Is(err, client.ErrUnauthenticated) || errors.Is(err, errNotRepeated)
	if refused {
		message = "cannot renew the token, because the cluster refuses it; unless a restore is under way, get a new secret with 'jeton token rotate', and add --enroll if this machine is enrolled"
	}
	if refused || errors.Is(err, errCannotReplace) || errors.Is(err, client.ErrForbidden) { // unlike an outage, these last
		problem := fmt.Errorf("%s: %w", message, err)
		k.problem.Store(&problem)
	}
	if !*said {
		*said = true
		k.log.Warn(message, "token", f.current.QualifiedName(), "error", err)
	}
}

// retryAfter doubles the pause after each failure, but leaves time for more attempts before the expiry.
func (k *Keeper) retryAfter(err error) time.Duration {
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
