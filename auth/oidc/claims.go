package oidc

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"jeton/model/person"
)

// claims are what the provider says about a person, by name.
type claims map[string]json.RawMessage

// nameClaims are tried in this order if the settings name none.
var nameClaims = []string{"email", "preferred_username", "sub"}

// addressClaims hold a person's own address. Other claims of groups may hold those of mailing lists, which
// no provider marks as verified.
var addressClaims = []string{"email", "emails", "mail", "preferred_username", "upn"}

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

// These limit how far withMembers follows objects: in levels, and in bytes of the path.
const maxNesting, maxPath = 4, 200

// withMembers returns the claims, and the members of those that are objects by paths such as realm_access.roles.
func (c claims) withMembers() claims {
	all := claims{}
	var add func(prefix string, object claims, depth int)
	add = func(prefix string, object claims, depth int) {
		for _, key := range slices.Sorted(maps.Keys(object)) {
			var members claims
			name := prefix + key
			if depth < maxNesting && len(name) < maxPath && !slices.Contains(person.ProtocolClaims, name) && json.Unmarshal(object[key], &members) == nil {
				add(name+".", members, depth+1)
			} else {
				all[name] = object[key]
			}
		}
	}
	add("", c, 0)
	maps.Copy(all, c)
	return all
}

// names lists the claims that say something about the person, for a message.
func (c claims) names() string {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(c)), func(name string) bool { return slices.Contains(person.ProtocolClaims, name) || !c.has(name) })
	return person.List(names)
}

// person translates the claims of a verified sign-in. info is nil without userinfo.
func (p *Provider) person(idToken, info claims) (who person.Claims, err error) {
	top := maps.Clone(idToken)
	top.merge(info)
	said, also := top.withMembers(), info.withMembers()
	who = person.Claims{Issuer: p.cfg.Issuer, Subject: said.text("sub"), Realm: p.cfg.Name, ClientID: p.cfg.ClientID}
	nameClaim := cmp.Or(p.cfg.NameClaim, nameClaims[slices.IndexFunc(nameClaims, func(name string) bool { return said.text(name) != "" })])
	if who.Name = said.text(nameClaim); who.Name == "" {
		return who, fmt.Errorf("the provider sent no string as the claim [%s]: check the settings [claims.principal] and [rp.requested_scopes]; it sent %s", nameClaim, said.names())
	}
	// A person can remove the scope email, and so choose between their names.
	who.NameFallback = p.cfg.NameClaim == "" && nameClaim != nameClaims[0]
	who.NameUnverified = who.NameFallback || p.unverified(said, nameClaim)
	if err := p.addGroups(&who, said, also); err != nil {
		return who, err
	}
	p.addOthers(&who, top, said)
	addExtra(&who, also)
	if who.Check() != nil { // what only refines the claims must not push them past the limit
		p.addOthers(&who, top, top)
		basic := who.Basic()
		basic.ClientID, basic.NameFallback = who.ClientID, who.NameFallback
		return basic, nil
	}
	return who, nil
}

func (p *Provider) addGroups(who *person.Claims, said, info claims) (err error) {
	name := p.cfg.GroupClaim
	if who.Groups, who.GroupsKnown, err = p.groupsIn(said); err != nil {
		return err
	}
	if slices.Contains(addressClaims, name[strings.LastIndexByte(name, '.')+1:]) {
		if p.unverified(said, name) {
			who.Groups, who.GroupsKnown = nil, false
		}
		return nil
	}
	more, sent, unreadable := p.groupsIn(info)
	who.GroupsKnown = (who.GroupsKnown || sent) && unreadable == nil
	if p.cfg.UserinfoGroups {
		who.Groups = slices.Compact(slices.Sorted(slices.Values(append(who.Groups, more...))))
	}
	for _, group := range more {
		if _, known := slices.BinarySearch(who.Groups, group); !known {
			who.ExtraGroups = append(who.ExtraGroups, group)
		}
	}
	return nil
}

// addOthers adds the claims that rules can match as metadata. top has those of said that are not nested.
func (p *Provider) addOthers(who *person.Claims, top, said claims) {
	// Rules must not take a claim for absent that Jeton drops, or that is at an address that it does not read.
	who.Withheld = slices.AppendSeq(slices.Clone(person.ProtocolClaims), maps.Keys(said.elsewhere()))
	for _, name := range []string{p.cfg.GroupClaim, "groups"} {
		if !said.has(name) {
			who.Withheld = append(who.Withheld, name)
		}
	}
	who.Other, who.Nested = claims{}, claims{}
	for name := range said {
		switch value, ok := plain(said[name]); {
		case slices.Contains(person.ProtocolClaims, name) || !said.has(name):
		case !ok || len(value) > maxClaimSize || p.unverified(said, name):
			who.Withheld = append(who.Withheld, name)
		case top.has(name):
			who.Other[name] = value
		default:
			who.Nested[name] = value
		}
	}
	who.Withheld = slices.Compact(slices.Sorted(slices.Values(who.Withheld)))
	who.Other["iss"], _ = json.Marshal(who.Issuer) // Google has two spellings
}

// addExtra adds the values of userinfo that those of the ID token have displaced.
func addExtra(who *person.Claims, info claims) {
	who.Extra = claims{}
	for name := range info {
		kept := who.Other[name]
		if kept == nil {
			kept = who.Nested[name]
		}
		switch value, ok := plain(info[name]); {
		case kept == nil || !info.has(name) || name == "iss" || bytes.Equal(bytes.Trim(value, `"`), bytes.Trim(kept, `"`)):
		case ok && len(value) <= maxClaimSize:
			who.Extra[name] = value
		default:
			who.Extra[name] = json.RawMessage("null")
		}
	}
}

// elsewhere returns the claims for which the provider sent a reference instead of a value.
func (c claims) elsewhere() (names claims) {
	_ = json.Unmarshal(c["_claim_names"], &names)
	return names
}

// delimiters has the values of the setting claims.groups_delimiter.
var delimiters = map[string]string{"comma": ",", "space": " ", "semicolon": ";"}

func (p *Provider) groupsIn(said claims) (groups []string, known bool, err error) {
	name := p.cfg.GroupClaim
	switch text := said.text(name); {
	case said.elsewhere().has(name), name == "groups" && said.isTrue("hasgroups"):
		return nil, false, fmt.Errorf("you have so many groups that the provider left out the claim [%s]: in Entra ID, "+
			"let the application emit only the groups that are assigned to it, or use application roles and set [claims.groups] to roles", name)
	case !said.has(name) || string(said[name]) == `""`: // some providers blank what a scope hides
		return nil, false, nil
	case text != "" && p.cfg.GroupDelimiter != "": // Cognito sends "[a, b]"
		for group := range strings.SplitSeq(strings.Trim(text, "[]"), delimiters[p.cfg.GroupDelimiter]) {
			if group = strings.Trim(group, ` "`); group != "" {
				groups = append(groups, group)
			}
		}
	case text != "": // some providers send a single group without a list
		return []string{text}, true, nil
	case json.Unmarshal(said[name], &groups) != nil:
		return nil, false, fmt.Errorf("the provider's claim [%s] is neither a string nor a list of strings: check the setting [claims.groups]; it sent %s", name, said.names())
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
