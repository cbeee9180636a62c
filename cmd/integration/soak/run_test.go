//go:build linux && !race && !realtime

package soak_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/spec"
	"jeton/internal/testing/testissuer"
	"jeton/node/nodetest"
)

// A place is where the users' steps happen: the calendar or the estate.
type place interface {
	now() time.Time
	// environ tells a command where the nodes are.
	environ() []string
	// send sends a request with only a path to a node.
	send(*http.Request) (*http.Response, error)
	// signIn returns the session of a person with these groups, or "".
	signIn(name string, groups []string) string
	// overcome waits until the last fault has been overcome, and reports whether that was after a time.
	overcome(after time.Time) bool
	// acknowledged lets the place judge the warnings of a change.
	acknowledged(c change, began time.Time, got reply)
}

// A run is one sequence of steps, with the model's state beside the product's.
type run struct {
	t *testing.T
	place
	calendar *calendar // one of these two is the place
	estate   *estate
	scale    scale
	random   *rand.Rand // of the present move
	dir      string

	platform    *testissuer.Issuer
	keys        []spec.ID // that it publishes
	lastID      spec.ID
	backups     []backup
	roots       map[spec.Root]root
	repeat      func() // the last revocation
	lastRestore reply
	// overBudget is the namespace that is just over the budget, so that only reductions must work. The other
	// one may be far over it.
	overBudget string
	// Until that time, a namespace may have used half of its limit, and then gets no token that outlasts an outage.
	busyUntil map[string]time.Time

	mu      sync.Mutex // the estate's callers use the rest too
	history *spec.History
	issued  []*credential
	began   time.Time
	story   []string
	failure string
	tally   tally
}

// scale has the times among which the steps choose.
type scale struct {
	access                            time.Duration
	expires, grace, outage, jwtExpiry []time.Duration
}

// A credential is what a caller holds, and what the model knows about it.
type credential struct {
	spec.Credential
	label, value string
	user         string // if the value is a password
}

func newRun(t *testing.T, p place, s scale) *run {
	return &run{t: t, place: p, scale: s, dir: t.TempDir(), history: spec.NewHistory(), began: p.now(), random: rand.New(rand.NewPCG(1, 1)),
		busyUntil: map[string]time.Time{}, roots: map[spec.Root]root{}}
}

func (r *run) state() *spec.State {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.history.Present()
}

func (r *run) newID() spec.ID {
	r.lastID++
	return r.lastID
}

// tell adds a line to the history that a failure prints.
func (r *run) tell(format string, a ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.failure == "" {
		r.story = append(r.story, fmt.Sprintf("%16s  ", r.now().Sub(r.began).Round(time.Millisecond))+strings.ReplaceAll(fmt.Sprintf(format, a...), filepath.Dir(r.dir), ""))
	}
}

// fail records the first failure, whose text begins with the property that is broken.
func (r *run) fail(format string, a ...any) {
	r.tell("FAILURE")
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failure = cmp.Or(r.failure, strings.ReplaceAll(fmt.Sprintf(format, a...), filepath.Dir(r.dir), ""))
}

// broken returns the property that the run has broken, or "".
func (r *run) broken() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	property, _, _ := strings.Cut(r.failure, ":")
	return property
}

func (r *run) must(err error) {
	if err != nil {
		r.t.Helper()
		r.t.Fatal(err)
	}
}

// hand gives a caller a credential, which is tried from then on.
func (r *run) hand(c spec.Credential, value, label string) *credential {
	r.mu.Lock()
	defer r.mu.Unlock()
	held := &credential{Credential: c, value: strings.TrimSpace(value), label: fmt.Sprintf("#%d (%s)", len(r.issued), label)}
	if r.failure == "" {
		r.story[len(r.story)-1] += fmt.Sprintf("  -> #%d", len(r.issued))
	}
	r.issued = append(r.issued, held)
	r.tally.saw(fmt.Sprintf("%T", c))
	return held
}

// file writes a file, and returns its path.
func (r *run) file(name, text string) string {
	path := filepath.Join(r.dir, name)
	r.must(os.WriteFile(path, []byte(text), 0o600))
	return path
}

func pick[T any](r *run, from ...T) T { return from[r.random.IntN(len(from))] }

// oneIn is true once in n times.
func (r *run) oneIn(n int) bool { return r.random.IntN(n) == 0 }

// some returns a random part of the values, in order.
func (r *run) some(values ...string) []string {
	return slices.DeleteFunc(slices.Clone(values), func(string) bool { return r.oneIn(2) })
}

// held picks a credential that passes the test, and prefers a valid one, above all the newest. It returns nil if there is none.
func (r *run) held(test func(spec.Credential) bool) *credential {
	all := slices.DeleteFunc(slices.Clone(r.issued), func(c *credential) bool { return !test(c.Credential) })
	valid := slices.DeleteFunc(slices.Clone(all), func(c *credential) bool { return !r.state().Identifies(c.Credential, r.now()) })
	switch {
	case len(valid) > 0 && !r.oneIn(5):
		return pick(r, valid[len(valid)-1], pick(r, valid...))
	case len(all) > 0:
		return pick(r, all...)
	}
	return nil
}

func is[T spec.Credential](c spec.Credential) bool {
	_, ok := c.(T)
	return ok
}

// A change is what the model expects of a command or a request.
type change struct {
	effect func(*spec.State) bool
	about  spec.Subject
	// by is the user who makes it: a team, by its namespace, or the deputy. The default is the administrator.
	by string
	// revokes is set if the user will repeat it to see whether it holds.
	revokes bool
	// reduces is set if it only takes access away, or stores nothing more.
	reduces bool
	// endsLogins is the account whose proxies may lose their access tokens, or * for all.
	endsLogins string
	// anyStatus is set if the manual leaves open whether it counts as a success.
	anyStatus bool
}

// A reply is what the user sees.
type reply struct {
	ok        bool
	out, text string // the result, and everything
	warned    map[string]time.Time
}

// perform makes a change in the model and in the product, and compares their outcomes.
func (r *run) perform(text string, c change, attempt func() reply) reply {
	r.tell("%s%s", map[bool]string{true: "as " + c.by + ": "}[c.by != ""], text)
	first := sync.OnceValue(attempt)
	if c.by != "" && r.overBudget != "" && (c.by != r.overBudget || !c.reduces) && strings.Contains(first().text, "namespace.budget") {
		r.count(spec.Either)
		return first()
	}
	entry := &spec.Change{Text: text, Effect: c.effect, Began: r.now()}
	r.mu.Lock()
	accepted := r.history.Add(entry)
	r.mu.Unlock()
	got := first()
	if !got.ok && r.overcome(entry.Began) { // its outcome may be unknown
		got, c.anyStatus = attempt(), true
	}
	r.mu.Lock()
	entry.Acknowledged, entry.Warned = r.now(), got.warned
	r.mu.Unlock()
	for service, until := range got.warned {
		r.tell("    warns about %s until %s", service, until.Sub(r.began).Round(time.Second))
	}
	switch {
	case c.anyStatus:
	case got.ok && !accepted:
		r.fail("safe: this must be refused: %s\n%s", text, got.text)
	case !got.ok && accepted:
		r.fail("available: this must work: %s\n%s", text, got.text)
	case !accepted:
		r.tell("    is refused")
	}
	r.acknowledged(c, entry.Began, got)
	if c.revokes {
		r.repeat = func() { r.perform(text, c, attempt) }
	}
	got.ok = got.ok && accepted
	return got
}

// jeton runs a command that changes the cluster. The user of a revocation may be a script, which reads JSON.
func (r *run) jeton(c change, args ...string) reply {
	if c.revokes && r.oneIn(5) {
		args = append(args, "-o", "json")
	}
	return r.perform("jeton "+strings.Join(args, " "), c, func() reply { return r.command(c.by, args...) })
}

// operate runs an administrator's command that must work, and changes nothing that the model knows.
func (r *run) operate(args ...string) reply {
	r.tell("jeton %s", strings.Join(args, " "))
	got := r.command("", args...)
	if !got.ok {
		r.fail("available: this must work: jeton %s\n%s", strings.Join(args, " "), got.text)
	}
	return got
}

// failedReport matches a report that exits with 1, because it is critical or incomplete.
var failedReport = regexp.MustCompile(`critical: |were not checked: |did not report|the result is incomplete`)

// consult is operate for a command that prints a report.
func (r *run) consult(args ...string) reply {
	r.tell("jeton %s", strings.Join(args, " "))
	got := r.command("", args...)
	if !got.ok && !failedReport.MatchString(got.text) {
		r.fail("available: this must work: jeton %s\n%s", strings.Join(args, " "), got.text)
	}
	return got
}

var warning = regexp.MustCompile(`warning: .*guard of (another service|\S+)(?:, or .*)? is unreachable, and may still allow the revoked access until (\d\d:\d\d)(?: on (\S+))?`)

// command runs a command as the administrator, or as a team.
func (r *run) command(team string, args ...string) reply {
	environ := append(r.environ(), "JETON_USER="+cmp.Or(team, "elastic"), "JETON_PASSWORD="+nodetest.Password)
	o := commandtest.Jeton(r.t, environ, "", args...)
	// A command fails after its change if a node that does not answer may have the name in its files.
	changed := o.Stdout != "" && strings.Contains(o.Stderr, "did not answer, and may have the same name")
	got := reply{ok: o.Code == 0 || changed, out: o.Stdout, text: o.Text(), warned: map[string]time.Time{}}
	r.tally.saw("jeton "+args[0], "jeton "+args[0]+" "+args[min(1, len(args)-1)])
	var result struct {
		Pending []struct {
			Service string
			Until   int64
		}
	}
	if got.ok && args[len(args)-1] == "json" && json.Unmarshal([]byte(got.out), &result) == nil {
		for _, p := range result.Pending {
			got.warned[p.Service] = time.UnixMilli(p.Until)
		}
		return got
	}
	for _, match := range warning.FindAllStringSubmatch(o.Stderr, -1) {
		until, err := time.ParseInLocation("2006-01-02 15:04", cmp.Or(match[3], time.Now().Format(time.DateOnly))+" "+match[2], time.Local)
		r.must(err)
		got.warned[strings.Replace(match[1], "another service", "*", 1)] = until
	}
	return got
}

// administrator is the credential of requests that state no other.
var administrator = &credential{user: "elastic", value: nodetest.Password}

// newRequest returns a request with a credential, which may be nil. The body is JSON or a form.
func newRequest(as *credential, method, target, body string) *http.Request {
	req, _ := http.NewRequest(method, target, strings.NewReader(body)) // the drivers write the targets
	switch {
	case strings.HasPrefix(body, "{"):
		req.Header.Set("Content-Type", "application/json")
	case body != "":
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	switch {
	case as == nil:
	case as.user != "":
		req.SetBasicAuth(as.user, as.value)
	default:
		req.Header.Set("Authorization", "Bearer "+as.value)
	}
	return req
}

// request sends a request to the API.
func (r *run) request(as *credential, method, target, body string) reply {
	resp, err := r.send(newRequest(as, method, target, body))
	if err != nil {
		return reply{text: err.Error()}
	}
	defer resp.Body.Close()
	data, _ := io.ReadAll(resp.Body) // a part is no valid result either
	got := reply{ok: resp.StatusCode < 300, out: string(data), text: resp.Status + " " + string(data), warned: map[string]time.Time{}}
	for entry := range strings.SplitSeq(resp.Header.Get("X-Jeton-Pending"), ", ") {
		if service, until, found := strings.Cut(entry, ";until="); found {
			millis, err := strconv.ParseInt(until, 10, 64)
			r.must(err)
			got.warned[service] = time.UnixMilli(millis)
		}
	}
	return got
}

// decode returns the JSON of a reply, or the zero value.
func decode[T any](got reply) (result T) {
	_ = json.Unmarshal([]byte(got.out), &result)
	return result
}
