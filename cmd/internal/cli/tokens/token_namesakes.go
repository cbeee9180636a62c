package tokens

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"

	"jeton/cmd/internal/cli"
	"jeton/internal/remedy"
)

// The cluster does not know the nodes' file tokens, so a file token can have the name of a replicated token. A
// command about one token asks for file tokens after its change, which a node that hangs must not delay.

var errSurvivor = errors.New("a file token may still work, so --ignore-not-found does not let this command succeed")

// namesakes returns the file tokens of an account that have one of the names, each of the form ACCOUNT/NAME. The
// error says why there may be more.
func namesakes(ctx context.Context, c *cli.Client, account string, names []string) (found []TokenInfo, err error) {
	if !cli.Selection(account).NamesBuiltIn() {
		return nil, nil
	}
	wanted, match := setOf(names), ""
	if len(names) == 1 {
		match = names[0]
	}
	asked, err := tokensOf(ctx, c, account, match, func(t TokenInfo) error {
		if t.Type == "file" && wanted[t.qualifiedName()] {
			found = append(found, t)
		}
		return nil
	})
	if err == nil && asked.Failed > 0 {
		err = fmt.Errorf("%d of %d nodes did not answer", asked.Failed, asked.Total)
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

// warnAboutNamesake follows the creation of a token. If a node does not answer, 'jeton status' reports it later.
func warnAboutNamesake(ctx context.Context, p *cli.Program, c *cli.Client, name string) {
	found, _ := namesakes(ctx, c, path.Dir(name), []string{name})
	for _, t := range found {
		p.Notef("warning: %s", t.namesakeText())
	}
}

// warnAboutSurvivors warns about the file tokens that outlive the revocation of these names, or that may. It reports
// whether it has warned.
func warnAboutSurvivors(ctx context.Context, p *cli.Program, c *cli.Client, names []string) (warned bool) {
	for account, names := range byAccount(names) {
		found, err := namesakes(ctx, c, account, names)
		for _, t := range found {
			p.Partialf("warning: %s", t.namesakeText())
		}
		if err != nil {
			p.Partialf("warning: cannot tell whether %s also has a file token of that name: %v; check later with: %s", account, err, c.Command("jeton token list", "", account))
		}
		warned = warned || found != nil || err != nil
	}
	return warned
}
