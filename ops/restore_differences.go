package ops

import (
	"context"
	"reflect"
	"slices"

	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/resource"
	"jeton/model/rolemapping"
	"jeton/model/service"
)

// ReviewDifferences decides about the records that differ between the state and a staged backup, as
// fsm.RestoreReview describes. Beyond fsm.MaxDecisions, records stay undecided, so the restore names them.
func ReviewDifferences(ctx context.Context, state *fsm.State, stage string) (take, keep []string) {
	for d := range state.StagedDifferences(stage) {
		switch {
		case len(take) == fsm.MaxDecisions:
		case admitsNoMore(ctx, d.Backup, d.Present):
			take = append(take, d.ID)
		case admitsNoMore(ctx, d.Present, d.Backup):
			keep = append(keep, d.ID)
		}
	}
	keep = keep[:min(len(keep), fsm.MaxDecisions-len(take))]
	slices.Sort(take)
	slices.Sort(keep)
	return take, keep
}

// admitsNoMore reports whether one version of a record certainly admits nothing that the other refuses.
func admitsNoMore(ctx context.Context, narrow, wide fsm.Restorable) bool {
	switch {
	case narrow.Role != nil:
		a, errNarrow := account.ParseDescriptor(nil, narrow.Role.Descriptor)
		b, errWide := account.ParseDescriptor(nil, wide.Role.Descriptor)
		return errNarrow == nil && errWide == nil && account.NewWork(ctx).Covers(b, a)
	case narrow.ApplicationPrivilege != nil:
		// Fewer actions admit more too, because a role that has all actions of a privilege holds that privilege.
		work, a, b := account.NewWork(ctx), narrow.ApplicationPrivilege.Actions, wide.ApplicationPrivilege.Actions
		return work.CoversActions(a, b) && work.CoversActions(b, a)
	case narrow.Issuer != nil:
		return hasOnlyFewerKeys(narrow.Issuer, wide.Issuer)
	case narrow.Trust != nil:
		return stored.Reduces(resource.Trusts, new(stored.TrustSettings(narrow.Trust)), new(stored.TrustSettings(wide.Trust)))
	case narrow.Record.Kind == resource.Services.Name:
		a := stored.Decoded(resource.Services, new(service.Service), narrow.Record.Fields)
		b := stored.Decoded(resource.Services, new(service.Service), wide.Record.Fields)
		a.Description, a.Challenge = b.Description, b.Challenge // they give no access
		return resource.NarrowsService(*b, *a)
	case narrow.Record.Kind == resource.RoleMappings.Name:
		a := stored.Decoded(resource.RoleMappings, new(rolemapping.Mapping), narrow.Record.Fields)
		b := stored.Decoded(resource.RoleMappings, new(rolemapping.Mapping), wide.Record.Fields)
		return resource.NarrowsMapping(b, a)
	}
	return false
}

// hasOnlyFewerKeys compares pasted keys. Nobody can tell which keys a different source has.
func hasOnlyFewerKeys(narrow, wide *fsm.Issuer) bool {
	return narrow.Pasted && wide.Pasted && reflect.DeepEqual(stored.IssuerSource(narrow), stored.IssuerSource(wide)) &&
		!slices.ContainsFunc(narrow.Keys, func(k fsm.IssuerKey) bool {
			known, there := wide.Key(k.Thumbprint)
			return !there || !slices.Equal(known.JWK, k.JWK)
		})
}
