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
		steps, err := s.importSteps(state, who, c)
		if err != nil {
			return keyfile.Result{}, err
		}
		if r.DryRun {
			return result, s.core.CheckGrowth(state, steps[len(steps)-1], budget.Change{})
		}
		perm, err := s.core.AuthorizeAccounts(ctx, who, action, c.UserManaged...)
		if err != nil {
			return keyfile.Result{}, err
		}
		for _, step := range steps[:len(steps)-1] {
			if _, _, err := perm.Propose(ctx, step); err != nil {
				return keyfile.Result{}, err
			}
		}
		switch code, again, err := perm.Propose(ctx, steps[len(steps)-1]); {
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

// importSteps returns the commands of an import. It tries a team's import first, because the receipts of
// the first steps would stay if a later one were refused.
func (s *Service) importSteps(state *fsm.State, who auth.Identity, planned *fsm.ImportServiceTokens) (steps []*fsm.ImportServiceTokens, err error) {
	change := auth.BoundedChange(who.ReloadedIn(state), auth.Claim{Action: account.ActionImportTokens, Accounts: planned.UserManaged})
	if _, enforced := state.Budget(); !enforced || change.Owners == nil {
		return slices.Collect(splitImport(state, planned)), nil
	}
	if err := checkImportedRoles(state, planned); err != nil {
		return nil, &auth.ArgumentError{Reason: err.Error()}
	}
	after := state
	for step := range splitImport(state, planned) {
		after, _ = after.Try(step)
		if err := s.core.Directory.CheckBudget(state, after, change); err != nil {
			return nil, err
		}
		steps = append(steps, step)
	}
	return steps, nil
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
