package tokens

import (
	"context"
	"fmt"
	"iter"
	"strings"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/lifetime"
	"jeton/model/token"
)

// actionRenew is the audit log's name for a renewal. No privilege grants it: only a renewable token may.
const actionRenew = "cluster:admin/jeton/token/renew"

// RenewalStatus says whether and when a value of a service token may replace itself.
type RenewalStatus struct {
	Renewable   bool
	Reason      string // why it is not renewable
	Expiration  int64  // Unix milliseconds
	DueInMillis int64
}

// EarlyRenewalError refuses a renewal in the first half of a value's life.
type EarlyRenewalError struct{ DueIn time.Duration }

func (e *EarlyRenewalError) Error() string {
	return fmt.Sprintf("a value renews only in the second half of its life: try again in %s", (e.DueIn + time.Second).Truncate(time.Second))
}

// Renewal returns the status of the value that the caller has presented.
func (s *Service) Renewal(ctx context.Context, who auth.Identity) (RenewalStatus, error) {
	status := s.renewalOf(who)
	if status.DueInMillis > 0 && s.isQuietPoll(who) {
		return status, nil
	}
	if err := s.core.Authorize(ctx, who, account.ActionAuthenticate); err != nil {
		return RenewalStatus{}, err
	}
	return status, nil
}

// isQuietPoll reports whether a request that guards and proxies send every minute may go without an audit event.
// Such events would push others out of the log, so none is needed once the token's use in this hour is recorded.
func (s *Service) isQuietPoll(who auth.Identity) bool {
	t := who.ServiceToken()
	return t != nil && t.LastUsed >= s.core.Now().Truncate(time.Hour).UnixMilli() && who.May(account.ActionAuthenticate)
}

// DueTokens yields the renewable tokens that were due at a time in Unix milliseconds, whether or not they
// have expired. It omits those of deleted accounts, which nobody can renew or rotate, and those that no machine has enrolled.
func DueTokens(state *fsm.State, at int64) iter.Seq[fsm.ServiceToken] {
	return func(yield func(fsm.ServiceToken) bool) {
		for t := range state.AllServiceTokens() {
			if t.Renewal == nil || t.Enrollment().Awaited || lifetime.Due(t.Expires, state.NextLifetime(&t)) > at {
				continue
			}
			if _, exists := state.ServiceAccount(t.Account); (exists || account.BuiltInNamed(t.Account) != nil) && !yield(t) {
				return
			}
		}
	}
}

func (s *Service) renewalOf(who auth.Identity) RenewalStatus {
	switch t := who.ServiceToken(); {
	case t == nil || t.Renewal == nil:
		return RenewalStatus{Reason: "the credential is not a renewable service token: create or rotate one with --renewable", Expiration: who.Expires}
	case !who.UsesPreviousSecret():
		return s.currentRenewal(who.JudgedIn(), t)
	case t.Enrollment().Awaited:
		return RenewalStatus{Reason: "the token was rotated, so this value never renews: run `jeton enroll` with the string from the person who rotated it", Expiration: who.Expires}
	case t.Renewal.At == 0:
		return RenewalStatus{Reason: "the token was rotated, so this value never renews: get the new value from the person who rotated it", Expiration: who.Expires}
	}
	// The value has been renewed. Only the attempt shows whether that was this holder.
	return RenewalStatus{Renewable: true, Expiration: who.Expires}
}

func (s *Service) currentRenewal(state *fsm.State, t *fsm.ServiceToken) RenewalStatus {
	dueIn := lifetime.Due(t.Expires, state.NextLifetime(t)) - s.core.Now().UnixMilli()
	return RenewalStatus{Renewable: true, Expiration: t.Expires, DueInMillis: max(0, dueIn)}
}

// RenewOwnToken replaces the value that the caller has presented by the one whose secret has this hash,
// and returns the status of that one. Repeating it with the same hash is harmless. A different hash
// shows a second holder, who is refused and reported. Errors include *EarlyRenewalError.
func (s *Service) RenewOwnToken(ctx context.Context, who auth.Identity, hash string) (RenewalStatus, error) {
	perm, err := s.core.AuthorizeChange(ctx, who, account.ActionAuthenticate)
	if err != nil {
		return RenewalStatus{}, err
	}
	next := fsm.Sensitive(hash)
	// A thief could otherwise prolong a value that its owner also has, and never be noticed.
	if err := checkNextHash(hash, who.Proves); err != nil {
		return RenewalStatus{}, err
	}
	for { // until the state shows this renewal, or what has come first
		state, err := s.core.Fresh(ctx)
		if err != nil {
			return RenewalStatus{}, err
		}
		holder, err := who.In(state)
		if err != nil {
			return RenewalStatus{}, s.core.Audit.RefusedFor(ctx, actionRenew, auth.NoLongerValid(who))
		}
		switch t, status := holder.ServiceToken(), s.renewalOf(holder); {
		case !status.Renewable:
			return RenewalStatus{}, s.refuseRenewal(ctx, holder, status.Reason)
		case t.Hash == next:
			return s.currentRenewal(state, t), nil
		case holder.UsesPreviousSecret():
			return RenewalStatus{}, s.refuseSecondHolder(ctx, perm, holder)
		case status.DueInMillis > 0:
			return RenewalStatus{}, &EarlyRenewalError{time.Duration(status.DueInMillis) * time.Millisecond}
		}
		t := holder.ServiceToken()
		c := &fsm.RenewServiceToken{
			Account: t.Account, Name: t.Name, From: t.Hash, Hash: next,
			Now: s.core.Now().UnixMilli(), Lifetime: state.NextLifetime(t), Address: auth.AddressOf(ctx),
		}
		switch code, _, err := perm.Propose(ctx, c); {
		case err != nil:
			return RenewalStatus{}, err
		case code == fsm.OK: // the old value may have expired by now
			return s.currentRenewal(state, &fsm.ServiceToken{Expires: c.Now + c.Lifetime, Renewal: &fsm.Renewal{Lifetime: c.Lifetime}}), nil
		}
	}
}

// checkNextHash checks the hash of a secret that a machine has made. It must not be that of the presented secret.
func checkNextHash(hash string, presented auth.Proof) error {
	if _, err := token.ParseHash(hash); err != nil || !strings.HasPrefix(hash, "{SSHA256}") {
		return auth.Invalid("[hash] must be {SSHA256}, the base64 of a salt of 8 bytes, and the base64 of the SHA-256 of the new secret and that salt")
	}
	if presented(fsm.Sensitive(hash)) {
		return auth.Invalid("[hash] must be that of a new secret")
	}
	return nil
}

// refuseSecondHolder reports once for each value, so that a holder that keeps trying adds nothing to the log.
func (s *Service) refuseSecondHolder(ctx context.Context, perm auth.Permission, holder auth.Identity) error {
	t := holder.ServiceToken()
	if t.Renewal.SecondHolder.At < t.Renewal.At {
		report := fsm.SecondHolder{At: max(s.core.Now().UnixMilli(), t.Renewal.At), RenewedFrom: t.Renewal.Address, RefusedFrom: auth.AddressOf(ctx)}
		if _, _, err := perm.Propose(ctx, &fsm.ReportSecondHolder{Account: t.Account, Name: t.Name, Hash: t.Hash, Report: report}); err != nil {
			return err
		}
	}
	return s.refuseRenewal(ctx, holder, fmt.Sprintf("another holder has already renewed this value, at %s: give each machine its own token, "+
		"or if the token was stolen, rotate it with --grace 0, and add --enroll for an enrolled machine", time.UnixMilli(t.Renewal.At).UTC().Format(time.RFC3339)))
}

func (s *Service) refuseRenewal(ctx context.Context, who auth.Identity, why string) error {
	err := &auth.PermissionError{Action: actionRenew, Caller: who, Outside: why}
	s.core.Audit.Access(ctx, who, actionRenew, err)
	return err
}
