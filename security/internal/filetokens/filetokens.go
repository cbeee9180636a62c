// Package filetokens lists the tokens in a node's service_tokens file.
package filetokens

import (
	"context"

	"jeton/internal/system/localfile"
	"jeton/security/tokenfile"
)

// Names returns the names of an account's file tokens, including the edit of a command that has just ended.
func Names(ctx context.Context, store *tokenfile.Store, account string) []string {
	localfile.CatchUp(ctx, store)
	return store.Current().Names(account)
}
