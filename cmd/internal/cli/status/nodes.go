package status

import (
	"context"
	"net/http"
	"time"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/finding"
	"jeton/internal/person"
)

func clusterFacts(h jetonclient.Health, list jetonclient.Members) finding.Cluster {
	facts := finding.Cluster{Status: h.Status, Reason: h.Jeton.Reason, Warnings: list.Warnings}
	for _, m := range list.Nodes {
		n := finding.Node{Name: m.Name, State: m.State, Answers: m.Answers, AuditEnabled: m.AuditEnabled, Provider: (*person.ProviderStatus)(m.Provider)}
		if m.CertificateExpires != nil {
			expires, _ := time.Parse(time.RFC3339, *m.CertificateExpires) // zero stands for unknown
			n.CertificateExpires = cli.UnixMilli(expires)
		}
		facts.Nodes = append(facts.Nodes, n)
	}
	return facts
}

// compareFiles adds the comparison of the nodes' files, which needs no leader.
func (s *clusterStatus) compareFiles(ctx context.Context, c *cli.Client, facts *finding.Facts) {
	files, err := c.API.CompareFiles(ctx, "")
	switch {
	case err == nil:
		s.Files, facts.FileNotes, facts.FileWarnings = &files, files.Notes, files.Warnings
	case cli.IsStatus(err, http.StatusBadRequest): // how a node refuses an unknown route
		facts.FileNotes = []string{"the nodes' files were not compared; " + cli.UpgradeAdvice}
	case !cli.IsStatus(err, http.StatusNotFound): // a proxy may pass only some routes
		facts.Failed(finding.OfFiles, c.Explained(err).Error())
	}
}
