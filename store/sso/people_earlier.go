package sso

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/internal/text/safetext"
	"jeton/internal/text/shell"
	"jeton/model/account"
	"jeton/model/person"
)

// A new op.issuer gives everybody a new ID, and so does a new rp.client_id at Entra ID. This file keeps
// out the people who were disabled under their earlier ID.

// providerChanged reports whether claims are known to be from a different issuer or client.
func providerChanged(was *person.Claims, issuer, clientID string) bool {
	differ := func(a, b string) bool { return a != "" && b != "" && a != b }
	return differ(was.Issuer, issuer) || differ(was.ClientID, clientID)
}

// resemblance is why somebody who signs in under a different ID may be a known person.
type resemblance int

const (
	unlike         resemblance = iota
	sameIdentifier             // one that the provider assigns
	sameName
	hiddenName // they have hidden what could tell the two apart
)

func resembles(p *fsm.Person, claims *person.Claims) resemblance {
	was := &p.Claims
	oldOID, newOID := was.Other[person.ObjectIDClaim], claims.Other[person.ObjectIDClaim]
	bothOIDs := oldOID != nil && newOID != nil
	changed := providerChanged(was, claims.Issuer, claims.ClientID) || was.Issuer == "" // deleting below fsm.ClaimsLevel kept only the name
	// An unknown client matters only at Entra ID. There the oid decides, but people can hide it by removing a scope.
	atEntra := oldOID != nil || strings.HasPrefix(was.Issuer, "https://login.microsoftonline.")
	switch {
	case !changed && was.ClientID != "" && claims.ClientID != "":
		return unlike
	case bothOIDs && bytes.Equal(oldOID, newOID), changed && was.Subject == claims.Subject:
		return sameIdentifier
	case !changed && (!atEntra || bothOIDs):
		return unlike
	case person.HasName(p.Names(), claims.Name):
		return sameName
	case bothOIDs && was.Issuer == claims.Issuer:
		return unlike
	case claims.NameFallback && (claims.Name == claims.Subject || slices.ContainsFunc(p.Names(), isAddress)):
		return hiddenName
	}
	return unlike
}

// refuseIfDisabledEarlier refuses somebody who may have been disabled under an earlier issuer or client.
// A name does not count against somebody who has signed in with it since the disabled person last did, so that a
// namesake can be let in for good.
func (s *Service) refuseIfDisabledEarlier(ctx context.Context, state *fsm.State, claims *person.Claims) error {
	self, known := state.Person(claims.ID())
	if known && self.Disabled {
		return nil // SignIn has the refusal for that
	}
	for p := range state.People() {
		if !p.Disabled {
			continue
		}
		like := resembles(p, claims)
		if like == unlike {
			continue
		}
		text := safetext.Line(claims.Name) + " resembles the disabled person " + p.Principal() + ", "
		command := shell.Command("jeton user enable", p.Principal())
		switch {
		case like == sameIdentifier:
			text += "who had the same sub or oid under an earlier op.issuer or rp.client_id. If they are the same person, this refusal is right. Otherwise it lasts while that record is disabled"
		case known && self.LastSignIn >= p.LastSignIn && (like != sameName || person.HasName(self.Names(), claims.Name)):
			continue
		case like == sameName:
			text += "who had the same name, perhaps under an earlier op.issuer or rp.client_id. " +
				"If they are the same person, this refusal is right. Otherwise that record must be enabled until this sign-in has succeeded"
		case like == hiddenName:
			// Anybody can get here, so the refusal names nobody.
			text, command = "the provider sent no claim [email], by which Jeton recognizes people who were disabled under an earlier op.issuer or rp.client_id. "+
				"Sign in with the scope email, or ask an administrator to set claims.principal", ""
		}
		s.core.Audit.RefusedSignIn(ctx, claims.Principal(), codes.ReasonAccountDisabled, text)
		return &SignInError{reason: codes.ReasonAccountDisabled, claims: *claims, Command: command, text: text}
	}
	return nil
}

func isAddress(name string) bool { return strings.Contains(name, "@") }

// DisabledAtEarlierProvider lists the disabled people who last signed in under a different issuer or client from
// this node's, in the order of their names. An issuer or client that was not recorded counts if anybody's has changed.
func (s *Service) DisabledAtEarlierProvider(ctx context.Context, who auth.Identity) ([]person.Profile, error) {
	if err := s.core.Authorize(ctx, who, account.ActionGetUser); err != nil {
		return nil, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return nil, err
	}
	changed := func(p *fsm.Person) bool { return providerChanged(&p.Claims, s.provider.Issuer, s.provider.ClientID) }
	all, people := slices.Collect(state.People()), []person.Profile{}
	anyChanged := slices.ContainsFunc(all, changed)
	clientChanged := slices.ContainsFunc(all, func(p *fsm.Person) bool { return providerChanged(&p.Claims, "", s.provider.ClientID) })
	for _, p := range all {
		if p.Disabled && (changed(p) || anyChanged && p.Claims.Issuer == "" || clientChanged && p.Claims.ClientID == "") {
			people = append(people, s.core.Directory.LastProfile(state, p, false))
		}
	}
	slices.SortStableFunc(people, func(a, b person.Profile) int { return strings.Compare(a.Name, b.Name) })
	return people, nil
}
