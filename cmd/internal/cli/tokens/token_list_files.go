package tokens

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"

	jetonclient "jeton/client"
)

// addFileTokens completes a list of several accounts, whose route has only index tokens.
func (l *tokenListing) addFileTokens(ctx context.Context) error {
	if !l.selected.MayHaveBuiltIn() {
		return nil
	}
	accounts, err := l.c.API.BuiltInAccounts(ctx)
	if err != nil {
		return l.c.Explained(err)
	}
	files, errs := make([]jetonclient.FileTokens, len(accounts)), make([]error, len(accounts))
	var wg sync.WaitGroup
	for i, account := range accounts { // at the same time, because each request waits for an unreachable node
		wg.Go(func() { files[i], errs[i] = l.c.API.FileTokens(ctx, account) })
	}
	wg.Wait()
	var worst nodesAsked
	for i, account := range accounts {
		if err := cmp.Or(l.c.Explained(errs[i]), yieldFileTokens(account, files[i], l.add)); err != nil {
			return err
		}
		if files[i].Asked.Failed > worst.Failed {
			worst = files[i].Asked
		}
	}
	return l.noteSilent(worst)
}

// yieldFileTokens yields an account's file tokens, sorted by name.
func yieldFileTokens(account string, files jetonclient.FileTokens, yield func(TokenInfo) error) error {
	for _, name := range slices.Sorted(maps.Keys(files.ByName)) {
		if err := yield(TokenInfo{ServiceAccount: account, Name: name, Type: "file", Nodes: files.ByName[name].Nodes}); err != nil {
			return err
		}
	}
	return nil
}

// noteSilent says that the file tokens of some nodes are missing. It comes after the last row.
func (l *tokenListing) noteSilent(asked nodesAsked) error {
	if asked.Failed == 0 {
		return nil
	}
	if l.selected.MayHaveBuiltIn() {
		l.p.Partialf("jeton: %d of %d nodes did not answer; their file tokens are missing from this list", asked.Failed, asked.Total)
	}
	if l.JSON == nil {
		return nil
	}
	l.JSON.Close()
	return l.JSON.Value("failed_nodes", asked.Failed)
}
