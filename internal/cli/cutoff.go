package cli

import (
	"slices"
	"strings"
)

// ConfirmCutOff asks a person before a change that cuts off a caller of this week, according to the
// warnings of its dry run. It never asks a script.
func (p *Program) ConfirmCutOff(warnings []string) error {
	recent := func(warning string) bool { return strings.Contains(warning, " this week, and ") }
	if !slices.ContainsFunc(warnings, recent) || !IsTerminalIn(p.Stdin) || !IsTerminal(p.Stderr) {
		return nil
	}
	return p.Confirm("This cuts off callers of the last 7 days. Continue?", "skip the question with --yes")
}
