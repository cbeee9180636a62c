package files

import (
	"context"

	"jeton/internal/system/localfile"
)

// This file lists the tokens in a node's service_tokens file.

// TokenNames returns the names of an account's file tokens, including the edit of a command that has just ended.
func TokenNames(ctx context.Context, store *TokenStore, account string) []string {
	localfile.CatchUp(ctx, store)
	return store.Current().Names(account)
}
