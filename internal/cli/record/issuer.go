package record

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/internal/cli"
	"jeton/security/trust"
)

func IssuerCommand(p *cli.Program) *cobra.Command {
	var f cli.ClientFlags
	cmd := p.Group(&cobra.Command{
		Use:   "issuer",
		Short: "Manage the platforms whose JWTs can stand in for a token",
		Long: `Manage the platforms whose JWTs can stand in for a token. An issuer alone admits nobody:
a trust says which of its workloads may act as which account.

    jeton issuer create github --preset github
    jeton trust create apps/deploy main --issuer github --claim repository_id=42 --claim ref=refs/heads/main --claim event_name=push`,
	},
		issuerCreateCommand(p, &f),
		issuerListCommand(p, &f),
		issuerShowCommand(p, &f),
		issuerRefreshCommand(p, &f),
		issuerDeleteCommand(p, &f),
	)
	f.Register(cmd.PersistentFlags())
	return cmd
}

const issuersURL = "/_jeton/issuer"

func IssuerURL(name string) string { return issuersURL + "/" + cli.Segment(name) }

// getIssuer returns one issuer. The error is a *MissingError if it does not exist.
func getIssuer(ctx context.Context, c *cli.Client, name string) (i trust.IssuerInfo, err error) {
	if err = c.Do(ctx, cli.Request{Method: http.MethodGet, Path: IssuerURL(name)}, &i); cli.IsStatus(err, http.StatusNotFound) {
		err = c.Missing("issuer", name)
	}
	return i, err
}

func issuerListCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	var unused cli.APITime
	cmd := &cobra.Command{Use: "list", Short: "List the issuers", Args: cobra.NoArgs}
	cmd.Flags().Var(&unused, "unused", "list only issuers through which nothing was used or created within this `time`, such as 90d; at least 1h")
	output := cli.OutputFlag(cmd.Flags(), "table", "json")
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, _ []string) error {
		list := cli.NewListing(p.Stdout, output, "issuers", []string{"NAME", "URL", "KEYS", "TRUSTS", "LAST USED"}, func(i trust.IssuerInfo) []string {
			return []string{i.Name, i.URL, string(i.Keys.State), strconv.Itoa(i.Trusts), cli.UsedHour(i.LastUsed)}
		})
		return list.Finish(listed(ctx, c, jetonclient.IssuerKind, jetonclient.Filter{}, unused, list.Add))
	})
	return cmd
}

// listed yields the records of a kind. If unused is a time, it yields only those that nobody has used for it.
func listed[T any](ctx context.Context, c *cli.Client, kind jetonclient.Kind, filter jetonclient.Filter, unused cli.APITime, yield func(T) error) error {
	if filter.UnusedFor = unused.Duration(); unused != "" && filter.UnusedFor == 0 { // to the client, 0 means all records
		return errors.New("--unused must be at least 1h: uses are recorded by the hour")
	}
	list := func(ctx context.Context) iter.Seq2[jetonclient.Description, error] {
		return c.API.DescribeRecords(ctx, kind, filter)
	}
	return cli.Each(ctx, c, list, func(d jetonclient.Description) error {
		var v T
		if err := json.Unmarshal(d.JSON, &v); err != nil {
			return err
		}
		return yield(v)
	})
}

func issuerShowCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{Use: "show NAME", Short: "Show an issuer, its keys, and why they cannot be fetched", Args: cobra.ExactArgs(1)}
	output := cli.OutputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		i, err := getIssuer(ctx, c, args[0])
		if err != nil {
			return err
		}
		return p.Print(output, i, issuerDetails(i).write)
	})
	return cmd
}

// details are the labels and values of one record. Those without a value are not written.
type details [][2]string

func (d details) write(w io.Writer) error {
	for _, line := range d {
		if line[1] != "" {
			fmt.Fprintf(w, "%-12s %s\n", line[0], cli.Visible(line[1]))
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
		d = append(d, [2]string{"fetched", cli.Minute(i.Keys.Confirmed) + ", usable until " + cli.Minute(i.Keys.Expires)})
	}
	if i.Keys.Error != "" {
		d = append(d, [2]string{"last error", cli.Minute(i.Keys.Failed) + ": " + i.Keys.Error})
	}
	return append(d, details{
		{"trusts", strconv.Itoa(i.Trusts)}, {"created", cli.Minute(i.Created) + " by " + i.Creator.Principal}, {"last used", cmp.Or(cli.UsedHour(i.LastUsed), "not by its present trusts")},
	}...)
}

func issuerRefreshCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "refresh NAME",
		Short: "Fetch an issuer's keys now",
		Long: `Fetch an issuer's keys now, and wait for the result. The leader also does that every five
minutes, and when a JWT names an unknown key.`,
		Args: cobra.ExactArgs(1),
	}
	output := cli.OutputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		before, err := getIssuer(ctx, c, args[0])
		if err != nil {
			return err
		}
		if err := c.Do(ctx, cli.Request{Method: http.MethodPost, Path: IssuerURL(args[0]) + "/_refresh"}, nil); err != nil {
			return err
		}
		if err := awaitFetch(ctx, c, args[0], before.Keys, 30*time.Second); err != nil {
			return err
		}
		return p.Changed(output, args[0], "refreshed")
	})
	return cmd
}

// awaitFetch waits for a later fetch than those in before, and returns an error unless it succeeds.
func awaitFetch(ctx context.Context, c *cli.Client, name string, before trust.KeysStatus, within time.Duration) error {
	for end := time.Now().Add(within); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		switch i, err := getIssuer(ctx, c, name); {
		case err != nil:
			return err
		case i.Keys.Error != "" && i.Keys.Failed != before.Failed:
			return fmt.Errorf("the leader cannot get the keys of %s, and keeps trying: %s", name, cli.Visible(i.Keys.Error))
		case i.Keys.State == trust.Fresh && i.Keys.Confirmed != before.Confirmed:
			return nil
		}
	}
	return fmt.Errorf("the leader has not fetched the keys of %s yet; see the result with: %s", name, c.Command("jeton issuer show", "", name))
}

func issuerDeleteCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{Use: "delete NAME", Short: "Delete an issuer", Args: cobra.ExactArgs(1)}
	force := cmd.Flags().Bool("force", false, "also delete its trusts, and revoke what was obtained through them")
	output := cli.OutputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		name := args[0]
		err := c.Do(ctx, cli.Request{Method: http.MethodDelete, Path: IssuerURL(name) + "?force=" + strconv.FormatBool(*force)}, nil)
		if cli.IsNotFound(err) {
			return &cli.MissingError{Kind: "issuer", Name: name, Advice: "list those that do with: " + c.Command("jeton issuer list", "")}
		}
		if cli.IsStatus(err, http.StatusBadRequest) {
			if i, e := getIssuer(ctx, c, name); e == nil && i.Trusts > 0 {
				return fmt.Errorf("issuer %s has trusts; list them with: %s; to delete it with them: %s",
					name, c.Command("jeton trust list", "--issuer "+name), c.Command("jeton issuer delete", "--force", name))
			}
		}
		if err != nil {
			return err
		}
		return p.Changed(output, name, "deleted")
	})
	return cmd
}
