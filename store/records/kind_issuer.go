package records

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"

	"jeton/auth"
	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/model/resource"
	"jeton/model/trust"
	"jeton/model/workload"
)

// issuerStore stores issuers.
type issuerStore struct{}

var errTooManyIssuers = &auth.ArgumentError{Reason: fmt.Sprintf("the cluster has %d issuers, the limit; delete one first", trust.MaxIssuers)}

func (issuerStore) put(ctx context.Context, c *change) (fsm.Conditional, error) {
	if err := c.checkForm(); err != nil {
		return nil, err
	}
	i := c.settings.(*trust.Issuer).WithDefaults()
	record := fsm.Issuer{
		Name: c.name.String(), ID: rand.Text(), URL: i.URL, Preset: i.Preset, Audience: i.Audience,
		JWKSURL: i.JWKSURL, CA: i.CA, BearerTokenFile: i.BearerTokenFile, AllowPrivate: i.AllowPrivate, Pasted: i.JWKS != nil,
		Created: c.s.core.Now().UnixMilli(), Creator: c.who.Creator(), Added: stored.Added(c.kind, &i),
	}
	if record.Pasted {
		keys, skipped, err := workload.ParseKeySet(i.JWKS)
		if err != nil {
			return nil, err
		}
		if record.Keys = stored.KeyRecords(keys); len(skipped) > 0 {
			c.warnings = []string{fmt.Sprintf("keys in [jwks] that are ignored: %d; the first is %s", len(skipped), skipped[0])}
		}
	} else {
		c.afterwards = c.fetchKeys
	}
	c.completed = new(stored.SortedSettings(record))
	state, err := c.target.fresh(ctx)
	if err != nil {
		return nil, err
	}
	put := &fsm.PutIssuer{Issuer: record, Checked: state.TrustsDigest(record.Name), By: c.who.Recipient(), Limit: trust.MaxIssuers}
	return put, checkIssuerFits(state, &record)
}

func (issuerStore) delete(_ context.Context, c *change) (fsm.Conditional, error) {
	return &fsm.DeleteIssuer{Name: c.name.String(), Force: c.force}, nil
}

func (issuerStore) refusal(c *change, code fsm.Code) error {
	switch name := c.name.String(); code {
	case fsm.Full:
		return errTooManyIssuers
	case fsm.Changed:
		return &auth.ArgumentError{Reason: "issuer [" + name + "] or its trusts were changed a moment ago, and nothing was changed: send the request again"}
	case fsm.HasTrusts:
		return &auth.ArgumentError{Reason: "cannot delete issuer [" + name + "] because it has trusts; delete them first, or set force=true to delete them with it"}
	default:
		return nil
	}
}

func (issuerStore) roles(resource.Settings) []string { return nil }

func (issuerStore) feature(*change) string { return auth.FeatureIssuers }

// checkIssuerFits refuses one issuer too many, and a change under which one of the issuer's trusts
// would be refused: a condition that identifies a workload on one platform may not on another.
func checkIssuerFits(state *fsm.State, issuer *fsm.Issuer) error {
	known, there := state.Issuer(issuer.Name)
	if !there && state.Counts().Issuers >= trust.MaxIssuers {
		return errTooManyIssuers
	}
	if !there || known.SamePlatform(issuer) {
		return nil
	}
	// A request that leaves out the URL gets that of its preset, where the same names and ids belong
	// to strangers.
	toDefault := issuer.URL == trust.Issuer{Preset: issuer.Preset}.WithDefaults().URL && !strings.HasPrefix(known.URL+"/", issuer.URL+"/")
	for t := range state.TrustsOfIssuer(issuer.Name) {
		settings := stored.TrustSettings(t)
		faults, _ := settings.Check(t.Name, stored.IssuerSource(issuer))
		if faults = append(faults, newIn(settings.Mistakes(stored.IssuerSource(issuer)), settings.Mistakes(stored.IssuerSource(known)))...); len(faults) > 0 {
			return &auth.ArgumentError{Reason: fmt.Sprintf("first change or delete the trust [%s/%s], which does not fit the new [url] or [preset]: %s", t.Account, t.Name, faults[0])}
		}
		if toDefault {
			return &auth.ArgumentError{Reason: fmt.Sprintf("the trust [%s/%s] would admit other workloads at %s: keep [url] at %s (--issuer-url), or create another issuer",
				t.Account, t.Name, issuer.URL, known.URL)}
		}
	}
	return nil
}

// fetchKeys follows the put of an issuer whose keys are fetched. It waits only if the fetch can withdraw a key.
func (c *change) fetchKeys(ctx context.Context) error {
	name := c.name.String()
	if issuer, there := c.s.core.State.Current().Issuer(name); !there || len(issuer.Keys) == 0 && issuer.Confirmed == 0 {
		c.s.core.FetchKeysSoon(name)
		return nil
	}
	err := c.s.core.RefreshKeys(ctx, c.perm, name)
	if failed, is := errors.AsType[*auth.FetchError](err); is {
		c.warnings = append(c.warnings, failed.Reason)
	} else if err != nil {
		return auth.ErrOutcomeUnknown // any other error would say that nothing was changed
	}
	return nil
}
