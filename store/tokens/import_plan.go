package tokens

import (
	"errors"
	"slices"
	"time"

	"jeton/fsm"
	"jeton/model/keyfile"
	"jeton/model/lifetime"
	"jeton/model/resource"
)

// This file compares the keys of an import with the tokens that exist.

// planKeys checks every key, and returns the command for those that are new. tokenOfKey returns the record
// for a key, or the reason why the caller may not import it. mayRevive reports whether the caller may
// bring back a key that ended in the account, which is "" if the state does not know it.
func planKeys(state *fsm.State, r keyfile.Request, now time.Time, tokenOfKey func(keyfile.Key) (fsm.ServiceToken, fsm.KeySum, error), mayRevive func(account string) bool) (c *fsm.ImportServiceTokens, result keyfile.Result) {
	c = &fsm.ImportServiceTokens{Receipts: true, Revive: r.Revive}
	names, sums := map[string]bool{}, map[fsm.KeySum]bool{}
	for i, k := range r.Keys {
		t, sum, err := tokenOfKey(k)
		if err == nil {
			switch code := state.CheckImport(&t); {
			case names[t.Account+"/"+t.Name] || sums[sum]:
				err = errors.New("an earlier key has the same name or the same hash")
			case code == fsm.Unchanged && importedKeyWorks(state, &t, now):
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
			case state.WasImported(sum) && !mayRevive(state.ImportedInto(sum)): // its holders would act as the new account
				err = errors.New("only an administrator can revive this key, because it is not known to have been in one of your accounts")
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
	c.UserManaged, result.Imported = slices.Compact(slices.Sorted(slices.Values(c.UserManaged))), len(c.Tokens)
	return c, result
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
	case !resource.WithinLimit(stored.Roles, wanted.Roles):
		return "", errors.New("the key is already imported, but is not narrowed to these roles" + advice)
	case !resource.WithinLimit(wanted.Roles, stored.Roles):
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
