package security

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"jeton/fsm"
	"jeton/security/account"
	"jeton/security/internal/lifetime"
	"jeton/security/internal/reduction"
	"jeton/security/keyfile"
)

// ImportKeys makes tokens of the keys of another system, all or none. If the result has problems,
// nothing was imported.
func (s *Service) ImportKeys(ctx context.Context, who Identity, r keyfile.Request) (keyfile.Result, error) {
	const action = account.ActionImportTokens
	if _, err := s.authorizeList(ctx, who, action); err != nil {
		return keyfile.Result{}, err
	}
	if err := s.CheckTLS(featureCreateToken); err != nil {
		return keyfile.Result{}, err
	}
	if len(r.Keys) > keyfile.MaxBatch {
		return keyfile.Result{}, &ArgumentError{fmt.Sprintf("a request can import at most %d keys: send several, or use `jeton token import`", keyfile.MaxBatch)}
	}
	if err := s.CheckLevel(ctx, &fsm.ImportServiceTokens{}); err != nil {
		return keyfile.Result{}, err
	}
	for range 3 { // each repetition follows a concurrent change
		state, err := s.Fresh(ctx)
		if err != nil {
			return keyfile.Result{}, err
		}
		c, result := s.planImport(ctx, state, who, r)
		if result.Problems != nil || r.DryRun || result.Imported == 0 {
			return result, nil
		}
		ctx, err := s.authorizeAccounts(ctx, who, action, c.UserManaged...)
		if err != nil {
			return keyfile.Result{}, err
		}
		switch code, again, err := s.Propose(ctx, c); {
		case err != nil:
			return keyfile.Result{}, err
		case code == fsm.OK:
			return result, nil
		case again:
			return keyfile.Result{}, ErrOutcomeUnknown // an earlier attempt may have imported them
		}
	}
	return keyfile.Result{}, &ArgumentError{"other requests keep changing these tokens, and nothing was imported: try again"}
}

// planImport checks every key, and returns the command for those that are new.
func (s *Service) planImport(ctx context.Context, state *fsm.State, who Identity, r keyfile.Request) (c *fsm.ImportServiceTokens, result keyfile.Result) {
	c = &fsm.ImportServiceTokens{Receipts: true, Revive: r.Revive}
	names, sums := map[string]bool{}, map[fsm.KeySum]bool{}
	for i, k := range r.Keys {
		t, sum, err := s.tokenOfKey(ctx, state, who, k)
		if err == nil {
			switch code := state.CheckImport(&t); {
			case names[t.Account+"/"+t.Name] || sums[sum]:
				err = errors.New("an earlier key has the same name or the same hash")
			case code == fsm.Unchanged && importedKeyWorks(state, &t, s.now()):
				result.Unchanged++
				var warning string
				if warning, err = compareLimits(state, &t, k.Expires); warning != "" {
					result.Warnings = append(result.Warnings, keyfile.Problem{Index: i, Reason: warning})
				}
			case code == fsm.Unchanged || code != fsm.KeyTaken && !r.Revive && state.WasImported(sum):
				result.Retired++
			case code == fsm.Exists:
				err = errors.New("the account already has a different token with this name: choose another name")
			case code == fsm.KeyTaken: // that token may be another team's, so it is not named
				err = errors.New("the key cannot be imported under this name: if it already belongs to one of your tokens, `jeton token inspect --value-file` shows which")
			default:
				t.Expires, err = lifetime.ImportedExpiry(state, t.Created, k.Expires)
				c.Tokens, c.UserManaged = append(c.Tokens, t), append(c.UserManaged, t.Account)
			}
			names[t.Account+"/"+t.Name], sums[sum] = true, true
		}
		if err != nil {
			result.Problems = append(result.Problems, keyfile.Problem{Index: i, Reason: err.Error()})
		}
	}
	if result.Problems != nil {
		return nil, keyfile.Result{Problems: result.Problems}
	}
	c.UserManaged, result.Imported = unique(c.UserManaged), len(c.Tokens)
	return c, result
}

// tokenOfKey returns the record for a key that the caller may import. Its errors quote nothing but
// existing accounts, because the key may be in the wrong column.
func (s *Service) tokenOfKey(ctx context.Context, state *fsm.State, who Identity, k keyfile.Key) (t fsm.ServiceToken, sum fsm.KeySum, err error) {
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
	if builtInAccount(k.Account) != nil {
		return t, sum, errors.New("keys cannot be imported into a built-in account: create one with `jeton account create`")
	}
	now := who.reloadedIn(state)
	if _, exists := state.ServiceAccount(k.Account); !exists || !now.MayOn(action, k.Account) {
		return t, sum, errors.New("the account does not exist, or is not delegated to you: create it first, with `jeton account create` or `jeton apply`")
	}
	if err := s.directory.judge(state, now, claim{action: action, accounts: []string{k.Account}}); err != nil {
		s.audit.access(ctx, who, action, err)
		return t, sum, err
	}
	roles := roleLimit(k.RoleList())
	if faults := checkRoleLimit(k.Account, roles); faults != nil {
		return t, sum, errors.New(faults[0])
	}
	if slices.ContainsFunc(roles, k.IsValue) {
		return t, sum, errors.New("a role must not be a key or a token, because roles are listed and logged")
	}
	if err := s.checkNotWider(ctx, who, action, k.Account, roles); err != nil {
		return t, sum, err
	}
	t = fsm.ServiceToken{Account: k.Account, Name: k.Name, ID: rand.Text(), Created: s.now().UnixMilli(), Creator: who.Creator(), Roles: roles}
	t.Hash = fsm.ImportedHash(sum, t.ID)
	return t, sum, nil
}

// compareLimits compares a key that is imported again with its token, which an import never changes.
// It is an error if the key would stay stronger than requested, and a warning if it stays weaker.
func compareLimits(state *fsm.State, wanted *fsm.ServiceToken, expires int64) (warning string, err error) {
	const advice = ", and an import changes no token: to apply the row, revoke the token and import it again with --revive"
	stored, _ := state.ServiceToken(wanted.Account, wanted.Name)
	end := stored.Expires
	_, current := fsm.ImportedSum(stored.Hash)
	if !current {
		end = stored.Previous.Until
	}
	switch {
	case expires != 0 && (end == 0 || expires < end):
		return "", errors.New("the key is already imported, but expires later or never" + advice)
	case !reduction.WithinLimit(stored.Roles, wanted.Roles):
		return "", errors.New("the key is already imported, but is not narrowed to these roles" + advice)
	case !reduction.WithinLimit(wanted.Roles, stored.Roles):
		return "the key keeps the fewer roles of its first import" + advice, nil
	case current && expires != end && (expires != 0 || state.TokenSettings().MaxLifetime == 0):
		return "the key still expires at " + time.UnixMilli(end).UTC().Format(time.RFC3339) + advice, nil
	}
	return "", nil
}

// importedKeyWorks reports whether the stored token with the name of t has an imported key in force.
func importedKeyWorks(state *fsm.State, t *fsm.ServiceToken, now time.Time) bool {
	stored, ok := state.ServiceToken(t.Account, t.Name)
	return ok && lifetime.HasImportedKey(stored, now)
}

// ImportedTokens are the tokens whose imported key is in force.
type ImportedTokens struct {
	Count  int
	Tokens iter.Seq[TokenInfo]
	// UsesMissingFrom names the nodes that did not report their uses of the last minute.
	UsesMissingFrom []string
}

// ListImported is AllCredentialsSeq for the tokens with an imported key. People revoke the keys that
// it shows as unused, so it includes the uses that the nodes have not yet recorded.
func (s *Service) ListImported(ctx context.Context, who Identity, unusedFor time.Duration) (list ImportedTokens, err error) {
	visible, err := s.checkAllCredentials(ctx, who)
	if err != nil {
		return list, err
	}
	list.UsesMissingFrom = s.gatherUses(ctx)
	now := s.now()
	list.Count, list.Tokens, err = s.listCredentials(ctx, visible, unusedFor, func(t *fsm.ServiceToken) bool { return lifetime.HasImportedKey(t, now) })
	return list, err
}
