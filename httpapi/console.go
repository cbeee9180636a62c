package httpapi

import (
	"cmp"
	"net/http"
	"strings"

	"github.com/labstack/echo/v4"

	"jeton/auth"
)

// The browser console is a handler of its own, because its forms and pages have nothing in
// common with the API. Its requests have the same limits, logs and metrics.

// consolePath is the first segment of the console's pages.
const consolePath = "/_console"

// consoleSignIn is the console's only request that counts as an authentication: an open page
// repeats the others every few seconds.
const consoleSignIn = consolePath + "/sign-in"

func (s *server) asksForConsole(hr *http.Request) bool {
	first, _, _ := strings.Cut(strings.TrimPrefix(hr.URL.Path, "/"), "/")
	return s.console != nil && "/"+first == consolePath
}

func (s *server) answerPage(c echo.Context, pages http.Handler) error {
	r := requestOf(c)
	r.route = &route{path: consolePath, open: true}
	if err := s.awaitTurn(c.Request(), r); err != nil {
		return c.String(http.StatusServiceUnavailable, err.Error())
	}
	about := &auth.Request{HasBody: c.Request().ContentLength != 0}
	ctx, cancel := r.begin(c.Request(), s.requestTimeout, about)
	defer cancel()
	hr := c.Request().WithContext(ctx)
	about.URL = consoleURL{hr}
	// Only the console's own router knows the page.
	defer func() { r.route.path, _ = about.URL.AuditedURL() }()
	limit := s.maxContentLength
	if hr.URL.Path == consoleSignIn || s.asksForLoginPage(hr) { // these forms are read before their sender is known
		limit = smallBody
	}
	hr.Body = http.MaxBytesReader(c.Response(), hr.Body, limit)
	crossOrigin.Handler(pages).ServeHTTP(c.Response(), hr)
	return nil
}

// failConsole responds to a panic. The console has its own pages for all other errors.
func (s *server) failConsole(err error, c echo.Context) {
	s.logFailure(c.Request().Context(), requestOf(c), err, false)
	if !c.Response().Committed {
		_ = c.String(http.StatusInternalServerError, internalError().reason)
	}
}

// signInResult returns nil if the form was refused for another reason than its credential.
func signInResult(status int, read string) *Authentication {
	a := &Authentication{Outcome: OutcomeAccepted, Realm: none, Type: none, Read: none}
	if read != "" {
		a.Read = read
	}
	switch {
	case status == http.StatusSeeOther:
	case status == http.StatusUnauthorized:
		a.Outcome = OutcomeRefused
	case status >= http.StatusInternalServerError:
		a.Outcome = OutcomeUndecided
	default:
		return nil
	}
	return a
}

// consoleURL is the URL of a console request in logs and metrics. The paths of pages have no names
// in them, and the query may have what somebody typed into a search field.
type consoleURL struct{ *http.Request }

// AuditedURL implements auth.Request.URL.
func (u consoleURL) AuditedURL() (path, query string) {
	_, path, _ = strings.Cut(u.Pattern, " ")
	return cmp.Or(strings.TrimSuffix(path, "{$}"), consolePath), ""
}
