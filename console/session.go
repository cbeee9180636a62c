package console

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"jeton/auth"
	"jeton/model/resource"
	"jeton/model/token"
)

// The cookies. A browser sends them to no other path, and no other path reads them.
const (
	sessionCookie = "jeton_session"
	noticeCookie  = "jeton_notice" // what the next page says about the last form
)

func setCookie(w http.ResponseWriter, r *http.Request, name, value string) {
	secure := r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https" // a proxy has ended TLS
	c := &http.Cookie{Name: name, Value: value, Path: strings.TrimSuffix(root, "/"), HttpOnly: true, Secure: secure, SameSite: http.SameSiteStrictMode}
	if value == "" {
		c.MaxAge = -1
	}
	http.SetCookie(w, c)
}

func setNotice(w http.ResponseWriter, r *http.Request, text string) {
	setCookie(w, r, noticeCookie, base64.RawURLEncoding.EncodeToString([]byte(text)))
}

func takeNotice(w http.ResponseWriter, r *http.Request) string {
	c, err := r.Cookie(noticeCookie)
	if err != nil {
		return ""
	}
	setCookie(w, r, noticeCookie, "")
	text, _ := base64.RawURLEncoding.DecodeString(c.Value)
	return string(text)
}

var errNoSession = errors.New("nobody has signed in")

// authenticate finds out who sent the request.
func (c *console) authenticate(r *request) error {
	cookie, err := r.Cookie(sessionCookie)
	if err != nil {
		return errNoSession
	}
	r.session = token.SecretFrom(cookie.Value)
	r.who, err = c.Auth.AuthenticateSession(r.Context(), r.session)
	return err
}

// askToSignIn answers a request without a valid session.
func (c *console) askToSignIn(w http.ResponseWriter, r *request, err error) {
	if refused := as[*auth.AuthenticationError](err); refused == nil && !errors.Is(err, errNoSession) {
		status, text := c.explain(r.Context(), err)
		c.render(w, status, "error", layout{Title: http.StatusText(status), Error: text, Static: staticPath})
		return
	}
	// Somebody who has just changed their own password has a notice already.
	if _, missing := r.Cookie(noticeCookie); missing != nil && !errors.Is(err, errNoSession) {
		setNotice(w, r.Request, "Your session has ended. Sign in, and try again.")
	}
	next := url.Values{}
	if r.Method == http.MethodGet && r.URL.Path != root {
		next.Set("next", c.pageLink(r.URL.RequestURI()))
	}
	http.Redirect(w, r.Request, strings.TrimSuffix(root+"sign-in?"+next.Encode(), "?"), http.StatusSeeOther)
}

// csrfOf returns what forms carry to show that a page of this console sent them. Only who knows the
// session can compute it.
func csrfOf(session token.Secret) string {
	sum := sha256.Sum256([]byte("csrf:" + session.Reveal()))
	return hex.EncodeToString(sum[:16])
}

var errForm = errors.New("the form is not from a page of this session")

// readForm must come first: reading a value would ignore an error.
func readForm(r *http.Request) error {
	if err := r.ParseForm(); err != nil {
		return cmp.Or(as[*http.MaxBytesError](err), error(errForm))
	}
	return nil
}

// checkForm reads the form, and refuses one that another page has made.
func (r *request) checkForm() error {
	if err := readForm(r.Request); err != nil {
		return err
	}
	if subtle.ConstantTimeCompare([]byte(r.PostForm.Get("csrf")), []byte(csrfOf(r.session))) != 1 {
		return errForm
	}
	return nil
}

// refuseTokens refuses a form that would store a credential from one of the fields, where
// everybody who lists the object would see it.
func (r *request) refuseTokens(fields ...string) error {
	for _, field := range fields {
		if row := slices.IndexFunc(r.PostForm[field], hasToken); row >= 0 {
			return inRow(field, row, tokenIn(field))
		}
	}
	return nil
}

func tokenIn(field string) error {
	return invalid("the field [" + field + "] contains what looks like a token. Nothing was changed. Remove it, and revoke the token if others may have seen it")
}

// signInData is the data of the page sign-in.
type signInData struct {
	Next, Username string
	Provider       *providerLink
}

func (c *console) signInData(next, username string) signInData {
	return signInData{next, username, c.providerLink(purpose{next: next}.values())}
}

func (c *console) signInPage(w http.ResponseWriter, r *http.Request) {
	c.render(w, http.StatusOK, "sign-in", layout{Title: "Sign in", Notice: takeNotice(w, r), Static: staticPath, Data: c.signInData(c.pageLink(r.FormValue("next")), "")})
}

// signIn starts a session for a username and a password or for a service token. An access token is a
// session already.
func (c *console) signIn(w http.ResponseWriter, r *http.Request) {
	session, err := "", readForm(r)
	if err == nil {
		session, err = c.sessionFor(r.Context(), r.PostFormValue("username"), r.PostFormValue("password"), strings.TrimSpace(r.PostFormValue("token")))
	}
	next := c.pageLink(r.PostFormValue("next"))
	if err == nil {
		setCookie(w, r, sessionCookie, session)
		http.Redirect(w, r, next, http.StatusSeeOther)
		return
	}
	status, page := c.refuseSignIn(r, err)
	page.Title, page.Static, page.Data = "Sign in", staticPath, c.signInData(next, r.PostFormValue("username"))
	c.render(w, status, "sign-in", page)
}

// refuseSignIn returns a page with the error at the credential. The page gets none of the form's values.
func (c *console) refuseSignIn(r *http.Request, err error) (status int, page layout) {
	field := "password"
	if r.PostFormValue("token") != "" {
		field = "token"
	}
	status, page.Error = c.explainSignIn(r, err)
	page.refused = refused("sign-in", nil, inField(field, err), status, page.Error)
	return status, page
}

// explainSignIn is explain for a form with a credential.
func (c *console) explainSignIn(r *http.Request, err error) (status int, text string) {
	status, text = http.StatusUnauthorized, "The username or the password is wrong."
	if refused, ok := errors.AsType[*auth.AuthenticationError](err); !ok {
		status, text = c.explain(r.Context(), err)
	} else if refused.Kind == auth.NotTried {
		text = sentence(refused.Cause)
	} else if r.PostFormValue("token") != "" {
		text = "This token is not valid."
	}
	return status, text
}

// pageLink returns the link with only the parameters that pages take, or root if it does not lead
// to a page of the console. Its beginning does not show that: /_console/../\example.com leads to
// another site.
func (c *console) pageLink(link string) string {
	path, rawQuery, _ := strings.Cut(link, "?")
	if !slices.ContainsFunc(c.routes, func(rt route) bool { return rt.do == nil && rt.path() == path }) {
		return root
	}
	query, _ := url.ParseQuery(rawQuery) // the parameters that are well-formed
	known := append([]string{"user", "role", "rule", "token", "page"}, listParameters...)
	for _, kind := range resource.Kinds {
		known = append(known, kind.Name)
	}
	return strings.TrimSuffix(path+"?"+pick(query, known...).Encode(), "?")
}

// pick returns the named parameters that are not empty, for a link or a form. It leaves out
// those that hold a credential.
func pick(values url.Values, names ...string) url.Values {
	picked := url.Values{}
	for _, name := range names {
		for _, value := range values[name] {
			if value != "" && !hasToken(value) {
				picked.Add(name, value)
			}
		}
	}
	return picked
}

func hasToken(text string) bool { return token.HasSecret(text) }

func (c *console) sessionFor(ctx context.Context, username, password, presented string) (string, error) {
	if presented != "" {
		session, err := c.Store.OAuth.SessionOfToken(ctx, token.SecretFrom(presented))
		return session.Reveal(), err
	}
	who, err := c.Auth.AuthenticatePassword(ctx, username, token.SecretFrom(password))
	if err != nil {
		return "", err
	}
	session, err := c.Store.OAuth.StartSession(ctx, who)
	return session.AccessToken, err
}

// signOut revokes the session at all nodes.
func (c *console) signOut(r *request) (done, error) {
	if err := c.Store.OAuth.EndSession(r.Context(), r.who, r.session); err != nil {
		return done{}, err
	}
	setCookie(r.w, r.Request, sessionCookie, "")
	return done{next: root + "sign-in", notice: "You have signed out."}, nil
}
