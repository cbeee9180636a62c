package apply

import (
	"context"

	"jeton/cmd/internal/apply"
	"jeton/cmd/internal/cli"
)

// Files is the input of -f, for a command that applies it to a cluster that it has yet to start.
type Files struct{ input apply.Found }

// ReadFiles reads the paths of -f as `jeton apply` does.
func ReadFiles(p *cli.Program, paths []string) (Files, error) {
	input, err := readInput(p, paths)
	return Files{input}, err
}

// Apply is `jeton apply --yes`, but prints only the warnings and not the plan, and nothing to standard output.
// The caller handles signals.
func (f Files) Apply(ctx context.Context, p *cli.Program, c *cli.Client) error {
	cluster := newConfigAPI(c)
	plan, err := planInput(ctx, cluster, f.input, applyOptions{})
	if err != nil {
		return err
	}
	for _, warning := range plan.Warnings {
		p.Notef("warning: %s", warning)
	}
	return plan.Run(ctx, cluster, func(int) {})
}
