package tokens

import (
	"context"
	"fmt"
	"slices"
	"strings"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
)

// compareFiles compares the account's file tokens, and marks in the views those that differ. It
// returns nil if the comparison is not available.
func compareFiles(ctx context.Context, c *cli.Client, account string, nodes []*nodeView) (*jetonclient.FileComparison, error) {
	files, err := c.API.CompareFiles(ctx, account)
	if err != nil {
		return nil, c.Explained(err)
	}
	for _, n := range nodes {
		n.differs, n.notCompared = map[string]string{}, slices.Contains(files.NotCompared, n.name)
		for _, e := range files.Entries {
			group := slices.IndexFunc(e.Groups, func(g []string) bool { return slices.Contains(g, n.name) })
			if len(e.Groups) > 1 && group >= 0 {
				n.differs[strings.TrimPrefix(e.Name, account+"/")] = fmt.Sprintf("differs #%d", group+1)
			}
		}
	}
	return &files, nil
}

// noteFiles explains the rows of file tokens. It must follow the table, which reads the views to their end.
func noteFiles(p *cli.Program, nodes []*nodeView, files *jetonclient.FileComparison, err error) {
	hasWarnings := err == nil && len(files.Warnings) > 0 // an invalid file may leave no row
	if !hasWarnings && !slices.ContainsFunc(nodes, func(n *nodeView) bool { return len(n.report.Files.ByName) > 0 || n.answers && n.notCompared }) {
		return
	}
	if err != nil {
		p.Notef("warning: only the names of the file tokens were compared: %v", err)
		return
	}
	for _, warning := range files.Warnings {
		p.Notef("warning: %s", cli.Visible(warning))
	}
	for _, note := range files.Notes {
		p.Notef("note: %s", cli.Visible(note))
	}
}
