// Package apply has the commands apply and export.
package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"runtime/debug"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/apply"
	"jeton/cmd/internal/cli"
)

// applyMemory makes the garbage collector work harder above this size. Otherwise garbage would
// double the memory of the largest input, and exceed a container's 1 GiB.
const applyMemory = 640 << 20

type applyOptions struct {
	paths                     []string
	dryRun, check, prune, yes bool
	output                    *cli.Choice
}

func ApplyCommand(p *cli.Program) *cobra.Command {
	var f cli.ClientFlags
	var o applyOptions
	cmd := &cobra.Command{
		Use:   "apply -f FILE|DIRECTORY",
		Short: "Make roles, role mappings, issuers, accounts, trusts and services match YAML files",
		Long: `Make roles, role mappings, issuers, accounts, trusts and services match YAML files, which
hold no secret:

    roles:
      shop-read: {}
    accounts:
      shop/api:
        roles: [shop-read]
        trusts:
          main:
            issuer: github
            claims: {repository_id: 42, ref: refs/heads/main, event_name: push}

The command checks everything, prints its plan, and then makes the changes. It is safe to
repeat. 'jeton export' writes such a file for what the cluster has.

An account that has the key trusts loses the trusts that it does not list. Nothing else is
deleted without --prune. Roles and issuers are never deleted, and role mappings only if the
files have the section role_mappings. A disabled record stays disabled, unless its file has
enabled: true.`,
		PreRunE: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 { // also what a shell makes of -f *.yml
				return cli.UsageErrorf("put -f before each file, or name their directory with -f")
			}
			if len(o.paths) == 0 || slices.Contains(o.paths, "") {
				return cli.UsageErrorf("name a file or a directory with -f")
			}
			return nil
		},
	}
	flags := cmd.Flags()
	flags.StringArrayVarP(&o.paths, "file", "f", nil, "a `file`, a directory with .yml, .yaml and .json files, or - for stdin; repeat it for several")
	flags.BoolVar(&o.dryRun, "dry-run", false, "print the plan, and change nothing")
	flags.BoolVar(&o.check, "check", false, "print the plan, change nothing, and exit with 2 if there is a difference; needs only the privilege to read")
	flags.BoolVar(&o.prune, "prune", false, "in the namespaces of the files' accounts, delete all other accounts and trusts, and revoke their tokens; in those of the files' services, delete all other services; if the files have role_mappings, delete all other role mappings")
	flags.BoolVarP(&o.yes, "yes", "y", false, "do not ask before pruning, dropping a condition, or cutting off a recent caller")
	o.output = cli.OutputFlag(flags)
	f.Register(flags)
	cmd.RunE = p.WithClient(&f, func(ctx context.Context, c *cli.Client, _ []string) error { return runApply(ctx, p, c, o) })
	return cmd
}

// limitMemory sets applyMemory, unless GOMEMLIMIT is set.
func limitMemory() (restore func()) {
	previous := debug.SetMemoryLimit(-1)
	if previous == math.MaxInt64 {
		debug.SetMemoryLimit(applyMemory)
	}
	return func() { debug.SetMemoryLimit(previous) }
}

func runApply(ctx context.Context, p *cli.Program, c *cli.Client, o applyOptions) error {
	defer limitMemory()()
	cluster := newConfigAPI(c)
	plan, err := makePlan(ctx, p, cluster, o)
	if err != nil {
		return err
	}
	for _, warning := range plan.Warnings {
		p.Notef("warning: %s", warning)
	}
	if !o.dryRun && !o.check && len(plan.Steps) == 0 {
		if err := plan.Confirm(ctx, cluster.confirm); err != nil {
			return unconfirmed(err)
		}
	}
	if o.dryRun || o.check || len(plan.Steps) == 0 {
		if err := p.Print(o.output, plan, cli.Text(plan.String())); err != nil || !o.check || len(plan.Steps) == 0 {
			return err
		}
		return cli.ErrDrift
	}

	forPeople := p.Stdout
	if o.output.Value == "json" {
		forPeople = p.Stderr
	}
	if _, err := io.WriteString(forPeople, plan.String()); err != nil {
		return fmt.Errorf("cannot print the plan, and nothing was changed: %w", err)
	}
	if !o.yes {
		if err := confirm(p, plan, o.prune); err != nil {
			return err
		}
	}
	// The steps may revoke the caller's own credential, so this comes first. Its failure must not prevent them.
	doubt := unconfirmed(plan.Confirm(ctx, cluster.confirm))
	if err := cmp.Or(runPlan(ctx, p, plan, cluster), doubt); err != nil {
		if errors.Is(err, apply.ErrConflict) {
			err = cli.Conflict.Errorf("%w", err)
		}
		return errors.Join(err, p.Print(o.output, plan, cli.Text("")))
	}
	if err := p.Print(o.output, plan, cli.Text("Applied.\n")); err != nil {
		return fmt.Errorf("the plan was applied, but this result could not be printed: %w", err)
	}
	return nil
}

// unconfirmed words an error of Plan.Confirm, and returns nil for nil.
func unconfirmed(err error) error {
	if err == nil {
		return nil
	}
	return cli.Uncertain.Errorf("the cluster matches the files, but has not confirmed that earlier revocations have taken effect everywhere, so repeat the command: %w", err)
}

func makePlan(ctx context.Context, p *cli.Program, cluster configAPI, o applyOptions) (*apply.Plan, error) {
	input, err := readInput(p, o.paths)
	if err != nil {
		return nil, err
	}
	return planInput(ctx, cluster, input, o)
}

func readInput(p *cli.Program, paths []string) (input apply.Found, err error) {
	for _, path := range paths {
		found, err := inputFiles(p, path)
		if err = cmp.Or(err, input.Add(found)); err != nil {
			return apply.Found{}, fmt.Errorf("%w; nothing was changed", err)
		}
	}
	return input, nil
}

func planInput(ctx context.Context, cluster configAPI, input apply.Found, o applyOptions) (*apply.Plan, error) {
	options := apply.Options{Prune: o.prune, Found: input, CompareOnly: o.check, SimilarRole: cluster.client.SimilarRoles(ctx)}
	wanted, err := apply.Read(input.Files)
	if problems, ok := errors.AsType[apply.Problems](err); ok {
		err = problems.Complete(ctx, cluster, wanted, options)
	}
	if err != nil {
		return nil, err
	}
	plan, err := apply.Prepare(ctx, cluster, wanted, options)
	if err == nil && !o.check {
		err = checkOwnRoles(ctx, cluster.client, plan)
	}
	return plan, err
}

// checkOwnRoles refuses a plan that prunes all mappings that give the caller one of their roles.
func checkOwnRoles(ctx context.Context, c *cli.Client, plan *apply.Plan) error {
	var pruned []string
	for _, s := range plan.Steps {
		if s.Action == apply.Delete && s.Kind == apply.RoleMapping {
			pruned = append(pruned, s.Name)
		}
	}
	if pruned == nil {
		return nil
	}
	roles, through, err := c.RolesLostWithout(ctx, pruned...)
	if err != nil || roles == nil {
		return err
	}
	return fmt.Errorf("--prune would delete the role mapping %s, which gives you the role %s: add it to the files, "+
		"or apply them without --prune first if another mapping replaces it; nothing was changed", cli.Visible(through[0]), cli.Visible(roles[0]))
}

func inputFiles(p *cli.Program, path string) (apply.Found, error) {
	if path != "-" {
		return apply.Files(path)
	}
	data, name, err := p.ReadInput(path, apply.MaxSize)
	return apply.Found{Files: []apply.File{{Name: name, Data: data}}}, err
}

// confirm asks if the plan drops conditions, prunes records or cuts off callers. It returns nil for yes.
func confirm(p *cli.Program, plan *apply.Plan, prune bool) error {
	if slices.ContainsFunc(plan.Steps, func(s apply.Step) bool { return s.DroppedConditions != nil }) {
		if err := p.ConfirmMistake("the plan drops conditions, which can widen access", "add the conditions that it marks with DROPS to the files", false); err != nil {
			return err
		}
	}
	deletions := plan.Deletions()
	if !prune || deletions == "" {
		return p.ConfirmCutOff(plan.CutsOffRecentCaller)
	}
	question := fmt.Sprintf("This deletes %s, and revokes tokens (%d) for good. Continue?", deletions, plan.Count(apply.Delete, apply.Token))
	return p.Confirm(question, "in a pipeline, skip the question with --yes")
}

// runPlan lets the requests in flight finish after a signal, so that it can say what was done. A
// second signal stops the process at once.
func runPlan(ctx context.Context, p *cli.Program, plan *apply.Plan, cluster apply.Cluster) error {
	ctx, stop := cli.UntilSignal(ctx)
	defer stop()
	context.AfterFunc(ctx, stop)
	if !cli.IsTerminal(p.Stderr) {
		return plan.Run(ctx, cluster, func(int) {})
	}
	var shown time.Time
	defer fmt.Fprint(p.Stderr, "\r\x1b[K")
	return plan.Run(ctx, cluster, func(finished int) {
		if time.Since(shown) > 100*time.Millisecond {
			shown = time.Now()
			fmt.Fprintf(p.Stderr, "\rApplying: %d of %d", finished, len(plan.Steps))
		}
	})
}
