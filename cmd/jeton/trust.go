package main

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
	"jeton/security/trust"
)

func (p *program) trustCommand() *cobra.Command {
	var f clientFlags
	cmd := p.group(&cobra.Command{
		Use:   "trust",
		Short: "Let CI jobs and pods act as a service account, without a stored secret",
		Long: `Let CI jobs and pods act as a service account, without a stored secret. A trust names an
issuer, and the claims that a JWT of that issuer must have.`,
	},
		p.trustCreateCommand(&f),
		p.trustListCommand(&f),
		p.trustShowCommand(&f),
		p.trustDeleteCommand(&f),
		p.trustExplainCommand(&f),
	)
	f.register(cmd.PersistentFlags())
	return cmd
}

var trustArgs = cobra.MatchAll(cobra.ExactArgs(2), accountArg)

// trustsURL is the API path of an account's trusts, or of all trusts if account is "".
func trustsURL(account string) string {
	if account == "" {
		return "/_security/service/_trusts"
	}
	return credentialPath(account) + "/trust"
}

func trustURL(account, name string) string { return trustsURL(account) + "/" + segment(name) }

// trust returns one trust. The error is a *missingError if it does not exist.
func (c *client) trust(ctx context.Context, account, name string) (t trust.Info, err error) {
	if err = c.do(ctx, request{method: http.MethodGet, path: trustURL(account, name)}, &t); isStatus(err, http.StatusNotFound) {
		err = c.missingTrust(account, name)
	}
	return t, err
}

func (c *client) missingTrust(account, name string) error {
	return &missingError{"trust", account + "/" + name, "list those that do with: " + c.command("jeton trust list", "", account)}
}

func (p *program) trustCreateCommand(f *clientFlags) *cobra.Command {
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
	output := outputFlag(flags, "text", "json")
	cmd.PreRunE = func(*cobra.Command, []string) error {
		if !*replace && (given.Issuer == "" || len(given.Claims) == 0) {
			return usageErrorf("a trust needs --issuer and at least one --claim")
		}
		return nil
	}
	cmd.RunE = p.withClient(f, updating(response.TrustRecord, func(ctx context.Context, c *client, args []string) error {
		account, name := args[0], args[1]
		t, err := c.api.Trust(ctx, account, name)
		if err = c.explained(err); isStatus(err, http.StatusNotFound) {
			t, err = jetonclient.Trust{Account: account, Name: name}, c.missingTrust(account, name)
		}
		result, err := createdOrReplaced("trust", account+"/"+name, *replace, err)
		if err != nil {
			return err
		}
		if given.Roles, err = p.roles(ctx, c, *roleValues, t.Roles); err != nil {
			return err
		}
		change(flags, "issuer", &t.Issuer, given.Issuer)
		change(flags, "claim", &t.Claims, given.Claims)
		change(flags, "role", &t.Roles, given.Roles)
		change(flags, "single-use", &t.SingleUse, given.SingleUse)
		change(flags, "description", &t.Description, given.Description)
		created, warnings, err := c.api.PutTrust(ctx, t)
		if err != nil {
			return missingOr(ctx, c.explained(err), c.account, account)
		}
		for _, warning := range warnings {
			p.notef("warning: %s", warning)
		}
		if result, err = putResult(created, result); err != nil {
			return err
		}
		p.warnForeignRoles(ctx, c, account, given.Roles)
		return p.changed(output, account+"/"+name, result)
	}))
	return cmd
}

// warnForeignRoles names the roles of a trust that its account does not have. It may get them later.
func (p *program) warnForeignRoles(ctx context.Context, c *client, account string, roles []string) {
	if len(roles) == 0 {
		return
	}
	a, err := c.account(ctx, account)
	for _, role := range roles {
		if err == nil && !slices.Contains(a.Roles, role) {
			p.notef("warning: account %s does not have the role %s, so the trust does not give it", account, visible(role))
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
		return fmt.Errorf("%s is given twice; all claims must match, so create a trust for each alternative", visible(name))
	}
	c[name] = value
	return nil
}

func (p *program) trustListCommand(f *clientFlags) *cobra.Command {
	var unused apiTime
	cmd := &cobra.Command{
		Use:   "list [NAMESPACE/SERVICE]",
		Short: "List the trusts of a service account, or of all accounts",
		Long: `List the trusts of a service account, or of all accounts.

Uses are recorded by the hour, and shown after about a minute.`,
		Args: cobra.MatchAll(cobra.MaximumNArgs(1), accountArg),
	}
	issuer := cmd.Flags().String("issuer", "", "list only the trusts of the issuer with this `name`")
	cmd.Flags().Var(&unused, "unused", "list only trusts that were neither used nor created within this `time`, such as 90d; at least 1h")
	output := outputFlag(cmd.Flags(), "table", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		account := strings.Join(args, "")
		list := newListing(p.stdout, output, "trusts", trustHeader, trustRow)
		err := listed(ctx, c, trustsURL(account), "trusts", map[string]string{"issuer": *issuer, "unused_for": string(unused)}, list.add)
		if err == nil && list.count == 0 && account != "" {
			err = c.missingAccount(ctx, account)
		}
		return list.finish(err)
	})
	return cmd
}

var trustHeader = []string{"TRUST", "ISSUER", "ROLES", "LAST USED", "CLAIMS"}

func trustRow(t trust.Info) []string {
	return []string{t.Account + "/" + t.Name, t.Issuer, trustRoles(t), usedHour(t.LastUsed), claimsFlag(t.Claims).String()}
}

func trustRoles(t trust.Info) string {
	if t.Roles == nil {
		return "(all)"
	}
	return cmp.Or(roleList(t.Roles), "(none)")
}

func (p *program) trustShowCommand(f *clientFlags) *cobra.Command {
	cmd := &cobra.Command{Use: "show NAMESPACE/SERVICE NAME", Short: "Show one trust", Args: trustArgs}
	output := outputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		t, err := c.trust(ctx, args[0], args[1])
		if err != nil {
			return err
		}
		d := details{{"account", t.Account}, {"name", t.Name}, {"description", t.Description}, {"issuer", t.Issuer}}
		for _, claim := range claimsFlag(t.Claims).list() {
			d = append(d, [2]string{"claim", claim})
		}
		d = append(d, details{
			{"roles", trustRoles(t)}, {"single use", yesNo(t.SingleUse)},
			{"created", minute(t.Created) + " by " + t.Creator.Principal}, {"last used", cmp.Or(usedHour(t.LastUsed), "not since it was created or changed")},
		}...)
		for _, warning := range t.Warnings {
			d = append(d, [2]string{"warning", warning})
		}
		return p.print(output, t, d.write)
	})
	return cmd
}

func (p *program) trustDeleteCommand(f *clientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "delete NAMESPACE/SERVICE NAME",
		Short: "Delete a trust: no node accepts its JWTs, or what was obtained with them",
		Args:  trustArgs,
	}
	output := outputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		err := c.explained(c.api.DeleteTrust(ctx, args[0], args[1]))
		if isNotFound(err) {
			err = c.missingTrust(args[0], args[1])
		}
		if err != nil {
			return err
		}
		return p.changed(output, args[0]+"/"+args[1], "deleted")
	})
	return cmd
}

// trustsOf returns an account's trusts. There are none for a user who may not see them, and on a
// node whose release has no trusts.
func (c *client) trustsOf(ctx context.Context, account string) (trusts []trust.Info, err error) {
	err = listed(ctx, c, trustsURL(account), "trusts", nil, func(t trust.Info) error {
		trusts = append(trusts, t)
		return nil
	})
	return trusts, unlessUnavailable(err)
}

// unlessUnavailable drops the errors of a user who may not see issuers and trusts, and of a node
// whose release does not have them.
func unlessUnavailable(err error) error {
	for _, status := range []int{http.StatusBadRequest, http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed} {
		if isStatus(err, status) {
			return nil
		}
	}
	return err
}

// trustStatus returns what needs attention among the issuers and trusts.
func (c *client) trustStatus(ctx context.Context) (attention []string) {
	issuers, unused := 0, 0
	err := listed(ctx, c, issuersURL, "issuers", nil, func(i trust.IssuerInfo) error {
		issuers++
		switch show := c.command("jeton issuer show", "", i.Name); i.Keys.State {
		case trust.Failing:
			attention = append(attention, fmt.Sprintf("the keys of issuer %s cannot be fetched, and its JWTs will be refused from %s; see: %s", i.Name, minute(i.Keys.Expires), show))
		case trust.Stale, trust.Missing:
			attention = append(attention, fmt.Sprintf("issuer %s has no usable keys, so its JWTs are refused; see: %s", i.Name, show))
		case trust.Pasted, trust.Pending, trust.Fresh:
		}
		return nil
	})
	days := fmt.Sprint(unusedDays, "d")
	if err == nil && issuers > 0 {
		err = listed(ctx, c, trustsURL(""), "trusts", map[string]string{"unused_for": days}, func(trust.Info) error { unused++; return nil })
	}
	if unused > 0 {
		attention = append(attention, fmt.Sprintf("trusts that were not used for %s: %d; list them with: %s", days, unused, c.command("jeton trust list", "--unused "+days)))
	}
	if err := unlessUnavailable(err); err != nil {
		attention = append(attention, "issuers and trusts are not shown: "+err.Error())
	}
	return attention
}
