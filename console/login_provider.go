package console

import (
	"errors"
	"net/http"
	"net/url"

	"jeton/auth/oidc"
	"jeton/internal/system/sockets"
	"jeton/model/person"
	"jeton/model/token"
)

const (
	// maxNextLength, which counts escapes, lets the cookies of several attempts fit into maxAttemptBytes.
	maxNextLength = 1000
	// otherAccount is the parameter of start that makes the provider ask who is signing in.
	otherAccount = "other_account"
)

var (
	errNoProvider = &refusal{http.StatusNotFound, "this node has no identity provider: an administrator must give all nodes the settings below xpack.security.authc.realms.oidc"}
	errNoIssuer   = &refusal{http.StatusConflict, "the provider cannot send you back, because the cluster setting oauth.issuer is not set: " +
		"an administrator must set it to the address at which browsers reach Jeton, for example with `jeton settings set oauth.issuer=https://jeton.example`"}
	errNoAttempt = invalid("this sign-in is already finished, took too long, or was begun in another browser: begin again")
)

// providerLink leads to the provider. A form cannot, because the policy form-action would stop its redirect.
type providerLink struct{ Name, Address, Warning string }

// providerLink returns nil without a provider. The link is below oauth.issuer, whichever address
// the page has, because the cookie that it sets must reach the redirect address.
func (c *console) providerLink(purpose url.Values) *providerLink {
	if c.Provider == nil {
		return nil
	}
	issuer := c.Store.OAuth.OAuthIssuer()
	return &providerLink{c.Provider.Name(), issuer + loginPath + "/start?" + purpose.Encode(), person.IssuerWarning(issuer).String()}
}

// purpose is what a sign-in is for: a command, or else a page of the console.
type purpose struct {
	command command
	next    string
}

func (l *login) purposeIn(values url.Values) (p purpose, err error) {
	if values.Has("challenge") || !l.withConsole {
		p.command, err = commandIn(values)
	} else if p.next = l.pageLink(values.Get("next")); len(url.QueryEscape(p.next)) > maxNextLength {
		p.next = root
	}
	return p, err
}

func (p purpose) values() url.Values {
	if p.next != "" {
		return url.Values{"next": {p.next}}
	}
	return p.command.values()
}

// page returns the path at which the sign-in begins.
func (p purpose) page() string {
	if p.next != "" {
		return root + "sign-in?" + p.values().Encode()
	}
	return p.command.page()
}

// issuer returns oauth.issuer, if people can sign in through a provider.
func (l *login) issuer() (string, error) {
	switch issuer := l.Store.OAuth.OAuthIssuer(); {
	case l.Provider == nil:
		return "", errNoProvider
	case issuer == "":
		return "", errNoIssuer
	default:
		return issuer, nil
	}
}

// start sends the browser to the provider.
func (l *login) start(w http.ResponseWriter, r *http.Request) {
	p, err := l.purposeIn(r.URL.Query())
	if err != nil {
		l.fail(w, r, "", err)
		return
	}
	issuer, err := l.issuer()
	if err != nil {
		l.fail(w, r, p.page(), err)
		return
	}
	// The provider may ask nothing. So a link from elsewhere leads to the page that says what is at stake.
	if site := r.Header.Get("Sec-Fetch-Site"); p.next == "" && site != "" && site != "same-origin" {
		http.Redirect(w, r, issuer+p.page(), http.StatusSeeOther)
		return
	}
	attempt, address, err := l.Provider.Begin(r.Context(), issuer+oidc.CallbackPath, r.URL.Query().Has(otherAccount))
	if err != nil {
		l.fail(w, r, p.page(), &refusal{http.StatusBadGateway, err.Error()})
		return
	}
	saved := p.values()
	saved.Set("secret", attempt.Secret.Reveal())
	attemptsOf(w, r, issuer).add(saved.Encode())
	http.Redirect(w, r, address, http.StatusSeeOther)
}

// callback finishes a sign-in, which any node may have begun.
func (l *login) callback(w http.ResponseWriter, r *http.Request) {
	issuer, err := l.issuer()
	if err != nil {
		l.fail(w, r, "", err)
		return
	}
	attempts := attemptsOf(w, r, issuer)
	cookie := attempts.find(r.URL.Query())
	saved, _ := url.ParseQuery(cookie) // a damaged secret matches no response
	attempt := oidc.Attempt{Secret: token.SecretFrom(saved.Get("secret")), RedirectURI: issuer + oidc.CallbackPath}
	p, err := l.purposeIn(saved)
	if err != nil {
		l.fail(w, r, "", errNoAttempt)
		return
	}
	if !attempt.Matches(r.URL.Query()) {
		l.fail(w, r, p.page(), errNoAttempt)
		return
	}
	claims, err := l.Provider.Finish(r.Context(), attempt, r.URL.Query(), sockets.Source(r.RemoteAddr))
	if errors.Is(err, oidc.ErrBusy) {
		l.fail(w, r, p.page(), &refusal{http.StatusTooManyRequests, err.Error()})
		return
	}
	attempts.remove(cookie)
	if err != nil {
		l.Store.SSO.AuditRefusedSignIn(r.Context(), err.Error())
		l.refuse(w, r, p, &refusal{http.StatusForbidden, err.Error()})
		return
	}
	if err := l.signInPerson(w, r, p, claims); err != nil {
		l.refuse(w, r, p, err)
	}
}

// refuse also offers another account. Trying again would not help, because the provider remembers the person.
func (l *login) refuse(w http.ResponseWriter, r *http.Request, p purpose, err error) {
	values := p.values()
	values.Set(otherAccount, "true")
	l.showFailure(w, r, failure{Again: p.page(), OtherAccount: l.providerLink(values).Address}, err)
}

func (l *login) signInPerson(w http.ResponseWriter, r *http.Request, p purpose, claims person.Claims) error {
	who, err := l.Store.SSO.SignIn(r.Context(), claims)
	if err != nil {
		return err
	}
	if p.next == "" {
		code, err := l.Store.OAuth.CreateLoginCode(r.Context(), who, p.command.challenge)
		if err == nil {
			l.handOver(w, p.command, code)
		}
		return err
	}
	session, err := l.Store.OAuth.StartSession(r.Context(), who)
	if err == nil {
		setCookie(w, r, sessionCookie, session.AccessToken)
		l.sendOn(w, p.next)
	}
	return err
}
