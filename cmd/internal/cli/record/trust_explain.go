package record

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/model/trust"
)

func trustExplainCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "explain [ACCOUNT]",
		Short: "Show why a JWT is accepted or refused",
		Long: `Compare a JWT with each trust of its issuer, or with those of one account, and show
whether it is accepted as a bearer token and in an exchange. The claims of an expired JWT
are compared too, and a single-use JWT is not used up.

    jeton trust explain apps/deploy --jwt-file job.jwt

The exit code is 1 if the JWT is refused both ways, or passes only as another account.`,
		Args: cobra.MatchAll(cobra.MaximumNArgs(1), func(cmd *cobra.Command, args []string) error {
			switch {
			case len(args) == 0:
				return nil
			case strings.HasPrefix(args[0], "eyJ"):
				return cli.UsageErrorf("give the JWT in --jwt-file or on stdin, because other users can see arguments")
			}
			return cli.AccountArg(cmd, args)
		}),
	}
	file := cmd.Flags().String("jwt-file", "-", "`file` with the JWT, - for stdin")
	output := cli.OutputFlag(cmd.Flags())
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		jwt, err := p.ReadToken(*file)
		if err != nil {
			return fmt.Errorf("--jwt-file: %w", err)
		}
		explanation, err := c.API.ExplainJWT(ctx, jetonclient.Secret(jwt), strings.Join(args, ""))
		if err := c.Explained(err); err != nil {
			return err
		}
		var e trust.Explanation
		if err := json.Unmarshal(explanation, &e); err != nil {
			return fmt.Errorf("cannot read the explanation: %w", err)
		}
		if err := p.Print(output, e, cli.Text(explanationText(e))); err != nil {
			return err
		}
		switch {
		case e.Exchange.Accepted:
		case !e.Bearer.Accepted:
			return cli.No.Errorf("the JWT is refused")
		case len(args) == 1 && e.Bearer.Account != args[0]:
			return cli.No.Errorf("the JWT is refused for %s", args[0])
		}
		return nil
	})
	return cmd
}

func explanationText(e trust.Explanation) string {
	var b strings.Builder
	line := func(format string, values ...any) {
		_, _ = io.WriteString(&b, cli.Visible(fmt.Sprintf(format, values...))+"\n")
	}
	line("Claims of the JWT:")
	for _, pointer := range slices.Sorted(maps.Keys(e.Claims)) {
		line("  %s = %s", claimName(pointer), strings.Join(e.Claims[pointer], ", "))
	}
	if len(e.Issuers) > 0 {
		line("")
	}
	for _, issuer := range e.Issuers {
		line("Issuer %s: %s", issuer.Name, cmp.Or(strings.Join(issuer.Problems, "; "), "the signature and the audience are valid"))
	}
	for _, t := range e.Trusts {
		result := "does not match"
		if t.Matches {
			result = "matches"
		}
		line("Trust %s/%s (issuer %s): %s", t.Account, t.Name, t.Issuer, result)
		for _, c := range t.Claims {
			switch {
			case c.Matches:
				line("  ok      %s = %s", c.Name, c.Expected)
			case len(c.Actual) == 0:
				line("  FAILED  %s: expected %q, but the JWT has no such value", c.Name, c.Expected)
			default:
				line("  FAILED  %s: expected %q, but the JWT has %q", c.Name, c.Expected, strings.Join(c.Actual, ", "))
			}
		}
	}
	if more := e.Count - len(e.Trusts); more > 0 {
		line("%d more trusts are no closer; name an account to see its trusts", more)
	}
	line("")
	line("As a bearer token: %s", verdictText(e.Bearer))
	line("In an exchange: %s", verdictText(e.Exchange))
	return b.String()
}

// claimName returns the name that --claim takes for a JSON pointer.
func claimName(pointer string) string {
	if name := strings.TrimPrefix(pointer, "/"); !strings.ContainsAny(name, "/~") {
		return name
	}
	return pointer
}

func verdictText(v trust.Verdict) string {
	if v.Accepted {
		return fmt.Sprintf("accepted as %s, by the trust %s", v.Account, v.Trust)
	}
	return "refused: " + v.Reason
}
