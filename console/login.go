package console

import (
	"errors"
	"net"
	"net/http"
	"net/url"
	"path"
	"strconv"

	"jeton/auth/oidc"
	"jeton/internal/text/lazyregexp"
	"jeton/model/token"
	"jeton/store/sso"
)

// loginPath is the page that `jeton login` opens. The way to the provider and back is below it.
const loginPath = "/_jeton/login"

// login has the pages at which people sign in through the provider, or for the command line.
type login struct {
	*console
	withConsole bool
}

// NewLogin returns the handler of the pages below /_jeton/login. The command line needs them also
// on a node without the console.
func NewLogin(cfg Config, withConsole bool) http.Handler {
	l := &login{&console{Config: cfg, routes: withPlainRoutes(routes), pages: parsePages(cfg.Now)}, withConsole}
	mux := &router{ServeMux: http.NewServeMux()}
	mux.handle("GET "+loginPath+"/static/{version}/{file}", static)
	mux.handle("GET "+loginPath, l.commandPage)
	mux.handle("POST "+loginPath, l.signInLocally)
	mux.handle("GET "+loginPath+"/start", l.start)
	mux.handle("GET "+oidc.CallbackPath, l.callback)
	return mux
}

// command is the run of `jeton login` that a sign-in is for.
type command struct {
	challenge   string // of its PKCE
	port, state string // both empty if the person pastes the code
}

var (
	challengeForm = lazyregexp.New(`^[\w-]{43}$`)
	stateForm     = lazyregexp.New(`^[\w-]{1,64}$`)

	errNoCommand = invalid("this address is incomplete: run jeton login, and open the whole address that it prints")
)

// commandIn takes only a port from the request, so a code is never sent to another machine.
func commandIn(values url.Values) (command, error) {
	c := command{values.Get("challenge"), values.Get("port"), values.Get("state")}
	port, err := strconv.ParseUint(c.port, 10, 16)
	listens := err == nil && port != 0 && stateForm.MatchString(c.state)
	if !challengeForm.MatchString(c.challenge) || !listens && c.port+c.state != "" {
		return command{}, errNoCommand
	}
	return c, nil
}

func (c command) values() url.Values {
	if c.port == "" {
		return url.Values{"challenge": {c.challenge}}
	}
	return url.Values{"challenge": {c.challenge}, "port": {c.port}, "state": {c.state}}
}

// page returns the path at which the command's sign-in begins.
func (c command) page() string { return loginPath + "?" + c.values().Encode() }

func (l *login) show(w http.ResponseWriter, status int, template string, page layout) {
	page.Static = loginPath + "/static/" + path.Base(staticPath)
	l.render(w, status, template, page)
}

func (l *login) commandPage(w http.ResponseWriter, r *http.Request) {
	cmd, err := commandIn(r.URL.Query())
	if err != nil {
		l.fail(w, r, "", err)
		return
	}
	l.showForm(w, http.StatusOK, cmd, "", layout{})
}

func (l *login) showForm(w http.ResponseWriter, status int, cmd command, username string, page layout) {
	page.Title = "Sign in to the command line"
	page.Data = signInData{Next: cmd.page(), Username: username, Provider: l.providerLink(cmd.values())}
	l.show(w, status, "login", page)
}

// signInLocally gives the command a code for a local user.
func (l *login) signInLocally(w http.ResponseWriter, r *http.Request) {
	cmd, err := commandIn(r.URL.Query())
	if err != nil {
		l.fail(w, r, "", err)
		return
	}
	code, err := l.codeOfUser(r, cmd)
	if err != nil {
		status, page := l.refuseSignIn(r, err)
		l.showForm(w, status, cmd, r.PostFormValue("username"), page)
		return
	}
	l.handOver(w, cmd, code)
}

func (l *login) codeOfUser(r *http.Request, cmd command) (token.Secret, error) {
	if err := readForm(r); err != nil {
		return token.Secret{}, err
	}
	who, err := l.Auth.AuthenticatePassword(r.Context(), r.PostFormValue("username"), token.SecretFrom(r.PostFormValue("password")))
	if err != nil {
		return token.Secret{}, err
	}
	return l.Store.OAuth.CreateLoginCode(r.Context(), who, cmd.challenge)
}

// handOver sends the browser to the command with the code, or shows the code.
func (l *login) handOver(w http.ResponseWriter, cmd command, code token.Secret) {
	if cmd.port == "" {
		l.show(w, http.StatusOK, "login-code", layout{Title: "Your sign-in code", Data: code.Reveal()})
		return
	}
	l.sendOn(w, "http://"+net.JoinHostPort("127.0.0.1", cmd.port)+"/?"+url.Values{"code": {code.Reveal()}, "state": {cmd.state}}.Encode())
}

// sendOn uses a page, because a redirect would not do. Browsers leave out a Strict cookie while they
// follow redirects that began at the provider, and the policy form-action stops a form's redirect.
func (l *login) sendOn(w http.ResponseWriter, address string) {
	l.show(w, http.StatusOK, "login-done", layout{Title: "Signing in", Data: address})
}

// fail says why the sign-in has failed. again is the page at which to try again, or "".
func (l *login) fail(w http.ResponseWriter, r *http.Request, again string, err error) {
	l.showFailure(w, r, failure{Again: again}, err)
}

// failure is the data of the page login-failed.
type failure struct{ Reason, Command, Again, OtherAccount string }

func (l *login) showFailure(w http.ResponseWriter, r *http.Request, data failure, err error) {
	if refused, ok := errors.AsType[*sso.SignInError](err); ok {
		data.Command, err = refused.Command, &refusal{http.StatusForbidden, refused.Error()}
	}
	status, text := l.explain(r.Context(), err)
	data.Reason = text
	l.show(w, status, "login-failed", layout{Title: "You are not signed in", Data: data})
}
