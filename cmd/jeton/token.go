package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"
)

func (p *program) tokenCommand() *cobra.Command {
	var f clientFlags
	cmd := p.group(&cobra.Command{Use: "token", Short: "Create, list, rotate and revoke the tokens of service accounts"},
		p.tokenCreateCommand(&f),
		p.tokenListCommand(&f),
		p.tokenRotateCommand(&f),
		p.tokenRevokeCommand(&f),
		p.tokenInspectCommand(&f),
	)
	f.register(cmd.PersistentFlags())
	return cmd
}

// credentialPath is the API path of the credentials of NAMESPACE/SERVICE.
func credentialPath(account string) string { return accountURL(account) + "/credential" }

// tokenPath is the API path of a token. Without a name, a POST chooses one.
func tokenPath(account, name string) string {
	path := credentialPath(account) + "/token"
	if name != "" {
		path += "/" + segment(name)
	}
	return path
}

func (p *program) tokenCreateCommand(f *clientFlags) *cobra.Command {
	var expires apiTime
	cmd := &cobra.Command{
		Use:   "create NAMESPACE/SERVICE [NAME]",
		Short: "Create a token and print its bearer value",
		Long: `Create a token, with a random name if you give none. Only its bearer value is printed to
stdout. It is not shown again.`,
		Args: cobra.MatchAll(cobra.RangeArgs(1, 2), accountArg),
	}
	cmd.Flags().Var(&expires, "expires", "`time` until the token expires, such as 12h or 90d (default never)")
	output := outputFlag(cmd.Flags(), "value", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		r := request{method: http.MethodPost, path: tokenPath(args[0], strings.Join(args[1:], ""))}
		if expires != "" {
			r.body = map[string]apiTime{"expiration": expires}
		}
		var answer json.RawMessage
		err := c.do(ctx, r, &answer)
		if isStatus(err, http.StatusConflict) && len(args) == 2 {
			err = fmt.Errorf("token %s/%s already exists; give it a new value with: %s", args[0], args[1], c.command("jeton token rotate", "", args...))
		}
		if err != nil {
			return missingOr(ctx, err, c.account, args[0])
		}
		return p.printToken(c, output, "created", args[0], answer)
	})
	return cmd
}

// printToken prints the response of the server, or only the value of the token.
func (p *program) printToken(c *client, output *choice, verb, account string, answer json.RawMessage) error {
	var response struct {
		Token struct {
			Name, Value string
			Expiration  int64
		}
		PreviousUntil int64 `json:"previous_secret_valid_until"`
	}
	if err := json.Unmarshal(answer, &response); err != nil || response.Token.Value == "" {
		return fmt.Errorf("the response of the server has no token")
	}
	name := account + "/" + response.Token.Name
	done := verb + " " + name
	if at := response.Token.Expiration; at != 0 {
		done += ", which expires " + minute(at)
	}
	if at := response.PreviousUntil; at != 0 {
		done += "; the old value works until " + minute(at)
	}
	err := p.print(output, answer, func(w io.Writer) error {
		p.notef("%s", done)
		_, err := fmt.Fprintln(w, visible(response.Token.Value))
		return err
	})
	if err != nil {
		return fmt.Errorf("token %s was %s, but its value could not be printed: %w; revoke every earlier value and get a new one with: %s",
			name, verb, err, c.command("jeton token rotate", "--grace 0", account, response.Token.Name))
	}
	return nil
}

func (p *program) tokenRotateCommand(f *clientFlags) *cobra.Command {
	var grace apiTime
	cmd := &cobra.Command{
		Use:   "rotate NAMESPACE/SERVICE NAME",
		Short: "Give a token a new value and print it",
		Long: `Give a token a new value. Only that is printed to stdout. It is not shown again.

The old value works until the end of --grace: replace it everywhere before. If the output
is lost, rotate again. That revokes the oldest value at once. The time at which the token
expires does not change.`,
		Args: cobra.MatchAll(cobra.ExactArgs(2), accountArg),
	}
	cmd.Flags().Var(&grace, "grace", "`time` for which the old value still works, such as 1h; 0 revokes it at once (default 24h)")
	output := outputFlag(cmd.Flags(), "value", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		r := request{method: http.MethodPost, path: tokenPath(args[0], args[1]) + "/_rotate"}
		if grace != "" {
			r.body = map[string]apiTime{"grace_period": grace}
		}
		var answer json.RawMessage
		err := missingOr(ctx, c.do(ctx, r, &answer), c.account, args[0])
		if isStatus(err, http.StatusNotFound) {
			err = fmt.Errorf("token %s/%s does not exist; create it with: %s", args[0], args[1], c.command("jeton token create", "", args...))
		}
		if err != nil {
			return err
		}
		return p.printToken(c, output, "rotated", args[0], answer)
	})
	return cmd
}

// minute formats Unix milliseconds.
func minute(millis int64) string { return time.UnixMilli(millis).Local().Format("2006-01-02 15:04") }

func (p *program) tokenRevokeCommand(f *clientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "revoke NAMESPACE/SERVICE NAME",
		Short: "Revoke a token permanently, on all nodes",
		Args:  cobra.MatchAll(cobra.ExactArgs(2), accountArg),
	}
	output := outputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		name := args[0] + "/" + args[1]
		err := missingOr(ctx, c.do(ctx, request{method: http.MethodDelete, path: tokenPath(args[0], args[1])}, nil), c.account, args[0])
		if isNotFound(err) {
			return fmt.Errorf("there is no token %s in the cluster (a file token is deleted on its node, with 'jeton service-tokens delete'); list the tokens with: %s", name, c.command("jeton token list", "", args[0]))
		}
		if err != nil {
			return err
		}
		return p.changed(output, name, "revoked")
	})
	return cmd
}

// isNotFound reports whether the response is {"found":false}, and not another 404.
func isNotFound(err error) bool {
	var refused *serverError
	var answer struct{ Found *bool }
	return errors.As(err, &refused) && refused.status == http.StatusNotFound &&
		json.Unmarshal(refused.body, &answer) == nil && answer.Found != nil
}
