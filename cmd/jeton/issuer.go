package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"jeton/security/trust"
)

func (p *program) issuerCommand() *cobra.Command {
	var f clientFlags
	cmd := p.group(&cobra.Command{
		Use:   "issuer",
		Short: "Manage the platforms whose JWTs can stand in for a token",
		Long: `Manage the platforms whose JWTs can stand in for a token. An issuer alone admits nobody:
a trust says which of its workloads may act as which account.

    jeton issuer create github --preset github
    jeton trust create apps/deploy main --issuer github --claim repository_id=42 --claim ref=refs/heads/main --claim event_name=push`,
	},
		p.issuerCreateCommand(&f),
		p.issuerListCommand(&f),
		p.issuerShowCommand(&f),
		p.issuerRefreshCommand(&f),
		p.issuerDeleteCommand(&f),
	)
	f.register(cmd.PersistentFlags())
	return cmd
}

const issuersURL = "/_jeton/issuer"

func issuerURL(name string) string { return issuersURL + "/" + segment(name) }

// issuer returns one issuer. The error is a *missingError if it does not exist.
func (c *client) issuer(ctx context.Context, name string) (i trust.IssuerInfo, err error) {
	if err = c.do(ctx, request{method: http.MethodGet, path: issuerURL(name)}, &i); isStatus(err, http.StatusNotFound) {
		err = c.missing("issuer", name)
	}
	return i, err
}

func (p *program) issuerListCommand(f *clientFlags) *cobra.Command {
	var unused apiTime
	cmd := &cobra.Command{Use: "list", Short: "List the issuers", Args: cobra.NoArgs}
	cmd.Flags().Var(&unused, "unused", "list only issuers through which nothing was used or created within this `time`, such as 90d; at least 1h")
	output := outputFlag(cmd.Flags(), "table", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, _ []string) error {
		list := newListing(p.stdout, output, "issuers", []string{"NAME", "URL", "KEYS", "TRUSTS", "LAST USED"}, func(i trust.IssuerInfo) []string {
			return []string{i.Name, i.URL, string(i.Keys.State), strconv.Itoa(i.Trusts), usedHour(i.LastUsed)}
		})
		return list.finish(listed(ctx, c, issuersURL, "issuers", map[string]string{"unused_for": string(unused)}, list.add))
	})
	return cmd
}

// listed yields the elements of the array key in the response. Empty parameters are left out.
func listed[T any](ctx context.Context, c *client, path, key string, params map[string]string, yield func(T) error) error {
	query := url.Values{}
	for name, value := range params {
		if value != "" {
			query.Set(name, value)
		}
	}
	get := request{method: http.MethodGet, path: strings.TrimSuffix(path+"?"+query.Encode(), "?")}
	return c.readList(ctx, get, key, nil, func(r *jsonReader) error { return readElements(r, yield) })
}

// usedHour shows the whole hour of a last use. The API has its beginning, which may be before the
// credential was created.
func usedHour(millis int64) string {
	if millis == 0 {
		return ""
	}
	return minute(millis) + time.UnixMilli(millis).Add(time.Hour).Format("-15:04")
}

func (p *program) issuerShowCommand(f *clientFlags) *cobra.Command {
	cmd := &cobra.Command{Use: "show NAME", Short: "Show an issuer, its keys, and why they cannot be fetched", Args: cobra.ExactArgs(1)}
	output := outputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		i, err := c.issuer(ctx, args[0])
		if err != nil {
			return err
		}
		return p.print(output, i, issuerDetails(i).write)
	})
	return cmd
}

// details are the labels and values of one record. Those without a value are not written.
type details [][2]string

func (d details) write(w io.Writer) error {
	for _, line := range d {
		if line[1] != "" {
			fmt.Fprintf(w, "%-12s %s\n", line[0], visible(line[1]))
		}
	}
	return nil
}

func issuerDetails(i trust.IssuerInfo) details {
	d := details{
		{"name", i.Name}, {"url", i.URL}, {"preset", i.Preset}, {"audience", cmp.Or(i.ExpectedAudience, "none: oauth.issuer is not set")},
		{"keys", string(i.Keys.State)}, {"key ids", strings.Join(i.Keys.IDs, ", ")}, {"keys url", i.JWKSURL}, {"token file", i.BearerTokenFile},
	}
	if i.CA != "" {
		d = append(d, [2]string{"ca", "configured; -o json shows it"})
	}
	if i.AllowPrivate {
		d = append(d, [2]string{"addresses", "private ones are allowed"})
	}
	if i.Keys.Expires != 0 {
		d = append(d, [2]string{"fetched", minute(i.Keys.Confirmed) + ", usable until " + minute(i.Keys.Expires)})
	}
	if i.Keys.Error != "" {
		d = append(d, [2]string{"last error", minute(i.Keys.Failed) + ": " + i.Keys.Error})
	}
	return append(d, details{
		{"trusts", strconv.Itoa(i.Trusts)}, {"created", minute(i.Created) + " by " + i.Creator.Principal}, {"last used", cmp.Or(usedHour(i.LastUsed), "not by its present trusts")},
	}...)
}

func (p *program) issuerRefreshCommand(f *clientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "refresh NAME",
		Short: "Fetch an issuer's keys now",
		Long: `Fetch an issuer's keys now, and wait for the result. The leader also does that every five
minutes, and when a JWT names an unknown key.`,
		Args: cobra.ExactArgs(1),
	}
	output := outputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		before, err := c.issuer(ctx, args[0])
		if err != nil {
			return err
		}
		if err := c.do(ctx, request{method: http.MethodPost, path: issuerURL(args[0]) + "/_refresh"}, nil); err != nil {
			return err
		}
		if err := c.awaitFetch(ctx, args[0], before.Keys, 30*time.Second); err != nil {
			return err
		}
		return p.changed(output, args[0], "refreshed")
	})
	return cmd
}

// awaitFetch waits for a later fetch than those in before, and returns an error unless it succeeds.
func (c *client) awaitFetch(ctx context.Context, name string, before trust.KeysStatus, within time.Duration) error {
	for end := time.Now().Add(within); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		switch i, err := c.issuer(ctx, name); {
		case err != nil:
			return err
		case i.Keys.Error != "" && i.Keys.Failed != before.Failed:
			return fmt.Errorf("the leader cannot get the keys of %s, and keeps trying: %s", name, visible(i.Keys.Error))
		case i.Keys.State == trust.Fresh && i.Keys.Confirmed != before.Confirmed:
			return nil
		}
	}
	return fmt.Errorf("the leader has not fetched the keys of %s yet; see the result with: %s", name, c.command("jeton issuer show", "", name))
}

func (p *program) issuerDeleteCommand(f *clientFlags) *cobra.Command {
	cmd := &cobra.Command{Use: "delete NAME", Short: "Delete an issuer", Args: cobra.ExactArgs(1)}
	force := cmd.Flags().Bool("force", false, "also delete its trusts, and revoke what was obtained through them")
	output := outputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		name := args[0]
		err := c.do(ctx, request{method: http.MethodDelete, path: issuerURL(name) + "?force=" + strconv.FormatBool(*force)}, nil)
		if isNotFound(err) {
			return &missingError{"issuer", name, "list those that do with: " + c.command("jeton issuer list", "")}
		}
		if isStatus(err, http.StatusBadRequest) {
			if i, e := c.issuer(ctx, name); e == nil && i.Trusts > 0 {
				return fmt.Errorf("issuer %s has trusts; list them with: %s; to delete it with them: %s",
					name, c.command("jeton trust list", "--issuer "+name), c.command("jeton issuer delete", "--force", name))
			}
		}
		if err != nil {
			return err
		}
		return p.changed(output, name, "deleted")
	})
	return cmd
}
