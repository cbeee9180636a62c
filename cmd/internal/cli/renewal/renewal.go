// Package renewal lets the renewable token in a file replace itself.
//
// The holder makes the next value, saves it beside the file, and sends only its hash. It then replaces
// the file, and removes the saved value. After a crash or a lost response, the next attempt finds that
// value and continues with it, so a value that the cluster has accepted is never lost.
//
// The holder also keeps the previous value until it expires. A cluster that a restore or a recovery has
// set back knows only that value, and the holder then repeats the same renewal. The file never goes back.
package renewal

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"jeton/client"
	"jeton/httpapi/response"
	"jeton/internal/system/localfile"
	"jeton/model/token"
)

// attemptTimeout is shorter than the time for which other processes wait for the lock.
const attemptTimeout = 8 * time.Second

var errNotRepeated = errors.New("the cluster refuses the token, and its last renewal cannot be repeated")

// Result describes the value that the file has after Renew.
type Result struct {
	response.Renewal
	Token   string `json:"token"` // NAMESPACE/SERVICE/NAME
	Renewed bool   `json:"renewed"`
	// Repeated says that the cluster had forgotten the value, and now accepts it with a new expiry.
	Repeated bool `json:"repeated,omitempty"`
	// NotDurable is a localfile.ErrNotDurable about the renewed file, or nil. The saved value then stays beside the file.
	NotDurable error `json:"-"`
}

func (r Result) due() bool { return r.Renewable && r.DueInMillis == 0 }

// Renew replaces the token in the file if it is renewable and due, and repeats the last renewal if the
// cluster has forgotten it. It is safe to repeat after any error.
func Renew(ctx context.Context, c *client.Client, path string) (Result, error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	ctx, f, err := readPinned(ctx, c, path)
	if err != nil {
		return Result{}, err
	}
	result, err := renew(ctx, c, f)
	f.discardPrevious(err == nil && !result.Renewable)
	return result, err
}

// readPinned reads the file, and returns the context in which its values may be sent.
func readPinned(ctx context.Context, c *client.Client, path string) (pinned context.Context, f *file, err error) {
	pinned, err = c.Pin(ctx, func() (err error) {
		f, err = readFile(path)
		return err
	})
	return pinned, f, err
}

func renew(ctx context.Context, c *client.Client, f *file) (Result, error) {
	if !f.interrupted() { // most attempts end here, and need no write access to the directory
		if result, err := askOrRepeat(ctx, c, f); err != nil || !result.due() {
			return result, err
		}
	}
	unlock, _, err := localfile.LockForEdit(f.path)
	if err != nil {
		return Result{}, f.cannotReplace(err)
	}
	defer unlock()
	if ctx, f, err = readPinned(ctx, c, f.path); err != nil { // another process may have renewed it
		return Result{}, err
	}
	return renewLocked(ctx, c, f)
}

func renewLocked(ctx context.Context, c *client.Client, f *file) (Result, error) {
	next, saved, err := f.next()
	if err != nil {
		return Result{}, f.cannotReplace(err)
	}
	if saved {
		// The cluster may have accepted it, and the file's own value may have expired since.
		switch result, err := ask(ctx, c, next); {
		case err == nil:
			return finish(f, next, result)
		case !errors.Is(err, client.ErrUnauthenticated):
			return Result{}, err
		}
	}
	result, err := askOrRepeat(ctx, c, f)
	if err != nil || !result.due() {
		return result, err
	}
	if err := f.prepare(next, result.Expiration); err != nil {
		return Result{}, f.cannotReplace(err)
	}
	if result, err = renewTo(ctx, c, f.current, next); err != nil {
		return Result{}, err
	}
	return finish(f, next, result)
}

func finish(f *file, next token.Bearer, result Result) (Result, error) {
	if err := f.replace(next); errors.Is(err, localfile.ErrNotDurable) {
		result.NotDurable = err
	} else if err != nil {
		return Result{}, fmt.Errorf("the token was renewed, and its new secret is in %s until the next attempt succeeds: %w", f.nextPath, err)
	}
	result.Renewed = true
	return result, nil
}

// askOrRepeat asks about the file's value. If the cluster refuses it, the previous value repeats the renewal
// that made it. That needs no lock, because it changes no file and every process sends the same hash.
func askOrRepeat(ctx context.Context, c *client.Client, f *file) (Result, error) {
	result, err := ask(ctx, c, f.current)
	previous, kept := f.predecessor()
	if !kept || !errors.Is(err, client.ErrUnauthenticated) {
		return result, err
	}
	if result, err = renewTo(ctx, c, previous, f.current); err != nil {
		return Result{}, fmt.Errorf("%w: %w", errNotRepeated, err)
	}
	result.Repeated = true
	return result, nil
}

// renewTo asks the cluster to replace a value by the next.
func renewTo(ctx context.Context, c *client.Client, value, next token.Bearer) (Result, error) {
	body, _ := json.Marshal(map[string]string{"hash": token.HashRepeatably(next.Secret).Text()}) // strings cannot fail
	return send(ctx, c, http.MethodPost, value.Encode(), body)
}

// ask returns whether and when the value may renew itself.
func ask(ctx context.Context, c *client.Client, value token.Bearer) (Result, error) {
	return send(ctx, c, http.MethodGet, value.Encode(), nil)
}

func send(ctx context.Context, c *client.Client, method, value string, body []byte) (Result, error) {
	req, err := http.NewRequestWithContext(ctx, method, "/_jeton/renewal", bytes.NewReader(body))
	if err != nil {
		return Result{}, err
	}
	req.Header.Set("Authorization", "Bearer "+value)
	req.Header.Set("Content-Type", "application/json")
	req.Header["Idempotency-Key"] = nil // if a node fails, the next one may be asked
	resp, err := c.Do(req)
	if err != nil {
		return Result{}, err
	}
	defer resp.Body.Close()
	// A proxy's login page also has the status 200, and must not make a value replace the valid one.
	var result Result
	if bearer, ok := token.ParseBearer(value); ok { // an imported key does not state its name
		result.Token = bearer.QualifiedName()
	}
	if json.NewDecoder(resp.Body).Decode(&result.Renewal) != nil || !result.Renewable && result.Reason == "" {
		return Result{}, fmt.Errorf("the response is not the expected JSON: is %s a Jeton node?", c.URL())
	}
	return result, nil
}
