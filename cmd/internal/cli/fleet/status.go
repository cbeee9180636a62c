package fleet

import (
	"context"
	"net/http"

	"jeton/client"
	"jeton/cmd/internal/cli"
)

// Status is what jeton status says about the fleet.
type Status struct {
	Attention, Notes []string
	Warned           []string // as in client.Fleet
}

// StatusOf is empty if the user may not see the fleet, or the node's release has none.
func StatusOf(ctx context.Context, c *cli.Client) (s Status) {
	list, err := c.API.Fleet(ctx)
	switch cli.Status(err) {
	case http.StatusBadRequest, http.StatusForbidden, http.StatusNotFound:
		return s
	}
	if err != nil {
		s.Attention = []string{"the guards and proxies were not checked: " + c.Explained(err).Error()}
	}
	for _, f := range list.Findings {
		if f.Note {
			s.Notes = append(s.Notes, sentence(c, f))
		} else {
			s.Attention = append(s.Attention, sentence(c, f))
		}
	}
	s.Warned = list.Warned
	return s
}

func sentence(c *cli.Client, f client.FleetFinding) string {
	if f.Remedy.Command == "" {
		return f.Text
	}
	return f.Text + ": " + c.Command(f.Remedy.Command, f.Remedy.Flags, f.Remedy.Operands...)
}
