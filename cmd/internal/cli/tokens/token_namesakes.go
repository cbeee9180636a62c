package tokens

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/model/remedy"
)

// The cluster does not know the nodes' file tokens, so a file token can have the name of a replicated token. A
// command about one token asks for file tokens after its change, which a node that hangs must not delay.

// namesakes returns the file tokens of an account that have one of the names, each of the form ACCOUNT/NAME. The
// error says why there may be more.
func namesakes(ctx context.Context, c *cli.Client, account string, names []string) (found []TokenInfo, err error) {
	if !cli.Selection(account).NamesBuiltIn() {
		return nil, nil
	}
	var report jetonclient.TokenReport
	wanted, match := setOf(names), ""
	if len(names) == 1 {
		match = names[0]
	}
	for _, err := range c.API.MatchingClusterTokens(ctx, account, match, &report) {
		if err != nil {
			return nil, c.Explained(err)
		}
	}
	err = yieldFileTokens(account, report.Files, func(t TokenInfo) error {
		if wanted[t.qualifiedName()] {
			found = append(found, t)
		}
		return nil
	})
	if report.Files.Asked.Failed > 0 {
		err = fmt.Errorf("%s did not answer", cli.Visible(strings.Join(report.Files.Unanswered, ", ")))
	}
	return found, err
}

func setOf(names []string) map[string]bool {
	set := make(map[string]bool, len(names))
	for _, name := range names {
		set[name] = true
	}
	return set
}

// namesakeText says where a file token works, and how to delete it.
func (t TokenInfo) namesakeText() string {
	return fmt.Sprintf("a file token named %s works on %s, and 'jeton token revoke' does not revoke it; delete it on each of those nodes with: %s",
		t.qualifiedName(), strings.Join(t.Nodes, ", "), remedy.DeleteFileToken(t.ServiceAccount, t.Name))
}

// warnAboutNamesake follows the creation of a token, for which a node checks only its own file. If another node
// does not answer, 'jeton status' reports it later.
func warnAboutNamesake(ctx context.Context, p *cli.Program, c *cli.Client, name string) {
	found, _ := namesakes(ctx, c, path.Dir(name), []string{name})
	for _, t := range found {
		p.Notef("warning: %s", t.namesakeText())
	}
}

// warnAboutSurvivors warns about the file tokens that outlive the revocation of these names, or that may. The command
// then fails.
func warnAboutSurvivors(ctx context.Context, p *cli.Program, c *cli.Client, names []string) {
	if noteSurvivors(ctx, p, c, names) {
		p.MarkPartial()
	}
}

// noteSurvivors is warnAboutSurvivors for a command that has delivered a secret, and so must succeed. It reports
// whether there may be such a token.
func noteSurvivors(ctx context.Context, p *cli.Program, c *cli.Client, names []string) (some bool) {
	for account, names := range byAccount(names) {
		found, err := namesakes(ctx, c, account, names)
		for _, t := range found {
			p.Notef("warning: %s", t.namesakeText())
		}
		if err != nil {
			p.Notef("warning: cannot tell whether %s also has a file token of that name: %v; check later with: %s", account, err, c.Command("jeton token list", "", account))
		}
		// A token that has revoked itself cannot ask, and no repetition could succeed.
		some = some || found != nil || (err != nil && !errors.Is(err, jetonclient.ErrUnauthenticated))
	}
	return some
}

// whyNotRotated returns the error of a rotation that has found no replicated token.
func whyNotRotated(ctx context.Context, c *cli.Client, account, name string, enroll bool) error {
	qualified := account + "/" + name
	switch found, err := namesakes(ctx, c, account, []string{qualified}); {
	case found != nil:
		return cli.NotFound.Errorf("%s is a file token on %s, which cannot be rotated; create a token with a different name, give it to the callers, and then run on each of those nodes: %s",
			qualified, strings.Join(found[0].Nodes, ", "), remedy.DeleteFileToken(account, name))
	case err != nil:
		return cli.NotFound.Errorf("token %s does not exist in the cluster, and a file token cannot be rotated; check the name in 'jeton token list'", qualified)
	}
	return cli.NotFound.Errorf("token %s does not exist; check the name in 'jeton token list', or create it with: %s", qualified, c.Command("jeton token create", enrollFlag(enroll), qualified))
}
