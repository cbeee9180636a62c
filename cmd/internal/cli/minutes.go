package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"jeton/internal/text/timevalue"
)

// checkDurationFlags runs CheckMinutes on every duration in the command's flags.
func (p *Program) checkDurationFlags(cmd *cobra.Command) (err error) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		isDuration := f.Value.Type() == "duration" || f.Value.Type() == "time" || f.Name == "outage" // a record's fields are strings
		if err != nil || !isDuration {
			return
		}
		var text string
		if text, err = p.CheckMinutes(cmd, "--"+f.Name, f.Value.String()); err == nil && text != f.Value.String() {
			err = f.Value.Set(text)
		}
	})
	return err
}

// CheckMinutes warns if a duration has a capital M, and asks a person unless --yes is given. It returns
// the duration with a lowercase m, so that the node does not repeat the warning.
func (p *Program) CheckMinutes(cmd *cobra.Command, where, text string) (string, error) {
	warning := timevalue.MinutesWarning(where, text)
	if warning == "" {
		return text, nil
	}
	p.Notef("warning: %s", warning)
	if yes, _ := cmd.Flags().GetBool("yes"); yes { // not every command has the flag
		return strings.ToLower(text), nil
	}
	return strings.ToLower(text), p.ConfirmMinutes()
}

// ConfirmMinutes asks a person after a warning about a capital M. It never asks a script.
func (p *Program) ConfirmMinutes() error {
	if !IsTerminalIn(p.Stdin) || !IsTerminal(p.Stderr) {
		return nil
	}
	return p.Confirm("Continue with minutes?", "write the duration with d for days, or with m for minutes")
}
