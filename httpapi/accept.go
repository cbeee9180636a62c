package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/labstack/echo/v4"

	"jeton/auth"
	"jeton/internal/system/sockets"
)

// All responses share these header values, so nothing may modify them.
var (
	noStore        = []string{"no-store"}
	elasticProduct = []string{"Elasticsearch"}
)

// accept is the one pipeline of the client port. It runs before routing, so it sees every request
// and every response, including errors and panics. The API, gateways and the console differ only
// in how they read a request and how they write an error.
func (s *server) accept(next echo.HandlerFunc) echo.HandlerFunc {
	return func(c echo.Context) error {
		hr, response := c.Request(), c.Response()
		authorization := hr.Header.Get("Authorization")
		s.auth.Throttle(authorization)
		start := time.Now()
		response.Writer = &responseWriter{ResponseWriter: response.Writer, response: response}
		r := requestOf(c)
		r.server, r.method, r.id, r.authorization = s, hr.Method, requestID(hr.Header), authorization
		response.Header()["Cache-Control"] = noStore
		response.Header()[requestIDHeader] = []string{r.id}
		s.limitBodyTime(c)

		// An entrance sends the response, or returns the error that its fail function sends.
		answer, fail := func(c echo.Context) error { return s.answerAPI(c, next) }, s.fail
		switch {
		case asksForGateway(hr):
			answer, fail = s.answerGateway, s.failGateway
		case s.asksForConsole(hr):
			answer, fail = func(c echo.Context) error { return s.answerPage(c, s.console) }, s.failConsole
		case s.asksForLoginPage(hr):
			answer, fail = func(c echo.Context) error { return s.answerPage(c, s.login) }, s.failConsole
		}
		if err := contain(answer, c); err != nil {
			if r.route == nil { // a flood of requests without a route must wait too
				err = cmp.Or(s.awaitTurn(hr, r), err)
			}
			fail(err, c)
		}
		s.noteCredential(r, response.Status)

		took := time.Since(start)
		s.logRequest(c, r, took)
		s.observe(observationOf(c, r, took))
		return nil
	}
}

// begin returns the context in which the domain serves the request. It has a deadline, describes
// the request to the audit log, and fills in r.report.
func (r *request) begin(hr *http.Request, timeout time.Duration, about *auth.Request) (context.Context, context.CancelFunc) {
	about.Source, about.Address = sockets.Source(hr.RemoteAddr), hr.RemoteAddr
	about.ID, about.OpaqueID, about.Method = r.id, r.opaqueID, r.method
	timed := &lazyDeadline{current: hr.Context(), deadline: time.Now().Add(timeout)}
	ctx, report := auth.WithReport(auth.WithRequest(timed, about))
	r.report = report
	return ctx, timed.cancel
}

// identify authenticates the caller.
func (s *server) identify(ctx context.Context, r *request, runAs string) (err error) {
	if r.client != nil {
		r.who, err = s.authenticateClient(ctx, *r.client, runAs)
	} else {
		r.who, err = s.auth.Authenticate(ctx, r.authorization, runAs)
	}
	r.read = r.report.Read() // before the handler looks up anything else
	return err
}

// sendElsewhere closes the connection of a response that says that this node cannot serve the
// request; in HTTP/2, net/http sends GOAWAY. A client behind a TCP load balancer would otherwise
// stay with this node for as long as the failure lasts.
func sendElsewhere(response *echo.Response) {
	if response.Status == http.StatusServiceUnavailable {
		response.Header().Set("Connection", "close")
		response.Header().Set("Retry-After", "1")
	}
}

// answerAPI decodes a request of the API, and passes it to the router.
func (s *server) answerAPI(c echo.Context, router echo.HandlerFunc) error {
	r, h := requestOf(c), c.Response().Header()
	r.challenges = s.challenges
	err := r.decode(c.Request())
	// Elasticsearch's spelling of this header is not Go's canonical form.
	h["X-elastic-product"] = elasticProduct
	if r.opaqueID != "" {
		h.Set(opaqueIDHeader, r.opaqueID)
	}
	if err != nil {
		return err
	}
	routeByEscapedPath(c.Request())
	return router(c)
}

// routeByEscapedPath makes the router match the path as the client sent it, without trailing
// slashes, so that an encoded slash never splits a segment.
func routeByEscapedPath(hr *http.Request) {
	escaped := strings.TrimRight(hr.URL.EscapedPath(), "/")
	if escaped == "" {
		escaped = "/"
	}
	hr.URL.RawPath = escaped
}

// panicked is the error for a handler that panicked. Its text may contain anything, so it only
// goes to the log.
type panicked struct {
	value any
	stack []byte
}

func (p *panicked) Error() string { return fmt.Sprintf("panic: %v", p.value) }

// contain turns a panic into an error, so that the client gets a response and keeps its
// connection. It passes on http.ErrAbortHandler, which is meant to close the connection.
func contain(next echo.HandlerFunc, c echo.Context) (err error) {
	defer func() {
		v := recover()
		if v == nil {
			return
		}
		if v == http.ErrAbortHandler {
			panic(v)
		}
		err = &panicked{value: v, stack: debug.Stack()}
	}()
	return next(c)
}

// routed runs after routing. It answers OPTIONS for every path and turns the router's errors
// into the documented ones.
func (s *server) routed(next echo.HandlerFunc) echo.HandlerFunc {
	return func(c echo.Context) error {
		r := requestOf(c)
		if r.method == http.MethodOptions {
			writeOptions(c, allowedMethods(c))
			return nil
		}
		err := next(c)
		switch {
		case errors.Is(err, echo.ErrNotFound):
			return noHandler(r)
		case errors.Is(err, echo.ErrMethodNotAllowed):
			return wrongMethod(r, allowedMethods(c))
		}
		return err
	}
}

// allowedMethods returns the methods of the matched path, except OPTIONS, which every path
// supports. The router sets them when the request's own method is not among them.
func allowedMethods(c echo.Context) []string {
	list, _ := c.Get(echo.ContextKeyHeaderAllow).(string)
	methods := slices.DeleteFunc(strings.Split(list, ", "), func(m string) bool {
		return m == "" || m == http.MethodOptions
	})
	slices.Sort(methods)
	return methods
}

func writeOptions(c echo.Context, allowed []string) {
	if len(allowed) > 0 {
		c.Response().Header().Set("Allow", strings.Join(allowed, ","))
	}
	write(c, http.StatusOK, textType, nil)
}
