package record

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/httpapi/response"
	"jeton/internal/cli"
	"jeton/security/trust"
)

func TrustCommand(p *cli.Program) *cobra.Command {
	var f cli.ClientFlags
	cmd := p.Group(&cobra.Command{
		Use:   "trust",
		Short: "Let CI jobs and pods act as a service account, without a stored secret",
		Long: `Let CI jobs and pods act as a service account, without a stored secret. A trust names an
issuer, and the claims that a JWT of that issuer must have.`,
	},
		trustCreateCommand(p, &f),
		trustListCommand(p, &f),
		trustShowCommand(p, &f),
		trustDeleteCommand(p, &f),
		trustExplainCommand(p, &f),
	)
	f.Register(cmd.PersistentFlags())
	return cmd
}

var trustArgs = cobra.MatchAll(cobra.ExactArgs(2), cli.AccountArg)

func TrustURL(account, name string) string {
	return cli.CredentialPath(account) + "/trust/" + cli.Segment(name)
}

// getTrust returns one trust. The error is a *MissingError if it does not exist.
func getTrust(ctx context.Context, c *cli.Client, account, name string) (t trust.Info, err error) {
	if err = c.Do(ctx, cli.Request{Method: http.MethodGet, Path: TrustURL(account, name)}, &t); cli.IsStatus(err, http.StatusNotFound) {
		err = missingTrust(c, account, name)
	}
	return t, err
}

func missingTrust(c *cli.Client, account, name string) error {
	return &cli.MissingError{Kind: "trust", Name: account + "/" + name, Advice: "list those that do with: " + c.Command("jeton trust list", "", account)}
}

func trustCreateCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	given := jetonclient.Trust{Claims: map[string]string{}}
	cmd := &cobra.Command{
		Use:   "create NAMESPACE/SERVICE NAME",
		Short: "Create a trust",
		Long: `Create a trust. A JWT matches if it has all of the claims. A * in a value matches any
text, and a name that begins with / is a JSON pointer to a nested claim.

    jeton trust create apps/deploy main --issuer github --claim repository_id=42 --claim ref=refs/heads/main --claim event_name=push
    jeton trust create apps/shop pods --issuer cluster --claim sub=system:serviceaccount:shop:web

A trust that would admit strangers is refused.`,
		Args: trustArgs,
	}
	flags := cmd.Flags()
	flags.StringVar(&given.Issuer, "issuer", "", "`name` of the issuer")
	flags.Var(claimsFlag(given.Claims), "claim", "a claim that the JWT must have; repeat it")
	roleValues := flags.StringArray("role", nil, "limit the trust to this `role` of the account; repeat it, or separate several by commas (default all of its roles)")
	flags.BoolVar(&given.SingleUse, "single-use", false, "accept each JWT only once, in exchange for an access token")
	flags.StringVar(&given.Description, "description", "", "`text` that says what the trust is for")
	replace := flags.Bool("replace", false, "change a trust that exists, in what you give, and revoke what was obtained through it; --claim replaces all claims")
	output := cli.OutputFlag(flags, "text", "json")
	cmd.PreRunE = func(*cobra.Command, []string) error {
		if !*replace && (given.Issuer == "" || len(given.Claims) == 0) {
			return cli.UsageErrorf("a trust needs --issuer and at least one --claim")
		}
		return nil
	}
	cmd.RunE = p.WithClient(f, Updating(response.TrustRecord, func(ctx context.Context, c *cli.Client, args []string) error {
		account, name := args[0], args[1]
		t, err := c.API.Trust(ctx, account, name)
		if err = c.Explained(err); cli.IsStatus(err, http.StatusNotFound) {
			t, err = jetonclient.Trust{Account: account, Name: name}, missingTrust(c, account, name)
		}
		result, err := CreatedOrReplaced("trust", account+"/"+name, *replace, err)
		if err != nil {
			return err
		}
		if given.Roles, err = p.Roles(ctx, c, *roleValues, t.Roles); err != nil {
			return err
		}
		change(flags, "issuer", &t.Issuer, given.Issuer)
		change(flags, "claim", &t.Claims, given.Claims)
		change(flags, "role", &t.Roles, given.Roles)
		change(flags, "single-use", &t.SingleUse, given.SingleUse)
		change(flags, "description", &t.Description, given.Description)
		created, warnings, err := c.API.PutTrust(ctx, t)
		if err != nil {
			return cli.MissingOr(ctx, c.Explained(err), c.Account, account)
		}
		for _, warning := range warnings {
			p.Notef("warning: %s", warning)
		}
		if result, err = PutResult(created, result); err != nil {
			return err
		}
		warnForeignRoles(ctx, p, c, account, given.Roles)
		return p.Changed(output, account+"/"+name, result)
	}))
	return cmd
}

// warnForeignRoles names the roles of a trust that its account does not have. It may get them later.
func warnForeignRoles(ctx context.Context, p *cli.Program, c *cli.Client, account string, roles []string) {
	if len(roles) == 0 {
		return
	}
	a, err := c.Account(ctx, account)
	for _, role := range roles {
		if err == nil && !slices.Contains(a.Roles, role) {
			p.Notef("warning: account %s does not have the role %s, so the trust does not give it", account, cli.Visible(role))
		}
	}
}

// claimsFlag is the value of --claim.
type claimsFlag map[string]string

func (claimsFlag) Type() string { return "NAME=VALUE" }

func (c claimsFlag) String() string { return strings.Join(c.list(), " ") }

func (c claimsFlag) list() (claims []string) {
	for _, name := range slices.Sorted(maps.Keys(c)) {
		claims = append(claims, name+"="+c[name])
	}
	return claims
}

func (c claimsFlag) Set(text string) error {
	name, value, ok := strings.Cut(text, "=")
	if !ok {
		return fmt.Errorf("must have the form %s, such as repository_id=42", c.Type())
	}
	if _, twice := c[name]; twice {
		return fmt.Errorf("%s is given twice; all claims must match, so create a trust for each alternative", cli.Visible(name))
	}
	c[name] = value
	return nil
}

func trustListCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	var unused cli.APITime
	cmd := &cobra.Command{
		Use:   "list [NAMESPACE/SERVICE]",
		Short: "List the trusts of a service account, or of all accounts",
		Long: `List the trusts of a service account, or of all accounts.

Uses are recorded by the hour, and shown after about a minute.`,
		Args: cobra.MatchAll(cobra.MaximumNArgs(1), cli.AccountArg),
	}
	issuer := cmd.Flags().String("issuer", "", "list only the trusts of the issuer with this `name`")
	cmd.Flags().Var(&unused, "unused", "list only trusts that were neither used nor created within this `time`, such as 90d; at least 1h")
	output := cli.OutputFlag(cmd.Flags(), "table", "json")
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		account := strings.Join(args, "")
		list := cli.NewListing(p.Stdout, output, "trusts", trustHeader, trustRow)
		err := listed(ctx, c, jetonclient.TrustKind, jetonclient.Filter{Parent: account, Issuer: *issuer}, unused, list.Add)
		if err == nil && list.Count == 0 && account != "" {
			err = c.MissingAccount(ctx, account)
		}
		return list.Finish(err)
	})
	return cmd
}

var trustHeader = []string{"TRUST", "ISSUER", "ROLES", "LAST USED", "CLAIMS"}

func trustRow(t trust.Info) []string {
	return []string{t.Account + "/" + t.Name, t.Issuer, trustRoles(t), cli.UsedHour(t.LastUsed), claimsFlag(t.Claims).String()}
}

func trustRoles(t trust.Info) string {
	if t.Roles == nil {
		return "(all)"
	}
	return cmp.Or(cli.RoleList(t.Roles), "(none)")
}

func trustShowCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{Use: "show NAMESPACE/SERVICE NAME", Short: "Show one trust", Args: trustArgs}
	output := cli.OutputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		t, err := getTrust(ctx, c, args[0], args[1])
		if err != nil {
			return err
		}
		d := details{{"account", t.Account}, {"name", t.Name}, {"description", t.Description}, {"issuer", t.Issuer}}
		for _, claim := range claimsFlag(t.Claims).list() {
			d = append(d, [2]string{"claim", claim})
		}
		d = append(d, details{
			{"roles", trustRoles(t)}, {"single use", cli.YesNo(t.SingleUse)},
			{"created", cli.Minute(t.Created) + " by " + t.Creator.Principal}, {"last used", cmp.Or(cli.UsedHour(t.LastUsed), "not since it was created or changed")},
		}...)
		for _, warning := range t.Warnings {
			d = append(d, [2]string{"warning", warning})
		}
		return p.Print(output, t, d.write)
	})
	return cmd
}

func trustDeleteCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "delete NAMESPACE/SERVICE NAME",
		Short: "Delete a trust: no node accepts its JWTs, or what was obtained with them",
		Args:  trustArgs,
	}
	output := cli.OutputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		err := c.Explained(c.API.DeleteTrust(ctx, args[0], args[1]))
		if cli.IsNotFound(err) {
			err = missingTrust(c, args[0], args[1])
		}
		if err != nil {
			return err
		}
		return p.Changed(output, args[0]+"/"+args[1], "deleted")
	})
	return cmd
}

// trustsOf returns an account's trusts. There are none for a user who may not see them, and on a
// node whose release has no trusts.
func trustsOf(ctx context.Context, c *cli.Client, account string) (trusts []trust.Info, err error) {
	err = listed(ctx, c, jetonclient.TrustKind, jetonclient.Filter{Parent: account}, "", func(t trust.Info) error {
		trusts = append(trusts, t)
		return nil
	})
	return trusts, unlessUnavailable(err)
}

// unlessUnavailable drops the errors of a user who may not see issuers and trusts, and of a node
// whose release does not have them.
func unlessUnavailable(err error) error {
	for _, status := range []int{http.StatusBadRequest, http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed} {
		if cli.IsStatus(err, status) {
			return nil
		}
	}
	return err
}

// TrustStatus returns what needs attention among the issuers and trusts.
func TrustStatus(ctx context.Context, c *cli.Client) (attention []string) {
	issuers, unused := 0, 0
	err := listed(ctx, c, jetonclient.IssuerKind, jetonclient.Filter{}, "", func(i trust.IssuerInfo) error {
		issuers++
		switch show := c.Command("jeton issuer show", "", i.Name); i.Keys.State {
		case trust.Failing:
			attention = append(attention, fmt.Sprintf("the keys of issuer %s cannot be fetched, and its JWTs will be refused from %s; see: %s", i.Name, cli.Minute(i.Keys.Expires), show))
		case trust.Stale, trust.Missing:
			attention = append(attention, fmt.Sprintf("issuer %s has no usable keys, so its JWTs are refused; see: %s", i.Name, show))
		case trust.Pasted, trust.Pending, trust.Fresh:
		}
		return nil
	})
	days := fmt.Sprint(cli.UnusedDays, "d")
	if err == nil && issuers > 0 {
		err = listed(ctx, c, jetonclient.TrustKind, jetonclient.Filter{}, cli.APITime(days), func(trust.Info) error { unused++; return nil })
	}
	if unused > 0 {
		attention = append(attention, fmt.Sprintf("trusts that were not used for %s: %d; list them with: %s", days, unused, c.Command("jeton trust list", "--unused "+days)))
	}
	if err := unlessUnavailable(err); err != nil {
		attention = append(attention, "issuers and trusts are not shown: "+err.Error())
	}
	return attention
}
