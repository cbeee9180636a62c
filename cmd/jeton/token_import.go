package main

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"jeton/security/keyfile"
)

const (
	maxKeyFile       = 64 << 20
	maxShownMistakes = 50
)

func (p *program) tokenImportCommand(f *clientFlags) *cobra.Command {
	var how keyfile.Request
	cmd := &cobra.Command{
		Use:   "import FILE",
		Short: "Make tokens of the API keys of another system",
		Long: `Make tokens of the API keys in a CSV file, or in stdin for -. Their callers need no change.

The header names the columns account, name, and value or sha256 (hexadecimal). An optional
column expires has dates such as 2030-12-31, in UTC. The accounts must exist. Only hashes
leave this machine. A key with fewer than 20 characters is never accepted.

Nothing is imported from a file with an error. Importing a file again is safe: it skips
the keys that were imported before, even if they have been revoked or rotated since.`,
		Args: cobra.ExactArgs(1),
	}
	cmd.Flags().BoolVar(&how.DryRun, "dry-run", false, "check the file against the cluster, and import nothing")
	cmd.Flags().BoolVar(&how.Revive, "revive", false, "also import keys that were imported before and then revoked")
	output := outputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		content, err := p.readText(args[0], maxKeyFile)
		if err != nil {
			return err
		}
		rows, mistakes := keyfile.Parse(content)
		if mistakes != nil {
			return p.refuseKeys(mistakes)
		}
		if len(rows) == 0 {
			return fmt.Errorf("%s has no keys below its header", args[0])
		}
		// A request has room for only some keys, so all are checked before the first is imported.
		result, mistakes, err := c.importKeys(ctx, rows, keyfile.Request{DryRun: true, Revive: how.Revive})
		if err != nil {
			return err
		}
		if mistakes != nil {
			return p.refuseKeys(mistakes)
		}
		if !how.DryRun && result.Imported > 0 {
			if result, _, err = c.importKeys(ctx, rows, how); err != nil {
				return fmt.Errorf("%w\nat least %d keys were imported; run the same command again for the rest", err, result.Imported)
			}
		}
		if result.Retired > 0 {
			p.notef("skipped keys stay invalid: they were imported before, and then revoked or rotated; --revive imports revoked ones again")
		}
		verb := "imported"
		if how.DryRun {
			verb = "to import"
		}
		return p.print(output, result, text(fmt.Sprintf("%d %s, %d unchanged, %d skipped\n", result.Imported, verb, result.Unchanged, result.Retired)))
	})
	return cmd
}

// refuseKeys prints neighbouring rows with the same mistake as one line. Otherwise one wrongly
// formatted column would hide all other mistakes.
func (p *program) refuseKeys(mistakes []keyfile.RowError) error {
	for rest, shown := mistakes, 0; len(rest) > 0 && shown < maxShownMistakes; shown++ {
		first, n := rest[0], 1
		for n < len(rest) && rest[n] == (keyfile.RowError{Line: first.Line + n, Reason: first.Reason}) {
			n++
		}
		if n == 1 {
			p.notef("%s", first.Error())
		} else {
			p.notef("rows %d to %d: %s", first.Line, rest[n-1].Line, first.Reason)
		}
		rest = rest[n:]
	}
	return fmt.Errorf("nothing was imported; rows with an error: %d", len(mistakes))
}

// importKeys sends the rows in batches, and sums up the results, also of those before an error.
func (c *client) importKeys(ctx context.Context, rows []keyfile.Row, r keyfile.Request) (sum keyfile.Result, mistakes []keyfile.RowError, err error) {
	for batch := range slices.Chunk(rows, keyfile.MaxBatch) {
		r.Keys = make([]keyfile.Key, len(batch))
		for i, row := range batch {
			r.Keys[i] = row.Key
		}
		var result keyfile.Result
		if err := c.do(ctx, request{method: http.MethodPost, path: "/_security/service/_import", body: r, reads: r.DryRun}, &result); err != nil {
			return sum, nil, err
		}
		for _, problem := range result.Problems {
			if problem.Index < 0 || problem.Index >= len(batch) {
				return sum, nil, fmt.Errorf("the response of %s %w", c.where(), errNotExpected)
			}
			mistakes = append(mistakes, keyfile.RowError{Line: batch[problem.Index].Line, Reason: problem.Reason})
		}
		sum.Imported += result.Imported
		sum.Unchanged += result.Unchanged
		sum.Retired += result.Retired
	}
	return sum, mistakes, nil
}
