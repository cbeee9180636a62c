package record

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"jeton/cmd/internal/cli"
	"jeton/model/service"
	"jeton/ops/finding"
)

// assessedService is the output of service list and service show.
type assessedService struct {
	shown[service.Service]
	status serviceStatus
}

// serviceStatus is what the commands add to the node's description of a service. A list has only the verdict.
type serviceStatus struct {
	finding.Verdict
	Findings finding.List    `json:"findings,omitempty"`
	Guards   []service.Guard `json:"guards,omitempty"` // nil if the node does not report guards
}

// activityTimeout is more than a node waits for a frozen node. After it, the states are unknown.
const activityTimeout = 5 * time.Second

// listServices streams the services in the order of their names, on which programs may rely. With urgentFirst, it
// holds back the services that have no critical finding.
func (g *group) listServices(ctx context.Context, c *cli.Client, selected cli.Selection, urgentFirst bool, add func(assessedService) error) error {
	var report finding.Report
	later := map[finding.Severity][]assessedService{}
	err := eachSelected(ctx, c, g.kind, selected, func(s shown[service.Service]) error {
		if report.Judge == nil {
			facts := g.serviceFacts(ctx, c, s, string(selected) == s.Name)
			if facts.Guards.MissingNodes != nil {
				g.p.Partialf("warning: the list of guards is incomplete: any guards at %s are missing", someOf(facts.Guards.MissingNodes))
			}
			report = c.Assess(facts)
		}
		verdict := report.Judge(finding.ServiceOf(s.Name, s.value))
		row := assessedService{s, serviceStatus{Verdict: verdict}}
		if !urgentFirst || verdict.Severity == finding.Critical {
			return add(row)
		}
		row.JSON = nil
		later[verdict.Severity] = append(later[verdict.Severity], row)
		return nil
	})
	for _, row := range slices.Concat(later[finding.Warning], later[""]) {
		err = cmp.Or(err, add(row))
	}
	return err
}

// serviceFacts returns the facts of one service, with the activity of all services unless alone is set.
// It warns about what it cannot read.
func (g *group) serviceFacts(ctx context.Context, c *cli.Client, s shown[service.Service], alone bool) finding.Facts {
	ctx, cancel := context.WithTimeoutCause(ctx, activityTimeout, fmt.Errorf("no response arrived within %s; see 'jeton status'", activityTimeout))
	defer cancel()
	facts := finding.Facts{Services: []finding.Service{finding.ServiceOf(s.Name, s.value)}}
	only := ""
	if alone {
		only = s.Name
	}
	readActivity(ctx, c, &facts, only)
	for _, f := range c.Assess(finding.Facts{Unread: facts.Unread}).Findings {
		g.p.Partialf("warning: %s", cli.Visible(f.Sentence()))
	}
	return facts
}

// MarshalJSON adds the members of the status to the node's description.
func (s assessedService) MarshalJSON() ([]byte, error) {
	status, err := json.Marshal(s.status)
	return fmt.Appendf(nil, "%s,%s", s.JSON[:bytes.LastIndexByte(s.JSON, '}')], bytes.TrimPrefix(status, []byte("{"))), err
}

func (s serviceStatus) writeGuards(w io.Writer) error {
	if s.Guards == nil {
		return nil
	}
	if fmt.Fprintln(w); len(s.Guards) == 0 {
		return cli.Text("No guard is known to be connected.\n")(w)
	}
	t := cli.Table{Header: []string{"GUARD", "NODE", "ADDRESS", "CONNECTED", "LEASE", "CACHED CREDENTIALS"}}
	for _, g := range s.Guards {
		lease := cli.YesNo(g.HasLease)
		if g.SuspendedUntil != 0 {
			lease = "suspended until " + cli.Minute(g.SuspendedUntil)
		}
		t.Rows = append(t.Rows, []string{g.Name, g.Node, g.Address, cli.Minute(g.Since), lease, strconv.Itoa(g.CachedCredentials)})
	}
	return t.Write(w)
}
