package record

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
)

func accountDeleteCommand(g *group) *cobra.Command {
	var force, dryRun bool
	var output *cli.Choice
	cmd := g.onRecord("delete", "Delete a service account", func(ctx context.Context, c *cli.Client, name string) error {
		if dryRun {
			return g.previewDeletion(ctx, c, output, name, force)
		}
		if err := g.deleteAccount(ctx, c, name, force); err != nil {
			return err
		}
		return g.p.Changed(output, name, "deleted")
	})
	cmd.Flags().BoolVar(&force, "force", false, "also revoke and delete its tokens and trusts; run it again if it is interrupted")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "list its tokens and trusts, and delete nothing")
	output = cli.OutputFlag(cmd.Flags())
	return g.asking(cmd)
}

// deletionPreview is the output of account delete --dry-run.
type deletionPreview struct {
	Name   string   `json:"name"`
	Tokens []string `json:"tokens"` // ACCOUNT/NAME
	Trusts []string `json:"trusts"`
}

func (d deletionPreview) write(w io.Writer) error {
	t := cli.Table{Header: []string{"KIND", "NAME"}, Rows: [][]string{{"account", d.Name}}}
	for _, name := range d.Tokens {
		t.Rows = append(t.Rows, []string{"token", name})
	}
	for _, name := range d.Trusts {
		t.Rows = append(t.Rows, []string{"trust", name})
	}
	return t.Write(w)
}

// previewDeletion lists what deleteAccount would delete, and fails where it would.
func (g *group) previewDeletion(ctx context.Context, c *cli.Client, output *cli.Choice, name string, force bool) (err error) {
	d := deletionPreview{Name: name, Trusts: []string{}}
	if d.Tokens, err = tokenNames(ctx, c, name); err != nil {
		return err
	}
	switch a, err := c.Account(ctx, name); {
	case cli.IsMissing(err) && force && len(d.Tokens) > 0: // an interrupted deletion has left them
	case cli.IsMissing(err):
		return cli.AlreadyGone(name, err)
	case err != nil:
		return err
	case a.BuiltIn:
		return fmt.Errorf("%s is a built-in account, which cannot be deleted; revoke its tokens with 'jeton token revoke'", name)
	}
	trusts, err := trustsOf(ctx, c, name)
	if err != nil {
		return err
	}
	for _, t := range trusts {
		d.Trusts = append(d.Trusts, t.Name)
	}
	checked, err := g.dryRun(ctx, c, name, nil)
	if err != nil {
		return err
	}
	g.warn(checked.Warnings)
	if err := g.p.Print(output, d, d.write); err != nil {
		return err
	}
	if !force && len(d.Tokens)+len(d.Trusts) > 0 {
		return cli.Conflict.Errorf("account %s has tokens or trusts, so deleting it needs --force; nothing was changed", name)
	}
	g.p.Notef("these would be deleted; nothing was changed")
	return nil
}

// deleteAccount deletes an account. Without force, it must have no tokens and no trusts.
func (g *group) deleteAccount(ctx context.Context, c *cli.Client, name string, force bool) error {
	checked, err := g.dryRun(ctx, c, name, nil)
	if err == nil && (force || checked.Tokens == nil) { // otherwise the node refuses
		err = g.confirm(checked)
	}
	if err != nil {
		return err
	}
	if force {
		return g.deleteAccountAndTokens(ctx, c, name)
	}
	err = c.Explained(c.API.DeleteAccount(ctx, name))
	if errors.Is(err, jetonclient.ErrNotFound) {
		return cli.AlreadyGone(name, c.WhyNoAccount(ctx, name))
	}
	if !cli.IsStatus(err, http.StatusBadRequest) {
		return err
	}
	const shown = 10
	tokens, e := firstTokens(ctx, c, name, shown+1)
	if e != nil {
		return err
	}
	if trusts, _ := trustsOf(ctx, c, name); len(trusts) > 0 {
		has := "trusts"
		if len(tokens) > 0 {
			has = "tokens and trusts"
		}
		return cli.Conflict.Errorf("account %s has %s; list the trusts with: %s; to delete it with them: %s", name, has, c.Command("jeton trust list", "", name), c.Command("jeton account delete", "--force", name))
	}
	if len(tokens) == 0 {
		return err
	}
	if len(tokens) > shown {
		tokens[shown] = "and more"
	}
	return cli.Conflict.Errorf("account %s has the tokens %s; to delete it with them: %s", name, strings.Join(tokens, ", "), c.Command("jeton account delete", "--force", name))
}

// deleteAccountAndTokens can be repeated after it was interrupted: no node accepts the tokens once
// the account is deleted, but until they are deleted too, the account cannot be created again.
func (g *group) deleteAccountAndTokens(ctx context.Context, c *cli.Client, name string) error {
	deleted := c.Explained(c.API.DeleteRecord(ctx, jetonclient.AccountKind, name, jetonclient.DeleteOptions{Force: true}))
	if deleted != nil && !cli.IsNotFound(deleted) {
		return deleted
	}
	switch count, err := g.deleteTokens(ctx, c, name); {
	case err != nil:
		return fmt.Errorf("account %s is deleted and no node accepts its tokens, but some of them may be left: %w; delete them with: %s", name, err, c.Command("jeton account delete", "--force", name))
	case deleted != nil && count == 0:
		return cli.AlreadyGone(name, c.Missing("account", name))
	}
	return nil
}

// deleteTokens deletes the account's index tokens, and returns how many there were.
func (g *group) deleteTokens(ctx context.Context, c *cli.Client, account string) (count int, err error) {
	names, err := tokenNames(ctx, c, account)
	if err == nil {
		_, err = g.p.RevokeTokens(ctx, c, names)
	}
	return len(names), err
}

// tokenNames returns the ACCOUNT/NAME of each index token of the account.
func tokenNames(ctx context.Context, c *cli.Client, account string) ([]string, error) {
	names := []string{} // [] and not null in JSON
	err := c.TokenNames(ctx, account, nil, func(name string) bool {
		names = append(names, account+"/"+name)
		return true
	})
	return names, err
}

// firstTokens returns the names of up to n index tokens of the account.
func firstTokens(ctx context.Context, c *cli.Client, account string, n int) (names []string, err error) {
	err = c.TokenNames(ctx, account, nil, func(name string) bool {
		names = append(names, name)
		return len(names) < n
	})
	return names, err
}
