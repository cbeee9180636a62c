package identity

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/httpapi/response"
	"jeton/internal/text/shell"
	"jeton/model/token"
)

type options struct {
	dir, urls, caFile string
	replace           bool
}

// result is the output of -o json.
type result struct {
	Token      string `json:"token"` // NAMESPACE/SERVICE/NAME
	Directory  string `json:"directory"`
	Enrolled   bool   `json:"enrolled"`             // false if an earlier run has done it
	Expiration int64  `json:"expiration,omitempty"` // of the first value, in Unix milliseconds
}

// Command returns the command enroll.
func Command(p *cli.Program) *cobra.Command {
	var o options
	cmd := &cobra.Command{
		Use:   "enroll DIRECTORY",
		Short: "Give this machine a token that nobody has seen, with an enrollment string",
		Long: `Read an enrollment string from the terminal or stdin, and write a directory with the nodes'
addresses, their CA and a token. This machine makes the token's secret, so nobody sees it.
'jeton guard', 'jeton proxy' and 'jeton token renew' then need only --identity DIRECTORY.

The string comes from 'jeton token create --enroll' or 'jeton token rotate --enroll'. It works for
one directory. Repeating the command with the same string and directory is safe, also after a crash.

The command refuses a different cluster's string for a directory that works, unless it gets
--replace. Running guards and proxies then follow.

Run the command as the user who will use the directory, or as root if that user owns it already.
It ignores JETON_URL and JETON_CACERT.`,
		Example: `  jeton token create shop/web/host1 --enroll | ssh host1 jeton enroll shop-web`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 || args[0] == "" || token.HasSecret(args[0]) {
				return errors.New("name one directory, and give the enrollment string on stdin, where other users cannot see it")
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&o.urls, "url", "", "`URL` of any node, or of several, separated by commas, instead of those in the string")
	cmd.Flags().StringVar(&o.caFile, "cacert", "", "`file` with the CA certificates to trust, instead of those in the string")
	cmd.Flags().BoolVar(&o.replace, "replace", false, "replace a working identity of a different cluster, or a different token")
	output := cli.OutputFlag(cmd.Flags())
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		o.dir = args[0]
		r, err := enroll(cmd.Context(), p, o)
		if err != nil {
			return err
		}
		text := fmt.Sprintf("%s is already enrolled as %s with this string, so nothing was changed; to check its token, run: %s\n",
			r.Directory, r.Token, shell.Command("jeton token renew --identity", r.Directory))
		if r.Enrolled {
			text = fmt.Sprintf("enrolled %s in %s; the token expires %s unless it is renewed\n", r.Token, r.Directory, cli.Minute(r.Expiration))
		}
		return p.Print(output, r, cli.Text(text))
	}
	return cmd
}

func enroll(ctx context.Context, p *cli.Program, o options) (result, error) {
	e, err := readString(p)
	if err != nil {
		return result{}, err
	}
	cas, err := trustedCAs(e, o.caFile)
	if err != nil {
		return result{}, err
	}
	if o.urls != "" {
		e.URLs = splitURLs(o.urls)
	}
	c, err := p.ClientAt(e.URLs, cas.encode())
	if err != nil {
		return result{}, err
	}
	r := result{Token: e.QualifiedName(), Directory: o.dir}
	cannotUse := func(err error) error { return fmt.Errorf("cannot use %s, and nothing was changed: %w", o.dir, err) }
	dir, err := openDirectory(p, o.dir, e, o.replace)
	if err != nil {
		return r, cannotUse(err)
	}
	if dir.finished {
		return r, nil
	}
	cluster, err := c.API.LoginInfo(ctx)
	if err != nil {
		return r, explained(c, err)
	}
	same, err := dir.checkCluster(ctx, p, cluster.ClusterUUID, cas)
	if err != nil {
		return r, cannotUse(err)
	}
	if err := dir.beginAttempt(); err != nil {
		return r, cannotUse(err)
	}
	if dir.finished { // by a concurrent run
		return r, nil
	}
	status, err := send(p.MayChange(ctx), c, e, dir.value.Secret)
	if err != nil {
		dir.dropIfRefused(err)
		return r, explained(c, err)
	}
	stated, _, _ := fetchMembers(ctx, c.API, dir.value) // otherwise the first update records the members
	if err := dir.finish(p, usableURLs(ctx, p, c), cas, record{UUID: cluster.ClusterUUID, Members: stated.Members}, same); err != nil {
		return r, fmt.Errorf("the cluster has accepted the string, but %s may be incomplete: %w; correct that, and run the command again with the same string", o.dir, err)
	}
	r.Enrolled, r.Expiration = true, status.Expiration
	return r, nil
}

// send asks the cluster to accept the secret, of which it sends only the hash.
func send(ctx context.Context, c *cli.Client, e token.Enrollment, secret token.Secret) (status response.Renewal, err error) {
	body, _ := json.Marshal(map[string]string{"enrollment_string": e.Encode(), "hash": token.HashRepeatably(secret).Text()}) // strings cannot fail
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "/_jeton/enrollment", bytes.NewReader(body))
	if err != nil {
		return status, err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header["Idempotency-Key"] = nil // if a node fails, the next one may be asked
	resp, err := c.API.Do(req)
	if err != nil {
		return status, err
	}
	defer resp.Body.Close()
	// A proxy's login page also has the status 200.
	if json.NewDecoder(resp.Body).Decode(&status) != nil || !status.Renewable {
		return status, fmt.Errorf("the response of %s %w", c.Base(), cli.ErrNotExpected)
	}
	return status, nil
}

// explained says what to do after a failure. The usual advice names variables that this command ignores.
func explained(c *cli.Client, err error) error {
	refused, responded := errors.AsType[*client.Error](err)
	switch {
	case responded && refused.Type == "invalid_grant":
		return cli.Denied.Errorf("%s", cli.Visible(refused.Reason))
	case !responded && errors.As(err, new(x509.UnknownAuthorityError)):
		return errors.New("the CA in the string does not verify the nodes; if the cluster's CA was replaced, get a new string with 'jeton token rotate --enroll', " +
			"and otherwise give the nodes' CA with --cacert")
	}
	advice := "run the command again with the same string, which is safe even if this request has arrived"
	if !responded {
		advice += "; if the addresses in the string are outdated, name a current node with --url"
	}
	return fmt.Errorf("%w\n%s", c.Explained(err), advice)
}
