package oidc

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"jeton/internal/person"
)

// claims are what the provider says about a person, by name.
type claims map[string]json.RawMessage

// nameClaims are tried in this order if the settings name none.
var nameClaims = []string{"email", "preferred_username", "sub"}

// addressClaims hold a person's own address. Other claims of groups may hold those of mailing lists, which
// no provider marks as verified.
var addressClaims = []string{"email", "emails", "mail", "preferred_username", "upn"}

// protocolClaims describe a token or a session, not a person. All of a person's sessions have the
// claims of the last sign-in, so rules cannot use them.
var protocolClaims = []string{
	"aud", "azp", "exp", "iat", "nbf", "jti", "nonce", "typ", "at_hash", "c_hash", "s_hash", "rt_hash", "auth_time", "sid", "session_state",
	"aio", "rh", "uti", "ipaddr", "pwd_exp", "login_hint", "_claim_names", "_claim_sources",
}

// maxClaimSize limits what mappings can match as metadata, in bytes. A larger claim is usually a picture.
const maxClaimSize = 4 << 10

// text returns a claim that is a string, or "".
func (c claims) text(name string) (s string) {
	_ = json.Unmarshal(c[name], &s)
	return s
}

func (c claims) has(name string) bool { return c[name] != nil && string(c[name]) != "null" }

// isTrue also accepts the string "true", which some providers send.
func (c claims) isTrue(name string) bool { return string(c[name]) == "true" || c.text(name) == "true" }

// merge adds the claims of userinfo that the ID token lacks.
func (c claims) merge(info claims) {
	// Each source's email_verified is about its own address.
	if !c.has("email") {
		delete(c, "email_verified")
	} else if c.text("email") != info.text("email") {
		delete(info, "email_verified")
	}
	for name, value := range info {
		if !c.has(name) {
			c[name] = value
		}
	}
}

// person translates the claims of a verified sign-in.
func (p *Provider) person(said claims) (who person.Claims, err error) {
	who = person.Claims{Issuer: p.cfg.Issuer, Subject: said.text("sub"), Realm: p.cfg.Name, ClientID: p.cfg.ClientID, Other: map[string]json.RawMessage{}}
	nameClaim := cmp.Or(p.cfg.NameClaim, nameClaims[slices.IndexFunc(nameClaims, func(name string) bool { return said.text(name) != "" })])
	if who.Name = said.text(nameClaim); who.Name == "" {
		return who, fmt.Errorf("the provider sent no string as the claim [%s]: check the settings [claims.principal] and [rp.requested_scopes]", nameClaim)
	}
	who.NameUnverified = p.unverified(said, nameClaim)
	if who.Groups, who.GroupsKnown, err = groupsIn(said, p.cfg.GroupClaim); err != nil {
		return who, err
	}
	if slices.Contains(addressClaims, p.cfg.GroupClaim) && p.unverified(said, p.cfg.GroupClaim) {
		who.Groups, who.GroupsKnown = nil, false
	}
	// Rules must not take a claim for absent that Jeton drops, or that is at an address that it does not read.
	who.Withheld = slices.AppendSeq(slices.Clone(protocolClaims), maps.Keys(said.elsewhere()))
	for _, name := range []string{p.cfg.GroupClaim, "groups"} {
		if !said.has(name) {
			who.Withheld = append(who.Withheld, name)
		}
	}
	for name := range said {
		switch value, ok := plain(said[name]); {
		case slices.Contains(protocolClaims, name) || !said.has(name):
		case !ok || len(value) > maxClaimSize || p.unverified(said, name):
			who.Withheld = append(who.Withheld, name)
		default:
			who.Other[name] = value
		}
	}
	who.Withheld = slices.Compact(slices.Sorted(slices.Values(who.Withheld)))
	who.Other["iss"], err = json.Marshal(who.Issuer) // Google has two spellings
	return who, err
}

// elsewhere returns the claims for which the provider sent a reference instead of a value.
func (c claims) elsewhere() (names claims) {
	_ = json.Unmarshal(c["_claim_names"], &names)
	return names
}

func groupsIn(said claims, name string) (groups []string, known bool, err error) {
	switch {
	case said.elsewhere().has(name), name == "groups" && said.isTrue("hasgroups"):
		return nil, false, fmt.Errorf("you have so many groups that the provider left out the claim [%s]: in Entra ID, "+
			"let the application emit only the groups that are assigned to it, or use application roles and set [claims.groups] to roles", name)
	case !said.has(name):
		return nil, false, nil
	case said.text(name) != "": // some providers send a single group without a list
		return []string{said.text(name)}, true, nil
	case string(said[name]) != `""` && json.Unmarshal(said[name], &groups) != nil:
		return nil, false, fmt.Errorf("the provider's claim [%s] is neither a string nor a list of strings: check the setting [claims.groups]", name)
	}
	slices.Sort(groups)
	return slices.Compact(groups), true, nil
}

// plain accepts a string, a number, a boolean or a list of those. It sorts a list, so that a
// different order is not a change.
func plain(value json.RawMessage) (json.RawMessage, bool) {
	nested := func(item json.RawMessage) bool { return item[0] == '{' || item[0] == '[' || string(item) == "null" }
	var items []json.RawMessage
	if json.Unmarshal(value, &items) != nil {
		return value, !nested(value)
	}
	slices.SortFunc(items, slices.Compare)
	sorted, err := json.Marshal(items)
	return sorted, err == nil && !slices.ContainsFunc(items, nested)
}

// texts returns the strings of a claim, which may be a list.
func (c claims) texts(name string) (all []string) {
	_ = json.Unmarshal(c[name], &all)
	return append(all, c.text(name))
}

// unverified reports whether a claim has an email address for which the provider does not vouch.
// People can often choose their preferred_username or upn too, so the name of the claim does not matter.
// Neither does the syntax: the rule *@example.com also matches a@b@example.com.
func (p *Provider) unverified(said claims, name string) bool {
	if p.cfg.TrustEmail || name == "sub" {
		return false
	}
	email := said.text("email")
	// A private Google account, which has no hd, stays verified after its owner has lost the address.
	private := p.cfg.Issuer == "https://accounts.google.com" && !said.has("hd") && !strings.HasSuffix(email, "@gmail.com")
	verified := said.isTrue("email_verified") && !private
	return name == "email" && !verified || slices.ContainsFunc(said.texts(name), func(value string) bool {
		return strings.Contains(value, "@") && (!verified || value != email)
	})
}
