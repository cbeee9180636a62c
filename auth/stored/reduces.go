package stored

import (
	"bytes"

	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/resource"
	"jeton/model/rolemapping"
	"jeton/model/service"
	"jeton/model/trust"
)

// Reduces reports whether the settings only take away rights that the previous settings gave.
func Reduces(kind *resource.Kind, settings, previous resource.Settings) bool {
	// The functions for accounts and trusts judge only the original fields, so the added fields must stay as they are.
	sameAdded := func() bool { return bytes.Equal(Added(kind, settings).JSON, Added(kind, previous).JSON) }
	switch kind {
	case resource.Services:
		return resource.NarrowsService(*previous.(*service.Service), *settings.(*service.Service))
	case resource.RoleMappings:
		return resource.NarrowsMapping(previous.(*rolemapping.Mapping), settings.(*rolemapping.Mapping))
	case resource.Accounts:
		return reducesAccount(settings, previous) && sameAdded()
	case resource.Trusts:
		return reducesTrust(settings, previous) && sameAdded()
	}
	return false
}

// reducesAccount recognises settings that disable an account or remove roles, and give nothing.
func reducesAccount(settings, previous resource.Settings) bool {
	a, known := settings.(*account.Settings), previous.(*account.Settings)
	return resource.Within(a.Roles, known.Roles) && (!a.Enabled || known.Enabled && !resource.Within(known.Roles, a.Roles))
}

// reducesTrust recognises settings that admit no other JWT than the trust does, to no other role.
func reducesTrust(settings, previous resource.Settings) bool {
	t, known := settings.(*trust.Trust), previous.(*trust.Trust)
	return t.Issuer == known.Issuer && (t.SingleUse || !known.SingleUse) && resource.AdmitsNoMore(t.Claims, known.Claims) &&
		resource.WithinLimit(t.Roles, known.Roles)
}

// IssuerOf returns the settings of a trust's issuer, which cannot be deleted before its trusts.
func IssuerOf(state *fsm.State, name string) trust.Issuer {
	if issuer, there := state.Issuer(name); there {
		return IssuerSource(issuer)
	}
	return trust.Issuer{}
}
