//go:build linux && !race && !realtime

package soak_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"jeton/internal/testing/spec"
	"jeton/internal/testing/testissuer"
)

const otherAudience = "https://other.example"

func putIssuer(r *run) { r.putIssuer(pick(r, publicURL, publicURL, publicURL, otherAudience)) }

// putIssuer pastes the platform's keys in the calendar. In the estate, the leader fetches them.
func (r *run) putIssuer(audience string) {
	issuer := spec.Issuer{ID: r.newID(), Audience: audience, Keys: r.keys, Fetches: r.estate != nil}
	created := r.state().Issuer.ID == 0
	args := append(put("issuer", "platform", !created), "--issuer-url", r.platform.URL, "--audience", audience)
	if r.estate == nil {
		args = append(args, "--jwks-file", r.file("keys.json", string(r.platform.JWKS())))
	} else {
		args = append(args, "--ca-file", r.file("platform.crt", r.platform.CA()), "--allow-private-addresses")
	}
	r.jeton(change{effect: func(s *spec.State) bool { return created && s.Issuer.ID != 0 || s.PutIssuer(issuer) }}, args...)
}

func deleteIssuer(r *run) {
	force := r.oneIn(3)
	r.jeton(change{revokes: true, effect: func(s *spec.State) bool { return s.DeleteIssuer(force) }}, "issuer", "delete", "platform", fmt.Sprint("--force=", force))
}

// changeKeys lets the platform publish a new key, and perhaps withdraw the others.
func changeKeys(r *run) {
	r.platform.Rotate()
	r.keys = append(slices.Clone(r.keys), r.newID())
	if r.oneIn(2) {
		r.platform.WithdrawOld()
		r.keys = r.keys[len(r.keys)-1:]
	}
	r.tell("the platform publishes the keys %v", r.keys)
	switch {
	case r.estate != nil:
		r.refreshKeys()
	case r.state().Issuer.ID != 0:
		r.putIssuer(r.state().Issuer.Audience)
	}
}

func (r *run) refreshKeys() {
	keys := r.keys
	r.jeton(change{revokes: true, effect: func(s *spec.State) bool { return s.SetKeys(keys) }}, "issuer", "refresh", "platform")
}

func (r *run) trustName() spec.Name {
	return spec.Name{Account: pick(r, accounts[0], pick(r, accounts...)), Name: pick(r, "a", "a", "b")}
}

func putTrust(r *run) {
	name := r.trustName()
	t, exists := r.state().Trusts[name]
	if t.Description = fmt.Sprint("text", r.newID()); !exists || !r.oneIn(3) {
		t.Subject, t.SingleUse = pick(r, "job:web", "job:web*", "job:cron", "job:*"), r.oneIn(4)
		if only := r.narrowing(); only != nil {
			t.Only = only
		}
	}
	r.putTrust(r.owner(name.Account), name, t)
}

func (r *run) putTrust(by string, name spec.Name, t spec.Trust) {
	t.ID = r.newID()
	present, exists := r.state().Trusts[name]
	args := append(put("trust", name.Account+"/"+name.Name, exists), "--issuer", "platform", "--claim", "sub="+t.Subject,
		fmt.Sprint("--single-use=", t.SingleUse), "--description="+t.Description)
	if t.Only != nil {
		args = append(args, "--role", strings.Join(t.Only, ","))
	}
	after := r.state().Clone()
	after.PutTrust(name, t)
	onlyDescribed := exists && after.Trusts[name].ID == present.ID
	r.jeton(change{by: by, about: spec.Subject{Account: name.Account, Nobody: onlyDescribed}, effect: func(s *spec.State) bool {
		// Neither a new trust nor a new description takes anything from an earlier state.
		earlier, found := s.Trusts[name]
		return found && earlier.ID != present.ID && (!exists || onlyDescribed) || s.PutTrust(name, t)
	}}, args...)
}

func deleteTrust(r *run) {
	name := r.trustName()
	r.jeton(change{by: r.owner(name.Account), about: spec.Subject{Account: name.Account}, revokes: true, reduces: true,
		effect: func(s *spec.State) bool { return s.DeleteTrust(name) }}, "trust", "delete", name.Account+"/"+name.Name)
}

func startWorkload(r *run) {
	held := r.signJWT(pick(r, "job:web", "job:web2", "job:cron"), pick(r, publicURL, publicURL, publicURL, otherAudience), pick(r, r.scale.jwtExpiry...))
	if r.oneIn(2) {
		r.logInWith(held)
	}
}

func (r *run) signJWT(subject, audience string, lifetime time.Duration) *credential {
	jwt := spec.JWT{ID: r.newID(), Key: r.keys[len(r.keys)-1], Subject: subject, Audience: audience, Expires: r.now().Add(lifetime).Truncate(time.Second)}
	r.tell("the platform signs a JWT with the key %d: sub=%s aud=%s exp=%s", jwt.Key, jwt.Subject, jwt.Audience, jwt.Expires.Sub(r.began))
	return r.hand(jwt, r.platform.Sign(testissuer.Claims{
		"iss": r.platform.URL, "sub": jwt.Subject, "aud": jwt.Audience, "iat": r.now().Unix(), "exp": jwt.Expires.Unix(), "jti": fmt.Sprint(jwt.ID),
	}), "JWT")
}
