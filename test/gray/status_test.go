//go:build linux

package gray

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"jeton/client"
	"jeton/internal/testing/programtest"
)

// sample is one result of `jeton status`.
type sample struct {
	operation
	Status, Leader string
	Nodes          []client.Member
	Findings       []finding // only those that name a node
	late           bool      // it had node_late, which is left out because it describes the computer that runs the test
}

type finding struct{ Code, Node, Title, Cause string }

func (c *cluster) status(nodes []*node) (s sample) {
	ctx, cancel := context.WithTimeout(c.t.Context(), patience)
	defer cancel()
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, c.program, "status", "-o", "json")
	cmd.Env = []string{"JETON_URL=" + urls(nodes), "JETON_CACERT=" + c.caFile(), "JETON_USER=elastic", "JETON_PASSWORD=" + programtest.Password}
	cmd.Stderr = &stderr
	out, exit := cmd.Output()
	if err := json.Unmarshal(out, &s); err != nil {
		s.err = fmt.Errorf("no report: %w: %s", cmp.Or(ctx.Err(), exit, err), strings.TrimSpace(stderr.String()))
	}
	isLate := func(f finding) bool { return f.Code == "node_late" }
	s.late = slices.ContainsFunc(s.Findings, isLate)
	s.Findings = slices.DeleteFunc(s.Findings, func(f finding) bool { return f.Node == "" || isLate(f) })
	return s
}

func (s sample) names(n *node, codes []string) bool {
	return slices.ContainsFunc(s.Findings, func(f finding) bool { return f.Node == n.Name && slices.Contains(codes, f.Code) })
}

func (s sample) String() string {
	if s.err != nil {
		return s.operation.String()
	}
	return fmt.Sprintf("%s: %s, leader %q, findings %q", s.operation, s.Status, s.Leader, s.Findings)
}
