// Package console is Jeton's browser console: the pages under /_console. It calls the same
// operations as the API does, and decides nothing itself. httpapi passes the
// requests on, with the limits of every request.
//
// The table of routes lists the pages and the forms, and which action each of them needs: what the
// caller may not do is not offered. Pages are complete without the script, which only refreshes
// parts of them.
package console

import (
	"bytes"
	"cmp"
	"embed"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"

	"jeton/auth"
	"jeton/auth/oidc"
	"jeton/internal/text/safetext"
	"jeton/model/account"
	"jeton/model/resource"
	"jeton/model/token"
	"jeton/ops"
	"jeton/protect"
	"jeton/store"
	"jeton/store/records"
)

// Config is what New needs; all fields but Provider are required.
type Config struct {
	Auth     *auth.Service
	Store    *store.Store
	Protect  *protect.Service
	Ops      *ops.Service
	Rates    *Rates
	URL      string // of this node, for the commands that pages show
	Logger   *slog.Logger
	Now      func() time.Time
	Provider *oidc.Provider // nil: there are only local users
	// ClusterName returns the name that pages show after signing in. It may be nil.
	ClusterName func() string
	// ClusterCA is set if URL has TLS with a certificate from the cluster's CA.
	ClusterCA bool
}

type console struct {
	Config
	pages  pageTemplates
	routes []route
	scans  ops.SharedScans
}

// root is the path of the first page.
const root = "/_console/"

// New returns the handler of /_console.
func New(cfg Config) http.Handler {
	c := &console{Config: cfg, routes: withPlainRoutes(routes)}
	c.pages = parsePages(c.Now)
	mux := &router{ServeMux: http.NewServeMux()}
	mux.handle("GET /_console", http.RedirectHandler(root, http.StatusMovedPermanently).ServeHTTP)
	mux.handle("GET /_console/static/{version}/{file}", static)
	mux.handle("GET /_console/sign-in", c.signInPage)
	mux.handle("POST /_console/sign-in", c.signIn)
	for i := range c.routes {
		for _, pattern := range c.routes[i].patterns() {
			mux.handle(pattern, func(w http.ResponseWriter, hr *http.Request) { c.serve(w, hr, &c.routes[i]) })
		}
	}
	return mux
}

// router remembers its patterns, so that tests can try every page and form.
type router struct {
	*http.ServeMux
	patterns []string
}

func (m *router) handle(pattern string, handler http.HandlerFunc) {
	m.patterns = append(m.patterns, pattern)
	m.Handle(pattern, handler)
}

func (m *router) Patterns() []string { return m.patterns }

func (m *router) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	setHeaders(w.Header())
	// The mux would redirect to the clean path, and repeat the URL while doing so.
	if path.Clean(r.URL.Path) != strings.TrimSuffix(r.URL.Path, "/") {
		http.Redirect(w, r, root, http.StatusSeeOther)
		return
	}
	m.ServeMux.ServeHTTP(w, r)
}

// setHeaders sets the headers that keep a page from doing, or being used for, anything else.
func setHeaders(h http.Header) {
	h.Set("Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'")
	h.Set("X-Frame-Options", "DENY")
	h.Set("X-Content-Type-Options", "nosniff")
	// Not no-referrer: browsers would then send forms with "Origin: null".
	h.Set("Referrer-Policy", "same-origin")
}

// route is a page, or a form that a page has.
type route struct {
	name   string // the path below /_console/
	title  string // of a page, in the navigation
	action string // that the caller needs; "": none
	page   handler
	search bool // the page has a search form, which is posted to it
	// do carries out a form. If it fails, page is shown again, with the error.
	do func(*console, *request) (done, error)
	// ask returns what the user must confirm first; nil: nothing.
	ask func(*console, *request) (question, error)
}

type handler func(*console, *request) (view, error)

// view is a page: a template and its data.
type view struct {
	template, title string
	data            any
}

// done is the result of a form: a page, or where to go next and what to say there.
type done struct {
	view
	next, notice string
}

// question asks for a confirmation.
type question struct {
	Text, Detail string
	Items        []string
	Losses       []string // whom the change would cut off
	Button       string
	Cancel       string     // path
	Form         url.Values // what the confirmation sends
}

// routes has all but the plain pages and forms of records; see withPlainRoutes.
var routes = []route{
	{name: "{$}", title: "Overview", page: (*console).overview},
	{name: "services", title: "Services", action: resource.Services.Actions().Get, page: (*console).services, search: true},
	{name: "service", action: resource.Services.Actions().Get, page: (*console).service},
	{name: "fleet", title: "Fleet", action: resource.Services.Actions().Get, page: (*console).fleet, search: true},
	{name: "accounts", title: "Accounts", action: account.ActionGetServiceAccounts, page: (*console).accounts, search: true},
	{name: "account", action: account.ActionGetServiceCredentials, page: (*console).account, search: true},
	{name: "tokens", title: "Tokens", action: account.ActionAllCredentials, page: (*console).tokens, search: true},
	{name: "new-token", action: account.ActionCreateServiceToken, page: (*console).newToken, search: true},
	{name: "trusts", title: "Trusts", action: account.ActionGetTrusts, page: (*console).trusts, search: true},
	{name: "trust", action: account.ActionGetTrusts, page: (*console).trust},
	{name: "issuers", title: "Issuers", action: account.ActionGetIssuers, page: (*console).issuers, search: true},
	{name: "issuer", action: account.ActionGetIssuers, page: (*console).issuer},
	{name: "users", title: "Users", action: account.ActionGetUser, page: (*console).users, search: true},
	{name: "user", action: account.ActionGetUser, page: (*console).user},
	{name: "people", action: account.ActionGetUser, page: (*console).people, search: true},
	{name: "person", action: account.ActionGetUser, page: (*console).person},
	{name: "whoami", page: (*console).whoAmI},
	{name: "left-behind", action: account.ActionAllCredentials, page: (*console).leftBehind},
	{name: "roles", title: "Roles", action: account.ActionGetRole, page: (*console).roles, search: true},
	{name: "role", action: account.ActionGetRole, page: (*console).role},
	{name: "audit", title: "Audit", action: account.ActionGetAuditEvents, page: (*console).audit, search: true},

	{name: "admit-to-service", action: resource.Services.Actions().Put, page: (*console).service, do: (*console).admit},
	{name: "change-rule-of-service", action: resource.Services.Actions().Put, page: (*console).ruleForm, do: (*console).changeRule},
	{name: "change-rule-of-service", action: resource.Services.Actions().Put, page: (*console).ruleForm},
	{name: "extend-rule-of-service", action: resource.Services.Actions().Put, page: (*console).extensionForm, do: (*console).extendRule},
	{name: "extend-rule-of-service", action: resource.Services.Actions().Put, page: (*console).extensionForm},
	{name: "delete-rule-of-service", action: resource.Services.Actions().Put, page: (*console).service, do: (*console).deleteRule, ask: (*console).askDeleteRule},
	{name: "forget-in-fleet", action: resource.Services.Actions().Put, page: (*console).fleet, do: (*console).forget, ask: (*console).askForget},
	{name: "explain-service", action: resource.Services.Actions().Get, page: (*console).service, do: (*console).explainRequest},

	{name: "create-account", action: account.ActionPutServiceAccount, page: (*console).accounts, do: (*console).createAccount},
	{name: "change-account", action: account.ActionPutServiceAccount, page: (*console).account, do: (*console).changeAccount},
	{name: "delete-account", action: account.ActionDeleteServiceAccount, page: (*console).account, do: (*console).deleteAccount, ask: (*console).askDeleteAccount},
	{name: "create-token", action: account.ActionCreateServiceToken, page: (*console).account, do: (*console).createToken},
	{name: "rotate-token", action: account.ActionRotateServiceToken, page: (*console).rotation, do: (*console).rotateToken},
	{name: "rotate-token", action: account.ActionRotateServiceToken, page: (*console).rotation},
	{name: "revoke-tokens", action: account.ActionDeleteServiceToken, page: (*console).tokens, do: (*console).revokeTokens, ask: (*console).askRevokeTokens},
	{name: "leaked-token", action: account.ActionAllCredentials, page: (*console).leakForm, do: (*console).findLeak},
	{name: "leaked-token", action: account.ActionAllCredentials, page: (*console).leakForm},
	{name: "revoke-leaked-token", action: account.ActionAllCredentials, page: (*console).leakForm, do: (*console).revokeLeak},

	{name: "create-trust", action: account.ActionPutTrust, page: (*console).newTrust, do: trustEditor.create},
	{name: "create-trust", action: account.ActionPutTrust, page: (*console).newTrust},
	{name: "explain-trusts", action: account.ActionGetTrusts, page: (*console).explainForm, do: (*console).explainJWT},
	{name: "explain-trusts", action: account.ActionGetTrusts, page: (*console).explainForm},
	{name: "create-issuer", action: account.ActionPutIssuer, page: (*console).issuers, do: (*console).createIssuer},
	{name: "refresh-issuer", action: account.ActionPutIssuer, page: (*console).issuer, do: (*console).refreshIssuer},
	{name: "delete-issuer", action: account.ActionDeleteIssuer, page: (*console).issuer, do: (*console).deleteIssuer, ask: (*console).askDeleteIssuer},

	{name: "create-user", action: account.ActionPutUser, page: (*console).users, do: (*console).createUser},
	{name: "change-user", action: account.ActionPutUser, page: (*console).user, do: (*console).changeUser},
	{name: "change-password", action: account.ActionChangePassword, page: (*console).user, do: (*console).changePassword},
	{name: "enable-user", action: account.ActionSetEnabled, page: (*console).user, do: (*console).enableUser},
	{name: "delete-user", action: account.ActionDeleteUser, page: (*console).user, do: (*console).deleteUser, ask: (*console).askDeleteUser},
	{name: "enable-person", action: account.ActionSetEnabled, page: (*console).person, do: (*console).enablePerson},
	{name: "delete-person", action: account.ActionDeleteUser, page: (*console).person, do: (*console).deletePerson, ask: (*console).askDeletePerson},
	{name: "create-role", action: account.ActionPutRole, page: (*console).roles, do: (*console).createRole},
	{name: "change-role", action: account.ActionPutRole, page: (*console).role, do: (*console).changeRole},
	{name: "delete-role", action: account.ActionDeleteRole, page: (*console).role, do: (*console).deleteRole, ask: (*console).askDeleteRole},

	{name: "sign-out", page: (*console).overview, do: (*console).signOut},
	{name: "{other...}", page: func(*console, *request) (view, error) { return view{}, errNoPage }},
}

func (rt *route) patterns() []string {
	get, post := "GET "+root+rt.name, "POST "+root+rt.name
	switch {
	case rt.do != nil:
		return []string{post}
	case rt.search:
		return []string{get, post}
	}
	return []string{get}
}

func (rt *route) path() string { return root + strings.TrimSuffix(rt.name, "{$}") }

// request is a request of somebody who has signed in.
type request struct {
	*http.Request
	w       http.ResponseWriter
	who     auth.Identity
	session token.Secret
	now     time.Time // when the request began
	roles   []string  // that the caller can choose from, sorted; see loadRoles
	pending string    // the warnings about its revocations and about file tokens, if any
	// badFilter is the error of a list's filter. The page is complete, and shows the filter with the error.
	badFilter error

	namesakes namesakes
	accounts  map[string]records.ServiceAccount // see loadAccount
}

// serve answers a request: it authenticates the session before it reads the form.
func (c *console) serve(w http.ResponseWriter, hr *http.Request, rt *route) {
	r := &request{Request: hr, w: w, now: c.Now()}
	if err := c.authenticate(r); err != nil {
		c.askToSignIn(w, r, err)
		return
	}
	if hr.Method != http.MethodPost {
		v, err := rt.page(c, r)
		if err != nil {
			v = view{} // write shows the error alone
		}
		c.write(w, r, rt, v, err)
		return
	}
	if err := r.checkForm(); err != nil {
		c.write(w, r, rt, view{}, err)
		return
	}
	ctx, report := auth.WithReport(hr.Context())
	r.Request = r.WithContext(ctx)
	d, err := c.carryOut(r, rt)
	if _, revoked := report.Confirmation(); !revoked && (isGone(err) || err == nil && d.next != "") {
		r.pending += c.confirmEarlier(r, rt.name)
	}
	r.pending += pendingNotice(report.PendingUntil())
	if note := report.Note(); note != "" {
		r.pending += " " + note + "."
	}
	if namesakes := report.Namesakes(); namesakes != "" {
		r.pending += " Warning: " + namesakes + "."
	}
	switch {
	case err != nil:
		v, pageErr := rt.page(c, r)
		if pageErr != nil {
			v = view{}
		}
		c.write(w, r, rt, v, err)
	case d.next != "":
		setNotice(w, hr, d.notice+r.pending)
		http.Redirect(w, hr, d.next, http.StatusSeeOther)
	default:
		c.write(w, r, rt, d.view, nil)
	}
}

// carryOut does what a form says, or asks for the confirmation that it needs first.
func (c *console) carryOut(r *request, rt *route) (done, error) {
	if rt.search {
		return c.search(r, rt.page)
	}
	if rt.ask != nil && r.PostForm.Get("sure") == "" {
		q, err := rt.ask(c, r)
		return done{view: view{"confirm", q.Text, q}}, err
	}
	d, err := rt.do(c, r)
	return d, outcomeOf(err)
}

// write sends a page, or the error if there is no page to show it on.
func (c *console) write(w http.ResponseWriter, r *request, rt *route, v view, err error) {
	l := layout{Title: v.title, Data: v.data, Who: &r.who, CSRF: csrfOf(r.session), Static: staticPath, Notice: takeNotice(w, r.Request) + r.pending, c: c, r: r, route: rt}
	status := http.StatusOK
	if err = cmp.Or(err, r.badFilter); err != nil {
		status, l.Error = c.explain(r.Context(), err)
		l.refused = refused(rt.name, r.PostForm, err, status, l.Error)
		if v.template == "" {
			v.template, l.Title = "error", http.StatusText(status)
			if errors.Is(err, auth.ErrOutcomeUnknown) {
				l.Title = "Outcome unknown"
			}
		}
	}
	c.render(w, status, v.template, l)
}

func (c *console) render(w http.ResponseWriter, status int, name string, l layout) {
	var page bytes.Buffer
	err := c.pages[name]().Execute(&page, l)
	again := l.r != nil && l.r.namesakes.late
	if l.refused != nil {
		if rest := l.refused.place(); len(l.refused.placed) > 0 {
			l.Error, again = rest, true
		}
	}
	if err == nil && again {
		page.Reset()
		err = c.pages[name]().Execute(&page, l)
	}
	if err != nil {
		panic(err) // httpapi logs it, and answers
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	// A bidirectional override in a description would also reverse the text that follows it.
	_, _ = io.WriteString(w, safetext.Lines(page.String())) // an error means that the browser has disconnected
}

//go:embed pages static
var files embed.FS
