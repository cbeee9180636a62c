package tokens

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"jeton/auth"
	"jeton/auth/budget"
	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/keyfile"
)

// ImportKeys makes tokens of the keys of another system, all or none. If the result has problems,
// nothing was imported.
func (s *Service) ImportKeys(ctx context.Context, who auth.Identity, r keyfile.Request) (keyfile.Result, error) {
	const action = account.ActionImportTokens
	if _, err := s.core.AuthorizeList(ctx, who, action); err != nil {
		return keyfile.Result{}, err
	}
	if err := s.core.CheckTLS(featureCreateToken); err != nil {
		return keyfile.Result{}, err
	}
	if len(r.Keys) > keyfile.MaxBatch {
		return keyfile.Result{}, &auth.ArgumentError{Reason: fmt.Sprintf("a request can import at most %d keys: send several, or use `jeton token import`", keyfile.MaxBatch)}
	}
	for range 3 { // each repetition follows a concurrent change
		state, err := s.core.Fresh(ctx)
		if err != nil {
			return keyfile.Result{}, err
		}
		c, result := s.planImport(ctx, state, who, r)
		if result.Problems != nil || result.Imported == 0 {
			return result, nil
		}
		c.Originals = []fsm.ServiceToken{} // not nil, so that Apply does not search for them
		pending, charged := s.originals.pending(state, c.UserManaged)
		if err := s.tryTeamImport(state, charged, who, c); err != nil {
			return keyfile.Result{}, err
		}
		if r.DryRun {
			return result, s.core.CheckGrowth(state, c, budget.Change{})
		}
		perm, err := s.core.AuthorizeAccounts(ctx, who, action, c.UserManaged...)
		if err != nil {
			return keyfile.Result{}, err
		}
		for step := range recordOriginals(state, pending) {
			if _, _, err := perm.Propose(ctx, step); err != nil {
				return keyfile.Result{}, err
			}
		}
		switch code, again, err := perm.Propose(ctx, c); {
		case err != nil:
			return keyfile.Result{}, err
		case code == fsm.OK:
			return result, nil
		case again:
			return keyfile.Result{}, auth.ErrOutcomeUnknown // an earlier attempt may have imported them
		}
	}
	return keyfile.Result{}, &auth.ArgumentError{Reason: "other requests keep changing these tokens, and nothing was imported: try again"}
}

// tryTeamImport checks a team's whole import first, because the receipts of the originals would stay if the keys were
// refused. charged is the state with the cost of those receipts.
func (s *Service) tryTeamImport(state, charged *fsm.State, who auth.Identity, planned *fsm.ImportServiceTokens) error {
	change := auth.BoundedChange(who.ReloadedIn(state), auth.Claim{Action: account.ActionImportTokens, Accounts: planned.UserManaged})
	if _, enforced := state.Budget(); !enforced || change.Owners == nil {
		return nil
	}
	if err := checkImportedRoles(state, planned); err != nil {
		return &auth.ArgumentError{Reason: err.Error()}
	}
	after, _ := charged.Try(planned)
	return s.core.Directory.CheckBudget(state, after, change)
}

// planImport checks every key, and returns the command for those that are new.
func (s *Service) planImport(ctx context.Context, state *fsm.State, who auth.Identity, r keyfile.Request) (*fsm.ImportServiceTokens, keyfile.Result) {
	now, allowed := who.ReloadedIn(state), map[string]bool{}
	return planKeys(state, r, s.core.Now(), func(k keyfile.Key) (fsm.ServiceToken, fsm.KeySum, error) {
		return s.tokenOfKey(ctx, state, who, now, k, allowed)
	}, func(previous string) bool {
		return now.May(account.ActionImportTokens) || previous != "" && now.MayOn(account.ActionImportTokens, previous)
	})
}

// tokenOfKey returns the record for a key that the caller may import. Its errors quote nothing but
// existing accounts, because the key may be in the wrong column. now is the caller as this state has
// them. allowed collects the accounts that have been judged, because that reads all of an account's roles.
func (s *Service) tokenOfKey(ctx context.Context, state *fsm.State, who, now auth.Identity, k keyfile.Key, allowed map[string]bool) (t fsm.ServiceToken, sum fsm.KeySum, err error) {
	const action = account.ActionImportTokens
	if err := k.CheckNames(); err != nil {
		return t, sum, err
	}
	raw, err := hex.DecodeString(k.SHA256)
	if err != nil || len(raw) != len(sum) {
		return t, sum, errors.New("sha256 must have 64 hexadecimal digits")
	}
	sum = fsm.KeySum(raw)
	if err := keyfile.CheckSum(sum); err != nil {
		return t, sum, err
	}
	if account.BuiltInNamed(k.Account) != nil {
		return t, sum, errors.New("keys cannot be imported into a built-in account: create one with `jeton account create`")
	}
	if _, exists := state.ServiceAccount(k.Account); !exists || !now.MayOn(action, k.Account) {
		return t, sum, errors.New("the account does not exist, or is not delegated to you: create it first, with `jeton account create` or `jeton apply`")
	}
	if !allowed[k.Account] {
		if err := s.core.Directory.JudgeClaim(state, now, auth.Claim{Action: action, Accounts: []string{k.Account}}); err != nil {
			s.core.Audit.Access(ctx, who, action, err)
			if refused, ok := errors.AsType[*auth.PermissionError](err); ok && refused.Outside != "" {
				err = fmt.Errorf("%w, because %s", err, refused.Outside)
			}
			return t, sum, err
		}
		allowed[k.Account] = true
	}
	roles := stored.RoleLimit(k.RoleList())
	if faults := stored.CheckRoleLimit(k.Account, roles); faults != nil {
		return t, sum, errors.New(faults[0])
	}
	if slices.ContainsFunc(roles, k.IsValue) {
		return t, sum, errors.New("a role must not be a key or a token, because roles are listed and logged")
	}
	if err := s.core.CheckNotWider(ctx, who, action, k.Account, roles); err != nil {
		return t, sum, err
	}
	t = fsm.ServiceToken{Account: k.Account, Name: k.Name, ID: rand.Text(), Created: s.core.Now().UnixMilli(), Creator: who.Creator(), GivenTo: who.RecipientIfRunAs(), Roles: roles}
	t.Hash = fsm.ImportedHash(sum, t.ID)
	return t, sum, nil
}
