// Package console is Jeton's browser console: the pages under /_console. It calls the same
// operations of security and admin as the API does, and decides nothing itself. httpapi passes the
// requests on, with the limits of every request.
//
// The table of routes lists the pages and the forms, and which action each of them needs: what the
// caller may not do is not offered. Pages are complete without the script, which only refreshes
// parts of them.
package console

import (
	"bytes"
	"embed"
	"errors"
	"html/template"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"

	"jeton/admin"
	"jeton/internal/safetext"
	"jeton/security"
	"jeton/security/account"
	"jeton/security/token"
)

// Config is what New needs; all fields are required.
type Config struct {
	Security *security.Service
	Admin    *admin.Service
	Rates    *Rates
	URL      string // of this node, for the commands that pages show
	Logger   *slog.Logger
	Now      func() time.Time
}

type console struct {
	Config
	pages map[string]*template.Template
}

// root is the path of the first page.
const root = "/_console/"

// New returns the handler of /_console.
func New(cfg Config) http.Handler {
	c := &console{Config: cfg}
	c.pages = parsePages(c.Now)
	mux := http.NewServeMux()
	mux.Handle("GET /_console", http.RedirectHandler(root, http.StatusMovedPermanently))
	mux.HandleFunc("GET /_console/static/{version}/{file}", static)
	mux.HandleFunc("GET /_console/sign-in", c.signInPage)
	mux.HandleFunc("POST /_console/sign-in", c.signIn)
	for i := range routes {
		rt := &routes[i]
		mux.HandleFunc(rt.pattern(), func(w http.ResponseWriter, hr *http.Request) { c.serve(w, hr, rt) })
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		setHeaders(w.Header())
		// The mux would redirect to the clean path, and repeat the URL while doing so.
		if path.Clean(r.URL.Path) != strings.TrimSuffix(r.URL.Path, "/") {
			http.Redirect(w, r, root, http.StatusSeeOther)
			return
		}
		mux.ServeHTTP(w, r)
	})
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
	Button       string
	Cancel       string     // path
	Form         url.Values // what the confirmation sends
}

var routes = []route{
	{name: "{$}", title: "Overview", page: (*console).overview},
	{name: "accounts", title: "Accounts", action: account.ActionGetServiceAccounts, page: (*console).accounts},
	{name: "account", action: account.ActionGetServiceCredentials, page: (*console).account},
	{name: "tokens", title: "Tokens", action: account.ActionAllCredentials, page: (*console).tokens},
	{name: "users", title: "Users", action: account.ActionGetUser, page: (*console).users},
	{name: "user", action: account.ActionGetUser, page: (*console).user},
	{name: "roles", title: "Roles", action: account.ActionGetRole, page: (*console).roles},
	{name: "audit", title: "Audit", action: account.ActionGetAuditEvents, page: (*console).audit},

	{name: "create-account", action: account.ActionPutServiceAccount, page: (*console).accounts, do: (*console).createAccount},
	{name: "change-account", action: account.ActionPutServiceAccount, page: (*console).account, do: (*console).changeAccount},
	{name: "delete-account", action: account.ActionDeleteServiceAccount, page: (*console).account, do: (*console).deleteAccount, ask: (*console).askDeleteAccount},
	{name: "create-token", action: account.ActionCreateServiceToken, page: (*console).account, do: (*console).createToken},
	{name: "rotate-token", action: account.ActionRotateServiceToken, page: (*console).rotation, do: (*console).rotateToken},
	{name: "rotate-token", action: account.ActionRotateServiceToken, page: (*console).rotation},
	{name: "revoke-tokens", action: account.ActionDeleteServiceToken, page: (*console).tokens, do: (*console).revokeTokens, ask: (*console).askRevokeTokens},

	{name: "create-user", action: account.ActionPutUser, page: (*console).users, do: (*console).createUser},
	{name: "change-user", action: account.ActionPutUser, page: (*console).user, do: (*console).changeUser},
	{name: "change-password", action: account.ActionChangePassword, page: (*console).user, do: (*console).changePassword},
	{name: "enable-user", action: account.ActionSetEnabled, page: (*console).user, do: (*console).enableUser},
	{name: "delete-user", action: account.ActionDeleteUser, page: (*console).user, do: (*console).deleteUser, ask: (*console).askDeleteUser},
	{name: "create-role", action: account.ActionPutRole, page: (*console).roles, do: (*console).createRole},
	{name: "delete-role", action: account.ActionDeleteRole, page: (*console).roles, do: (*console).deleteRole, ask: (*console).askDeleteRole},

	{name: "sign-out", page: (*console).overview, do: (*console).signOut},
	{name: "{other...}", page: func(*console, *request) (view, error) { return view{}, errNoPage }},
}

func (rt *route) pattern() string {
	if rt.do != nil {
		return "POST " + root + rt.name
	}
	return "GET " + root + rt.name
}

func (rt *route) path() string { return root + strings.TrimSuffix(rt.name, "{$}") }

// request is a request of somebody who has signed in.
type request struct {
	*http.Request
	w       http.ResponseWriter
	who     security.Identity
	session token.Secret
	err     error // of the form that is shown again
}

// serve answers a request: it authenticates the session before it reads the form.
func (c *console) serve(w http.ResponseWriter, hr *http.Request, rt *route) {
	r := &request{Request: hr, w: w}
	if err := c.authenticate(r); err != nil {
		c.askToSignIn(w, r, err)
		return
	}
	if rt.do == nil {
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
	d, err := c.carryOut(r, rt)
	switch {
	case err != nil:
		r.err = err
		v, pageErr := rt.page(c, r)
		if pageErr != nil {
			v = view{}
		}
		c.write(w, r, rt, v, err)
	case d.next != "":
		setNotice(w, hr, d.notice)
		http.Redirect(w, hr, d.next, http.StatusSeeOther)
	default:
		c.write(w, r, rt, d.view, nil)
	}
}

// carryOut does what a form says, or asks for the confirmation that it needs first.
func (c *console) carryOut(r *request, rt *route) (done, error) {
	if rt.ask != nil && r.PostForm.Get("sure") == "" {
		q, err := rt.ask(c, r)
		return done{view: view{"confirm", q.Text, q}}, err
	}
	d, err := rt.do(c, r)
	return d, outcomeOf(err)
}

// navigation is a link to a page.
type navigation struct {
	Title, Path string
	Current     bool
}

// layout is what every page is made from.
type layout struct {
	Title  string
	Data   any
	Who    *security.Identity // nil: nobody has signed in
	CSRF   string
	Notice string
	Error  string
	Static string // path of the script and the style

	r     *request
	route *route
}

// Nav returns the pages that the caller may see.
func (l layout) Nav() []navigation {
	var nav []navigation
	for i := range routes {
		if rt := &routes[i]; rt.title != "" && l.r.may(rt.action, "") {
			nav = append(nav, navigation{rt.title, rt.path(), rt == l.route.parent()})
		}
	}
	return nav
}

// parent returns the page in the navigation to which a page or a form belongs: users for user and
// delete-user.
func (rt *route) parent() *route {
	for i := range routes {
		name := strings.TrimSuffix(routes[i].name, "s")
		if routes[i].title != "" && strings.Contains(rt.name, name) {
			return &routes[i]
		}
	}
	return nil
}

// Offers reports whether the caller may use the form, for a token of that account if there is one.
func (l layout) Offers(form string, principal ...string) bool {
	for i := range routes {
		if routes[i].name == form {
			return l.r.may(routes[i].action, strings.Join(principal, ""))
		}
	}
	return false
}

// Sub returns the layout with other data, for a template that needs both.
func (l layout) Sub(data any) layout {
	l.Data = data
	return l
}

// Value returns what was entered into the field of a form that is shown again.
func (l layout) Value(field string) template.HTML { return entered(l.r.PostForm.Get(field)) }

func (r *request) may(action, principal string) bool {
	if namespace, _, ok := strings.Cut(principal, "/"); ok {
		action = account.TokenAction(namespace, action)
	}
	return action == "" || r.who.MayOn(action, principal)
}

// write sends a page, or the error if there is no page to show it on.
func (c *console) write(w http.ResponseWriter, r *request, rt *route, v view, err error) {
	l := layout{Title: v.title, Data: v.data, Who: &r.who, CSRF: csrfOf(r.session), Static: staticPath, Notice: takeNotice(w, r.Request), r: r, route: rt}
	status := http.StatusOK
	if err != nil {
		status, l.Error = c.explain(r.Context(), err)
		if v.template == "" {
			v.template, l.Title = "error", http.StatusText(status)
			if errors.Is(err, security.ErrOutcomeUnknown) {
				l.Title = "Outcome unknown"
			}
		}
	}
	c.render(w, status, v.template, l)
}

func (c *console) render(w http.ResponseWriter, status int, name string, l layout) {
	var page bytes.Buffer
	if err := c.pages[name].Execute(&page, l); err != nil {
		panic(err) // httpapi logs it, and answers
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	// A bidirectional override in a description would also reverse the text that follows it.
	_, _ = io.WriteString(w, safetext.Lines(page.String())) // an error means that the browser has disconnected
}

//go:embed pages static
var files embed.FS
