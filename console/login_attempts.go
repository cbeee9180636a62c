package console

import (
	"crypto/rand"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"jeton/auth/oidc"
	"jeton/model/token"
)

const (
	// attemptLifetime is how long a person may take at the provider.
	attemptLifetime = 15 * time.Minute
	// A browser sends these cookies with every request, and proxies often allow only 8 KiB of them.
	maxAttempts, maxAttemptBytes = 8, 3500
)

// attempts are a browser's unfinished sign-ins. Each has its own cookie, so that tabs do not overwrite
// each other's. The cookie holds all that is known about the sign-in while the person is at the provider.
//
// The cookies are Lax, because a Strict cookie is not sent to the redirect address. Their prefix keeps
// other hosts of the domain from setting one, which would sign the browser in as somebody else.
type attempts struct {
	w       http.ResponseWriter
	secure  bool
	prefix  string         // of the cookies' names
	cookies []*http.Cookie // the oldest first, as browsers send them
}

func attemptsOf(w http.ResponseWriter, r *http.Request, issuer string) attempts {
	a := attempts{w: w, secure: strings.HasPrefix(issuer, "https:"), prefix: "jeton_login"}
	if a.secure {
		a.prefix = "__Host-" + a.prefix
	}
	a.cookies = slices.DeleteFunc(r.Cookies(), func(c *http.Cookie) bool { return !strings.HasPrefix(c.Name, a.prefix) })
	return a
}

// set deletes the cookie if value is empty.
func (a attempts) set(name, value string) {
	c := &http.Cookie{Name: name, Value: value, Path: "/", MaxAge: int(attemptLifetime.Seconds()), Secure: a.secure, HttpOnly: true, SameSite: http.SameSiteLaxMode}
	if value == "" {
		c.MaxAge = -1
	}
	http.SetCookie(a.w, c)
}

// add stores an attempt, and deletes the oldest ones that exceed the limits.
func (a attempts) add(value string) {
	count, size := 1, len(value)
	for _, c := range slices.Backward(a.cookies) {
		if count, size = count+1, size+len(c.Value); count > maxAttempts || size > maxAttemptBytes {
			a.set(c.Name, "")
		}
	}
	a.set(a.prefix+"_"+rand.Text()[:8], value)
}

// find returns the attempt to which the provider responds. Without one it returns the newest, which
// says where to begin again, or "".
func (a attempts) find(response url.Values) (value string) {
	for _, c := range a.cookies {
		saved, _ := url.ParseQuery(c.Value)
		if (oidc.Attempt{Secret: token.SecretFrom(saved.Get("secret"))}).Matches(response) {
			return c.Value
		}
		value = c.Value
	}
	return value
}

func (a attempts) remove(value string) {
	for _, c := range a.cookies {
		if c.Value == value {
			a.set(c.Name, "")
		}
	}
}
