//go:build linux && !race && !realtime

package soak_test

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"jeton/internal/testing/spec"
)

// tokenName prefers a name that is taken, or one that is free.
func (r *run) tokenName(taken bool) (name spec.Name) {
	for range 4 {
		name = spec.Name{Account: pick(r, accounts...), Name: pick(r, "a", "b", "c")}
		if _, exists := r.state().Tokens[name]; exists == taken {
			break
		}
	}
	return name
}

func (r *run) narrowing() spec.Narrowing {
	if r.oneIn(4) {
		return spec.Narrowing{pick(r, roles...)}
	}
	return nil
}

func flagsOf(o spec.TokenOptions) (flags []string) {
	if o.Expires > 0 {
		flags = append(flags, "--expires", flagOf(o.Expires))
	}
	if o.Only != nil {
		flags = append(flags, "--role", strings.Join(o.Only, ","))
	}
	if o.Renewable {
		flags = append(flags, "--renewable")
	}
	return flags
}

func createToken(r *run) {
	name := r.tokenName(false)
	r.createToken(r.owner(name.Account), name, spec.TokenOptions{Expires: pick(r, r.scale.expires...), Only: r.narrowing(), Renewable: r.oneIn(3)})
	if newest := r.issued[len(r.issued)-1]; is[spec.Secret](newest.Credential) && r.oneIn(2) {
		r.logInWith(newest)
	}
}

func (r *run) createToken(by string, name spec.Name, o spec.TokenOptions) {
	id, now := r.newID(), r.now()
	got := r.jeton(change{by: by, about: spec.Subject{Nobody: true}, effect: func(s *spec.State) bool { return s.CreateToken(name, id, o, now) }},
		append([]string{"token", "create", name.Account + "/" + name.Name}, flagsOf(o)...)...)
	if got.ok {
		r.hand(spec.Secret{ID: id}, got.out, "token "+name.Account+"/"+name.Name)
	}
}

// importKey imports a new key, or again one that may have been revoked.
func importKey(r *run) {
	name, id, value, only := r.tokenName(false), r.newID(), "key-"+rand.Text(), r.narrowing()
	isKey := func(c spec.Credential) bool { return is[spec.Secret](c) && r.state().Imported[c.(spec.Secret).ID] }
	earlier, revive, now := r.held(isKey), r.oneIn(2), r.now()
	if earlier != nil && r.oneIn(2) {
		id, value = earlier.Credential.(spec.Secret).ID, earlier.value
		if _, present := r.state().TokenOf(spec.Secret{ID: id}); present {
			return
		}
	} else {
		earlier = nil
	}
	file := r.file("keys.csv", fmt.Sprintf("account,name,value,roles\n%s,%s,%s,%s\n", name.Account, name.Name, value, strings.Join(only, ",")))
	r.tell("the key %d as %s/%s, with the roles %v", id, name.Account, name.Name, only)
	got := r.jeton(change{about: spec.Subject{Nobody: true}, anyStatus: earlier != nil && !revive, effect: func(s *spec.State) bool {
		return s.ImportKey(name, id, spec.TokenOptions{Only: only}, revive, now)
	}}, "token", "import", file, fmt.Sprint("--revive=", revive))
	if got.ok && earlier == nil {
		r.hand(spec.Secret{ID: id}, value, fmt.Sprint("imported key ", id))
	}
}

func rotateToken(r *run) {
	r.rotateToken(r.tokenName(true), spec.TokenOptions{Expires: pick(r, 0, pick(r, r.scale.expires...)), Grace: pick(r, r.scale.grace...)})
}

// replaceLeaked keeps a token's callers running: it rotates the token, and then revokes the value that has leaked.
func replaceLeaked(r *run) {
	leaked := r.held(is[spec.Secret])
	if leaked == nil {
		return
	}
	if name, exists := r.state().TokenOf(leaked.Credential.(spec.Secret)); exists {
		r.rotateToken(name, spec.TokenOptions{Grace: slices.Max(r.scale.grace)})
		r.revokeLeaked(leaked)
	}
}

func (r *run) rotateToken(name spec.Name, o spec.TokenOptions) {
	id, now := r.newID(), r.now()
	got := r.jeton(change{by: r.owner(name.Account), about: spec.Subject{Account: name.Account}, reduces: true, effect: func(s *spec.State) bool {
		return s.RotateToken(name, id, o, now)
	}}, append([]string{"token", "rotate", name.Account + "/" + name.Name, "--yes", "--grace", flagOf(o.Grace)}, flagsOf(o)...)...)
	if got.ok {
		r.hand(spec.Secret{ID: id}, got.out, "token "+name.Account+"/"+name.Name)
	}
}

// renewToken runs the command on a copy of any value. So it is also the second holder of a stolen one.
func renewToken(r *run) {
	holder := r.held(func(c spec.Credential) bool {
		secret, _ := c.(spec.Secret)
		name, _ := r.state().TokenOf(secret)
		return secret.ID != 0 && r.state().Tokens[name].Lifetime > 0
	})
	if holder == nil {
		return
	}
	if deadlines := r.state().Deadlines(holder.Credential); r.calendar != nil && r.oneIn(2) { // until just before or after it is due
		r.calendar.passUntil(deadlines[1].Add(pick(r, -time.Second, time.Second, time.Second)))
	}
	if r.renew(holder); r.oneIn(2) {
		r.renew(holder)
	}
}

func (r *run) renew(holder *credential) {
	id, now := r.newID(), r.now()
	file := r.file(fmt.Sprint(id, ".token"), holder.value)
	got := r.perform("jeton token renew, with "+holder.label, change{about: spec.Subject{Nobody: true}, effect: func(s *spec.State) bool {
		return s.RenewToken(holder.Credential.(spec.Secret), id, now)
	}}, func() reply {
		got := r.command("", "token", "renew", "--token-file", file)
		value, err := os.ReadFile(file)
		r.must(err)
		got.ok, got.out = string(value) != holder.value, string(value)
		return got
	})
	if got.ok {
		r.hand(spec.Secret{ID: id}, got.out, "renewal of "+holder.label)
	}
}

func revokeToken(r *run) {
	name := r.tokenName(true)
	r.jeton(change{by: r.owner(name.Account), about: spec.Subject{Account: name.Account}, revokes: true, reduces: true,
		effect: func(s *spec.State) bool { return s.RevokeToken(name) }}, "token", "revoke", name.Account, name.Name)
}

// revokeValue revokes a value that has leaked.
func revokeValue(r *run) {
	leaked := r.held(func(c spec.Credential) bool {
		return is[spec.Secret](c) || is[spec.AccessToken](c) || is[spec.Session](c) || is[spec.EnrollmentString](c)
	})
	if leaked == nil {
		return
	}
	r.tell("%s has leaked", leaked.label)
	r.revokeLeaked(leaked)
}

func (r *run) revokeLeaked(leaked *credential) {
	now := r.now()
	r.jeton(change{revokes: true, anyStatus: !r.state().Identifies(leaked.Credential, r.now()), effect: func(s *spec.State) bool {
		if secret, isSecret := leaked.Credential.(spec.Secret); isSecret {
			return s.RevokeValue(secret)
		}
		if text, isString := leaked.Credential.(spec.EnrollmentString); isString {
			name, unused := s.AwaitingToken(text)
			return unused && now.Before(s.Strings[name].Until) && s.RevokeToken(name)
		}
		s.Invalidate(leaked.Credential)
		return true
	}}, "token", "revoke", "--value-file", r.file(fmt.Sprint(r.newID(), ".leak"), leaked.value))
	r.repeat = func() { r.revokeLeaked(leaked) } // it may have expired by then
}

const tokenPath = "/_security/oauth2/token"

// xpackTokenPath ignores the scope, so the model treats a request there as one without a scope.
const xpackTokenPath = "/_xpack/security/oauth2/token"

// pair is the response to a login.
type pair struct {
	Access  string `json:"access_token"`
	Refresh string `json:"refresh_token"`
}

func logIn(r *run) {
	with := r.held(func(c spec.Credential) bool { return is[spec.Secret](c) || is[spec.JWT](c) || is[spec.Password](c) })
	if with != nil {
		r.logInWith(with)
	}
}

func (r *run) logInWith(with *credential) {
	l := spec.Login{With: with.Credential, Account: r.accountOf(with.Credential), Only: r.narrowing()}
	switch r.random.IntN(6) {
	case 0:
		address := urlOf(pick(r, services...))
		l.Audience = pick(r, spec.ListedAudience, address, spec.ListedAudience+"/", strings.ToUpper(address)+":443")
	case 1, 2:
		l.Service, l.Outlast = pick(r, services...), r.oneIn(2) && r.now().After(r.busyUntil[path.Dir(l.Account)])
	}
	if with.user != "" {
		l = r.passwordLogin(with)
	}
	if token, got := r.logIn(with, l); got.ok {
		r.checkRootAtLogin(token, got)
		r.handPair(token, decode[pair](got), "from "+with.label)
	}
}

// passwordLogin asks only for roles that the user has, because Elasticsearch's API ignores an unknown scope.
func (r *run) passwordLogin(with *credential) spec.Login {
	l := spec.Login{With: with.Credential}
	if role := pick(r, roles...); strings.Contains(r.state().Authenticate(l.With, spec.At(r.now())).Roles, role) && r.oneIn(2) {
		l.Only = spec.Narrowing{role}
	}
	return l
}

// accountOf returns the account that the holder of a credential names, which is mostly the right one.
func (r *run) accountOf(c spec.Credential) string {
	if secret, isSecret := c.(spec.Secret); isSecret && !r.oneIn(10) {
		if name, exists := r.state().TokenOf(secret); exists {
			return name.Account
		}
	}
	if jwt, isJWT := c.(spec.JWT); isJWT && jwt.Subject == "job:cron" && !r.oneIn(4) {
		return accounts[1]
	}
	return pick(r, accounts[0], pick(r, accounts...))
}

func (r *run) logIn(with *credential, l spec.Login) (spec.AccessToken, reply) {
	id, now := r.newID(), r.now()
	l.Lifetime = r.scale.access
	token, _ := r.state().Clone().LogIn(l, id, now)
	c := change{about: spec.Subject{Nobody: true}, effect: func(s *spec.State) bool {
		_, ok := s.LogIn(l, id, now)
		return ok
	}}
	if with.user != "" {
		target, scope := tokenPath, cmp.Or(strings.Join(l.Only, " "), "full")
		if len(l.Only) == 0 && id%2 == 0 {
			target, scope = xpackTokenPath, roles[0]
		}
		body := fmt.Sprintf(`{"grant_type":"password","username":%q,"password":%q,"scope":%q}`, with.user, with.value, scope)
		return token, r.perform(fmt.Sprint("a login with ", with.label, " at ", target, " for ", scope), c, func() reply { return r.request(administrator, http.MethodPost, target, body) })
	}
	form := formOf(l)
	text := fmt.Sprintf("a login with %s: %s", with.label, form.Encode())
	form.Set("client_secret", with.value)
	return token, r.perform(text, c, func() reply { return r.request(nil, http.MethodPost, "/oauth2/token", form.Encode()) })
}

func formOf(l spec.Login) url.Values {
	form := url.Values{"grant_type": {"client_credentials"}, "client_id": {l.Account}}
	for name, value := range map[string]string{"scope": strings.Join(l.Only, " "), "resource": l.Audience, "service": l.Service} {
		if value != "" {
			form.Set(name, value)
		}
	}
	if l.Outlast {
		form.Set("outlast", "true")
	}
	return form
}

func (r *run) handPair(token spec.AccessToken, p pair, origin string) {
	r.hand(token, p.Access, "access token "+origin)
	if p.Refresh != "" {
		r.hand(spec.RefreshToken{Of: token}, p.Refresh, "refresh token "+origin)
	}
}

func refresh(r *run) {
	if password := r.held(is[spec.Password]); password != nil && r.oneIn(2) {
		if token, got := r.logIn(password, r.passwordLogin(password)); got.ok {
			r.handPair(token, decode[pair](got), "from "+password.label)
		}
	}
	old := r.held(is[spec.RefreshToken])
	if old == nil {
		return
	}
	id, now, presented := r.newID(), r.now(), old.Credential.(spec.RefreshToken)
	token, _ := r.state().Clone().Refresh(presented, id, now)
	got := r.perform("a refresh with "+old.label, change{about: spec.Subject{Nobody: true}, anyStatus: r.mayRepeat(presented), effect: func(s *spec.State) bool {
		_, ok := s.Refresh(presented, id, now)
		return ok
	}}, func() reply {
		if id%2 == 0 {
			return r.request(administrator, http.MethodPost, xpackTokenPath, fmt.Sprintf(`{"grant_type":"refresh_token","refresh_token":%q,"scope":%q}`, old.value, roles[0]))
		}
		return r.requestRefresh(old)
	})
	if got.ok {
		r.handPair(token, decode[pair](got), "from a refresh")
	}
}

// mayRepeat allows for the 30 seconds in which a repeated refresh returns the same pair again.
func (r *run) mayRepeat(used spec.RefreshToken) bool {
	return r.state().Grants[used.Of.ID].Refreshed && slices.ContainsFunc(r.issued, func(c *credential) bool {
		return is[spec.RefreshToken](c.Credential) && r.now().Sub(c.Credential.(spec.RefreshToken).Of.Issued) < 45*time.Second
	})
}

func (r *run) requestRefresh(with *credential) reply {
	return r.request(administrator, http.MethodPost, tokenPath, fmt.Sprintf(`{"grant_type":"refresh_token","refresh_token":%q}`, with.value))
}

func invalidate(r *run) {
	token := r.held(func(c spec.Credential) bool { return is[spec.AccessToken](c) || is[spec.RefreshToken](c) })
	if token == nil {
		return
	}
	presented, isRefresh := token.Credential.(spec.RefreshToken)
	standard, now := r.oneIn(2), r.now()
	method, target, body := http.MethodDelete, tokenPath, fmt.Sprintf(`{%q:%q}`, map[bool]string{true: "refresh_token", false: "token"}[isRefresh], token.value)
	if standard {
		method, target, body = http.MethodPost, "/oauth2/revoke", url.Values{"token": {token.value}}.Encode()
	}
	r.perform(fmt.Sprint(method, " ", target, " with ", token.label), change{revokes: true, anyStatus: true, effect: func(s *spec.State) bool {
		if s.Invalidate(token.Credential); standard && isRefresh {
			s.RevokeGrant(presented, now)
		}
		return true
	}}, func() reply { return r.request(administrator, method, target, body) })
}

func invalidateAll(r *run) {
	owner := pick(r, users[0], pick(r, slices.Concat(accounts, users)...))
	body := fmt.Sprintf(`{"username":%q}`, owner)
	r.perform("DELETE "+tokenPath+" "+body, change{revokes: true, endsLogins: owner, anyStatus: true, effect: func(s *spec.State) bool {
		s.InvalidateAll(owner)
		return true
	}}, func() reply { return r.request(administrator, http.MethodDelete, tokenPath, body) })
}
