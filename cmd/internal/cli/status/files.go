package status

import (
	"context"
	"net/http"

	"jeton/cmd/internal/cli"
)

// compareFiles adds the comparison of the nodes' files, which needs no leader.
func (s *clusterStatus) compareFiles(ctx context.Context, c *cli.Client) {
	files, err := c.API.CompareFiles(ctx, "")
	switch {
	case err == nil:
		s.Files, s.Notes, s.Attention = &files, files.Notes, append(s.Attention, files.Warnings...)
	case cli.IsStatus(err, http.StatusBadRequest): // how a node refuses an unknown route
		s.Notes = []string{"the nodes' files were not compared; " + cli.UpgradeAdvice}
	case !cli.IsStatus(err, http.StatusNotFound): // a proxy may pass only some routes
		s.Attention = append(s.Attention, "the nodes' files were not compared: "+c.Explained(err).Error())
	}
}
