package client

import (
	"context"
	"net/http"
)

func (c *FileComparison) complete() bool { return c.Entries != nil }

// CompareFiles says where the nodes' own files differ. Unless account is empty, it reports only
// the file tokens of that NAMESPACE/SERVICE.
func (c *Client) CompareFiles(ctx context.Context, account string) (FileComparison, error) {
	return fetch[FileComparison](ctx, c, http.MethodGet, withQuery("/_jeton/files", nonEmpty(map[string]string{"account": account})), nil)
}
