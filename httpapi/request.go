package httpapi

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/labstack/echo/v4"

	"jeton/auth"
	"jeton/internal/text/safetext"
)

// request is a decoded HTTP request. It exists before any check, so that errors also have the
// format that the client asked for.
type request struct {
	server   *server
	method   string
	uri      string // as the client sent it, query included; never logged
	path     string // uri without the query; never logged
	id       string // X-Request-Id
	opaqueID string // X-Opaque-Id
	params   map[string]string
	header   http.Header
	media    media
	pretty   bool
	filter   filterPath

	challenges []string // the authentication schemes that a 401 offers

	late   bool          // the node was late when the request arrived
	waited time.Duration // at the gate
	shed   bool          // see awaitTurn

	// Known once the request is routed.
	route    *route
	segments map[string]string // path parameters, decoded once

	// authorization is the caller's credential, as the value of an Authorization header.
	authorization string
	assertion     *auth.Assertion   // the JWT of a form, instead of authorization
	client        *auth.OAuthClient // the id and secret of a form, instead of authorization
	report        *auth.Report      // nil before begin
	etag          string            // of the record in the response
	showsReport   bool              // the response has the report in its headers

	// Known once the request is authenticated.
	who        auth.Identity
	refusedJWT bool   // a grant reports this with a 400
	read       string // see auth.Report; "" if nothing was looked up

	form     url.Values // the body, if the route takes a form
	body     []byte
	stream   *streamedBody // instead of body, if the route streams it
	calling  bool          // the handler was called and may have changed something
	turnDone func()        // nil before takeTurn

	changeCodes url.Values // the codes of the changes that checkChanges refused, by index
	warnings    []string   // see warn
}

// decode reads everything that depends on neither the route nor the body. It keeps what it
// could read even with an error.
func (r *request) decode(hr *http.Request) error {
	r.uri, r.header = hr.RequestURI, hr.Header
	r.path, _, _ = strings.Cut(r.uri, "?")
	if len(hr.RequestURI) > maxURI {
		return lineTooLong()
	}
	if err := checkHeaders(hr.Header); err != nil {
		return err
	}
	if err := crossOrigin.Check(hr); err != nil {
		return flat(http.StatusForbidden, "a browser sent this request for a page of another origin, and such pages must not change anything here")
	}
	r.opaqueID = safetext.RedactTokens(hr.Header.Get(opaqueIDHeader))
	var err error
	if r.params, err = parseQuery(hr.URL.RawQuery); err != nil {
		return illegalArgument("the query string is malformed: use percent-encoding, and [&] between parameters")
	}
	r.pretty = r.flag("pretty")
	if r.media, err = parseAccept(strings.Join(hr.Header.Values("Accept"), ",")); err != nil {
		return err
	}
	r.filter, err = parseFilterPath(r.params["filter_path"])
	return err
}

// crossOrigin refuses changes that a browser requests for a page of another origin. The browser
// would add the password that somebody has entered for this node.
var crossOrigin = http.NewCrossOriginProtection()

// Limits that are checked before anything else.
const (
	maxURI      = 4096 // bytes of the request target, as Elasticsearch's http.max_initial_line_length
	maxOpaqueID = 1024
	maxRunAs    = 1024 // bytes, as many as a user's name may have
)

const (
	opaqueIDHeader = "X-Opaque-Id"
	runAsHeader    = "es-security-runas-user" // as Elasticsearch spells it in errors
	canonicalRunAs = "Es-Security-Runas-User" // as http.Header has it
)

// checkHeaders refuses ambiguous headers, and an empty run-as header: ignoring it would give the
// request other privileges than the client asked for.
func checkHeaders(h http.Header) error {
	runAs := h[canonicalRunAs]
	if err := cmp.Or(checkSingle("Authorization", h["Authorization"]), checkSingle(opaqueIDHeader, h[opaqueIDHeader]), checkSingle(runAsHeader, runAs)); err != nil {
		return err
	}
	if len(h.Get(opaqueIDHeader)) > maxOpaqueID {
		return illegalArgument("header [%s] is longer than [%d] bytes", opaqueIDHeader, maxOpaqueID)
	}
	switch {
	case len(runAs) > 0 && runAs[0] == "":
		return illegalArgument("header [%s] must name a user: leave it out to act as yourself", runAsHeader)
	case len(runAs) > 0 && len(runAs[0]) > maxRunAs:
		return illegalArgument("header [%s] is longer than [%d] bytes", runAsHeader, maxRunAs)
	}
	return nil
}

func checkSingle(header string, values []string) error {
	if slices.ContainsFunc(values, func(v string) bool { return v != values[0] }) {
		return flat(http.StatusBadRequest, fmt.Sprintf("multiple values for single-valued header [%s].", header))
	}
	return nil
}

// parseQuery returns the last value of every parameter, or nil if there is no parameter.
func parseQuery(query string) (map[string]string, error) {
	values, err := url.ParseQuery(query)
	if err != nil || len(values) == 0 {
		return nil, err
	}
	last := make(map[string]string, len(values))
	for name, all := range values {
		last[name] = all[len(all)-1]
	}
	return last, nil
}

// flag reads a boolean parameter: present without a value, or "true".
func (r *request) flag(name string) bool {
	value, present := r.params[name]
	return present && (value == "" || value == "true")
}

// choice returns the value of a parameter that oneOf has checked, in lower case.
func (r *request) choice(name string) string { return strings.ToLower(r.params[name]) }

// segment returns a path parameter, or "" if the route does not have it.
func (r *request) segment(name string) string { return r.segments[name] }

// names returns the names of a path parameter that is a list: separated by commas, without
// duplicates, in their order.
func (r *request) names(segment string) []string { return namesOf(r.segment(segment)) }

func namesOf(list string) []string {
	var names []string
	for name := range strings.SplitSeq(list, ",") {
		if name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// namesOrAll returns the names of a list, or nil if it means all.
func namesOrAll(list string) []string {
	if list == "*" || list == "_all" {
		return nil
	}
	return namesOf(list)
}

// changing reports whether the request may have changed something.
func (r *request) changing() bool {
	return r.calling && r.method != http.MethodGet && r.method != http.MethodHead && !r.route.reads
}

// bindSegments decodes the path parameters, once. The router matched the escaped path, so an
// encoded slash is part of a value. A plain slash in the last parameter means that the path is
// longer than the route.
func (r *request) bindSegments(c echo.Context) error {
	names, values := c.ParamNames(), c.ParamValues()
	if len(names) == 0 {
		return nil
	}
	r.segments = make(map[string]string, len(names))
	for i, name := range names {
		decoded, err := url.PathUnescape(values[i])
		if err != nil || strings.Contains(values[i], "/") {
			return noHandler(r)
		}
		r.segments[name] = decoded
	}
	return nil
}
