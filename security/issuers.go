package security

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"jeton/fsm"
	"jeton/security/account"
	"jeton/security/trust"
	"jeton/security/workload"
)

const maxIssuers = trust.MaxIssuers

var errTooManyIssuers = &ArgumentError{fmt.Sprintf("the cluster has %d issuers, the limit; delete one first", maxIssuers)}

// featureIssuers needs TLS in production mode: a forged issuer or trust is as good as a stolen token.
const featureIssuers = "workload identity"

// NotFoundError is an issuer or a trust that does not exist.
type NotFoundError struct{ Kind, Name string }

func (e *NotFoundError) Error() string { return fmt.Sprintf("%s [%s] does not exist", e.Kind, e.Name) }

// PutIssuer creates or replaces an issuer. It does not wait for its keys, which the leader
// fetches in the background. The warnings name the pasted keys that cannot be used.
func (s *Service) PutIssuer(ctx context.Context, who Identity, name string, settings trust.Issuer) (created bool, warnings []string, err error) {
	if err := s.authorizeIssuers(ctx, who, account.ActionPutIssuer); err != nil {
		return false, nil, err
	}
	record, warnings, err := s.prepareIssuer(who, name, settings)
	if err != nil {
		return false, nil, err
	}
	state, err := s.Fresh(ctx)
	if err != nil {
		return false, nil, err
	}
	if err := checkIssuerFits(state, &record, 0); err != nil {
		return false, nil, err
	}
	put := &fsm.PutIssuer{Issuer: record, Checked: state.TrustsDigest(name)}
	if state.Level() >= fsm.LimitsLevel {
		put.Limit = maxIssuers
	}
	code, again, err := s.Propose(ctx, put)
	switch {
	case err != nil:
		return false, nil, err
	case again && code != fsm.OK:
		return false, nil, ErrOutcomeUnknown // an earlier attempt may have created it
	case code == fsm.Full:
		return false, nil, errTooManyIssuers
	case code == fsm.Changed:
		return false, nil, &ArgumentError{"issuer [" + name + "] or its trusts were changed a moment ago, and nothing was changed: send the request again"}
	}
	if !record.Pasted {
		s.keys.request(fetchRequest{Issuer: name, AtOnce: true})
	}
	return code == fsm.OK, warnings, nil
}

func (s *Service) authorizeIssuers(ctx context.Context, who Identity, action string) error {
	if err := s.Authorize(ctx, who, action); err != nil {
		return err
	}
	return s.CheckTLS(featureIssuers)
}

// prepareIssuer validates the settings and returns their record.
func (s *Service) prepareIssuer(who Identity, name string, i trust.Issuer) (record fsm.Issuer, warnings []string, err error) {
	if faults := i.Check(name); faults != nil {
		return record, nil, &ValidationError{faults}
	}
	i = i.WithDefaults()
	record = fsm.Issuer{
		Name: name, ID: rand.Text(), URL: i.URL, Preset: i.Preset, Audience: i.Audience,
		JWKSURL: i.JWKSURL, CA: i.CA, BearerTokenFile: i.BearerTokenFile, AllowPrivate: i.AllowPrivate, Pasted: i.JWKS != nil,
		Created: s.now().UnixMilli(), Creator: who.Creator(),
	}
	if !record.Pasted {
		return record, nil, nil
	}
	keys, skipped, err := workload.ParseKeySet(i.JWKS)
	record.Keys = keyRecords(keys)
	if len(skipped) > 0 {
		warnings = []string{fmt.Sprintf("keys in [jwks] that are ignored: %d; the first is %s", len(skipped), skipped[0])}
	}
	return record, warnings, err
}

func keyRecords(keys []workload.Key) (records []fsm.IssuerKey) {
	for _, k := range keys {
		records = append(records, fsm.IssuerKey{Thumbprint: k.Thumbprint, JWK: k.JWK})
	}
	return records
}

// checkIssuerFits refuses one issuer too many, and a change under which one of the issuer's trusts
// would be refused: a condition that identifies a workload on one platform may not on another.
// planned is the number of issuers that will be created before this one.
func checkIssuerFits(state *fsm.State, issuer *fsm.Issuer, planned int) error {
	known, there := state.Issuer(issuer.Name)
	if !there && state.Counts().Issuers+planned >= maxIssuers {
		return errTooManyIssuers
	}
	if !there || known.SamePlatform(issuer) {
		return nil
	}
	// A request that leaves out the URL gets that of its preset, where the same names and ids belong
	// to strangers.
	toDefault := issuer.URL == trust.Issuer{Preset: issuer.Preset}.WithDefaults().URL && !strings.HasPrefix(known.URL+"/", issuer.URL+"/")
	for t := range state.TrustsOfIssuer(issuer.Name) {
		if faults, _ := trustSettings(t).Check(t.Name, issuerSource(issuer)); faults != nil {
			return &ArgumentError{fmt.Sprintf("first change or delete the trust [%s/%s], which does not fit the new [url] or [preset]: %s", t.Account, t.Name, faults[0])}
		}
		if toDefault {
			return &ArgumentError{fmt.Sprintf("the trust [%s/%s] would admit other workloads at %s: keep [url] at %s (--issuer-url), or create another issuer",
				t.Account, t.Name, issuer.URL, known.URL)}
		}
	}
	return nil
}

// issuerSource returns the settings of a record, without its pasted keys.
func issuerSource(i *fsm.Issuer) trust.Issuer {
	return trust.Issuer{
		Preset: i.Preset, URL: i.URL, Audience: i.Audience,
		JWKSURL: i.JWKSURL, CA: i.CA, BearerTokenFile: i.BearerTokenFile, AllowPrivate: i.AllowPrivate,
	}
}

// issuerSettings returns the settings with which PutIssuer would leave the record unchanged.
func issuerSettings(i *fsm.Issuer) trust.Issuer {
	settings := issuerSource(i)
	if i.Pasted {
		keys := []json.RawMessage{}
		for _, k := range i.Keys {
			keys = append(keys, k.JWK)
		}
		settings.JWKS, _ = json.Marshal(map[string][]json.RawMessage{"keys": keys}) // the state holds only valid JSON
	}
	return settings
}

// RefreshIssuer asks the leader to fetch an issuer's keys now. It does not wait for them.
func (s *Service) RefreshIssuer(ctx context.Context, who Identity, name string) error {
	if err := s.authorizeIssuers(ctx, who, account.ActionPutIssuer); err != nil {
		return err
	}
	state, err := s.Fresh(ctx)
	if err != nil {
		return err
	}
	switch issuer, there := state.Issuer(name); {
	case !there:
		return &NotFoundError{"issuer", name}
	case issuer.Pasted:
		return &ArgumentError{"the keys of issuer [" + name + "] are pasted, and never fetched; replace its [jwks]"}
	}
	s.keys.request(fetchRequest{Issuer: name, AtOnce: true})
	return nil
}

// DeleteIssuer removes an issuer. One with trusts is removed only with force, together with them.
func (s *Service) DeleteIssuer(ctx context.Context, who Identity, name string, force bool) (found bool, err error) {
	if err := s.authorizeIssuers(ctx, who, account.ActionDeleteIssuer); err != nil {
		return false, err
	}
	code, again, err := s.Propose(ctx, &fsm.DeleteIssuer{Name: name, Force: force})
	switch {
	case err != nil:
		return false, err
	case again && code != fsm.OK:
		return false, ErrOutcomeUnknown // an earlier attempt may have deleted it
	case code == fsm.HasTrusts:
		return false, &ArgumentError{"cannot delete issuer [" + name + "] because it has trusts; delete them first, or set force=true to delete them with it"}
	}
	return code == fsm.OK, nil
}

// IssuerFilter selects issuers; the zero value selects all.
type IssuerFilter struct {
	Name string
	// UnusedFor, at least 1 h, selects those that were not created within that time, and none of
	// whose trusts was used or created within it.
	UnusedFor time.Duration
}

// Issuers lists issuers in the order of their names. A delegate sees them all, because its trusts
// must name one, but only its own trusts count.
func (s *Service) Issuers(ctx context.Context, who Identity, f IssuerFilter) ([]trust.IssuerInfo, error) {
	visible, err := s.authorizeList(ctx, who, account.ActionGetIssuers)
	if err != nil {
		return nil, err
	}
	state, unused, err := s.unusedIn(ctx, f.UnusedFor)
	if err != nil {
		return nil, err
	}
	type usage struct {
		trusts            int
		lastUsed, touched int64
	}
	usages := map[string]usage{}
	for t := range state.AllTrusts() {
		if (f.Name == "" || t.Issuer == f.Name) && visible.has(t.Account) {
			u := usages[t.Issuer]
			usages[t.Issuer] = usage{u.trusts + 1, max(u.lastUsed, t.LastUsed), max(u.touched, trustTouched(t))}
		}
	}
	list := []trust.IssuerInfo{}
	for i := range state.Issuers() {
		if u := usages[i.Name]; (f.Name == "" || i.Name == f.Name) && unused(max(i.Created, u.touched)) {
			list = append(list, trust.IssuerInfo{
				Name: i.Name, Issuer: issuerSettings(i), ExpectedAudience: cmp.Or(i.Audience, s.clusterName(state)),
				Keys: keysStatus(i, s.now()), Trusts: u.trusts, Created: i.Created, Creator: trust.Creator(i.Creator), LastUsed: u.lastUsed,
			})
		}
	}
	return list, nil
}

// unusedIn returns an up-to-date state for a list, and a function that reports whether a record
// that was last touched at a time belongs in the list.
func (s *Service) unusedIn(ctx context.Context, unusedFor time.Duration) (*fsm.State, func(touched int64) bool, error) {
	if err := s.CheckTLS(featureIssuers); err != nil {
		return nil, nil, err
	}
	if unusedFor != 0 && unusedFor < minUnused {
		return nil, nil, &ArgumentError{"[unused_for] must be at least 1h: uses are recorded by the hour"}
	}
	state, err := s.Fresh(ctx)
	since := s.now().Add(-unusedFor).UnixMilli()
	return state, func(touched int64) bool { return unusedFor == 0 || touched <= since }, err
}
