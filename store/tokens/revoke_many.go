package tokens

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/token"
)

// MaxDeletedTokens is the most names that DeleteServiceTokens takes.
const MaxDeletedTokens = 1000

// DeleteServiceTokens is DeleteServiceToken for several tokens, each named NAMESPACE/SERVICE/NAME. It reports for
// each name whether the token existed. If any name is invalid or forbidden, nothing is deleted. The caller needs the
// privilege even for its own token.
func (s *Service) DeleteServiceTokens(ctx context.Context, who auth.Identity, names []string) (found []bool, err error) {
	// The required action depends on the names, so a malformed request is authorized like a list of accounts.
	malformed := func(format string, number int) error {
		_, denial := s.core.AuthorizeList(ctx, who, account.ActionGetServiceAccounts)
		return cmp.Or[error](denial, &auth.ArgumentError{Reason: fmt.Sprintf(format, number)})
	}
	if len(names) == 0 || len(names) > MaxDeletedTokens {
		return nil, malformed("[names] must have 1 to %d tokens: for more, send several requests, or use `jeton token revoke --names-file`", MaxDeletedTokens)
	}
	deletions, accountsByAction := make([]fsm.DeleteServiceToken, len(names)), map[string][]string{}
	for i, name := range names {
		parts := strings.SplitN(name, "/", 3)
		if len(parts) < 3 || !token.ValidName(parts[0]) || !token.ValidName(parts[1]) || !token.ValidName(parts[2]) {
			return nil, malformed("nothing was revoked: [names][%d] must have the form NAMESPACE/SERVICE/NAME", i) // it may be a secret
		}
		deletions[i] = fsm.DeleteServiceToken{Account: parts[0] + "/" + parts[1], Name: parts[2]}
		action := account.TokenAction(parts[0], account.ActionDeleteServiceToken)
		accountsByAction[action] = append(accountsByAction[action], deletions[i].Account)
	}
	var accounts []string
	var perm auth.Permission
	for i, action := range slices.Sorted(maps.Keys(accountsByAction)) {
		claimed := auth.Unique(accountsByAction[action])
		next, err := s.core.AuthorizeAccounts(ctx, who, action, claimed...)
		if err != nil {
			return nil, err
		}
		if i > 0 {
			next = perm.And(next)
		}
		perm, accounts = next, append(accounts, claimed...)
	}
	if err := s.core.CheckTLS(featureDeleteToken); err != nil {
		return nil, err
	}
	return s.deleteBatch(ctx, perm, deletions, accounts)
}

// deleteBatch commits the authorized deletions of the accounts' tokens.
func (s *Service) deleteBatch(ctx context.Context, perm auth.Permission, deletions []fsm.DeleteServiceToken, accounts []string) (found []bool, err error) {
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return nil, err
	}
	found = make([]bool, len(deletions))
	commands, positions := effectiveDeletions(state, deletions)
	if commands != nil {
		// Concurrent batches would delay single changes, and push their outcomes out of the state machine's memory.
		done, err := s.batches.Take(ctx, s.core.Directory.Budgets(state).Of(deletions[positions[0]].Account).Name)
		if err != nil {
			return nil, auth.ErrOverloaded
		}
		defer done()
		commands, positions = effectiveDeletions(s.core.State.Current(), deletions) // an earlier turn may have had the same names
	}
	if commands == nil { // an interrupted request may have deleted them without waiting for the members
		return found, perm.Confirm(ctx, auth.Revocations{Accounts: accounts})
	}
	codes, err := perm.RevokeAll(ctx, commands, accounts)
	if err != nil {
		return nil, err
	}
	for i, code := range codes {
		found[positions[i]] = code == fsm.OK
	}
	return found, nil
}

// effectiveDeletions returns the first deletion of each existing token, and its position. Unknown and repeated names
// stay out of the log, because no budget limits how many of them a team can send.
func effectiveDeletions(state *fsm.State, deletions []fsm.DeleteServiceToken) (commands []fsm.Command, positions []int) {
	seen := map[fsm.DeleteServiceToken]bool{}
	for i, c := range deletions {
		if _, exists := state.ServiceToken(c.Account, c.Name); exists && !seen[c] {
			seen[c] = true
			commands, positions = append(commands, &c), append(positions, i)
		}
	}
	return commands, positions
}
