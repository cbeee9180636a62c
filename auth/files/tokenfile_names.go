package files

import (
	"context"

	"jeton/internal/system/localfile"
	"jeton/model/account"
)

// This file lists the tokens in a node's service_tokens file.

// TokenNames returns the names of an account's file tokens, including the edit of a command that has just ended.
func TokenNames(ctx context.Context, store *TokenStore, principal string) []string {
	if account.BuiltInNamed(principal) == nil { // checkTokenKey refuses its tokens, so the file need not be read
		return nil
	}
	localfile.CatchUp(ctx, store)
	return store.Current().Names(principal)
}
