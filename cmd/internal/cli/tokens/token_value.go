package tokens

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/system/localfile"
	"jeton/model/keyfile"
	"jeton/model/token"
)

// orByValue gives the command inspect or revoke a second form, which takes a token's value instead
// of the command's arguments.
func orByValue(p *cli.Program, f *cli.ClientFlags, cmd *cobra.Command) *cobra.Command {
	path := cmd.Flags().String("value-file", "", "`file` with a secret of any kind, or a text that has secrets; - for stdin")
	checkNames, byName := cmd.Args, cmd.RunE
	cmd.Example = "  jeton token " + cmd.Name() + " --value-file leaked.txt"
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		switch {
		case *path != "" && len(args) > 0:
			return errors.New("--value-file takes the place of the arguments: leave them out")
		case *path != "" && cli.IgnoresNotFound(cmd):
			return errors.New("--value-file refuses --ignore-not-found, because a truncated secret is not found either; revoke the token by its name")
		case *path != "" && cmd.Flags().Changed("dry-run"):
			return errors.New("--value-file has no dry run; to see whose secret it is, use 'jeton token inspect --value-file'")
		case *path != "":
			return nil
		case len(args) == 1 && looksLikeValue(args[0]):
			return errors.New("give a token's secret with --value-file FILE, or on stdin with --value-file -")
		}
		return checkNames(cmd, args)
	}
	byValue := p.WithClient(f, func(ctx context.Context, c *cli.Client, _ []string) error {
		return byValue(ctx, p, c, cmd.Name(), *path, cli.OutputOf(cmd))
	})
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *path == "" {
			return byName(cmd, args)
		}
		return byValue(cmd, args)
	}
	return cmd
}

// looksLikeValue reports whether an argument is a token, or could be an imported key and no account.
func looksLikeValue(arg string) bool {
	return token.Redact(arg) != arg || keyfile.Fits(arg) && !strings.Contains(arg, "/")
}

func byValue(ctx context.Context, p *cli.Program, c *cli.Client, verb, path string, output *cli.Choice) error {
	value, err := p.ReadWith(localfile.DecodeLeniently, path, cli.MaxSecretFile) // only the text around a secret can be outside of ASCII
	if err != nil {
		return err
	}
	ask := c.API.RevokeValue
	if verb == "inspect" {
		ask = c.API.InspectToken
	}
	first, err := ask(cli.MayNotChange(ctx), jetonclient.Secret(value))
	if err != nil {
		return c.Explained(err)
	}
	findings := append([]jetonclient.Finding{first}, first.Others...)
	var texts, revoked []string
	for _, f := range findings {
		texts = append(texts, findingText(f, verb == "inspect"))
		if f.Revoked && verb == "revoke" {
			c.MarkChanged()
			if !f.Previous && token.Kind(f.Kind) == token.KindService {
				revoked = append(revoked, f.Owner+"/"+f.Name)
			}
		}
	}
	defer warnAboutSurvivors(ctx, p, c, revoked)
	if err := p.Print(output, first, cli.Text(strings.Join(texts, "\n"))); err != nil {
		return err
	}
	for _, f := range findings {
		err = errors.Join(err, adviseAbout(p, c, f, verb))
	}
	return err
}

// adviseAbout prints what is left to do about one token. It returns an error unless the command has done its part.
func adviseAbout(p *cli.Program, c *cli.Client, f jetonclient.Finding, verb string) error {
	noteMissingUses(p, f.UsesMissingFrom)
	if len(f.DifferentNodes) > 0 {
		p.Notef("warning: the file token of this name has a different secret on %s; if they should accept this one, copy its line in service_tokens to them", cli.Visible(strings.Join(f.DifferentNodes, ", ")))
	}
	adviseAboutHolder(p, c, f)
	switch {
	case !f.Found && f.Advice != "":
		return cli.Uncertain.Errorf("some nodes did not answer, and may have this token; %s", cli.Visible(f.Advice))
	case f.NoToken: // not NotFound, which a script may take for a token that is gone
		return errors.New("this text has no token: nothing in it begins like one of Jeton's tokens, or is an imported key that you may see; " +
			"if you know which part is the secret, give only that part")
	case !f.Found:
		return cli.NotFound.Errorf("no token that you may see has this secret: it is already revoked, has expired, is incomplete, or belongs to another team or cluster")
	case f.Advice != "" && verb == "revoke":
		return cli.Uncertain.Errorf("%s", cli.Visible(f.Advice))
	case f.Advice != "":
		p.Notef("%s", cli.Visible(f.Advice))
	}
	return nil
}

// adviseAboutHolder says how to lock an attacker out of a token whose secret a machine makes.
func adviseAboutHolder(p *cli.Program, c *cli.Client, f jetonclient.Finding) {
	flags := strings.TrimSpace(enrollFlag(f.Enrolled) + " --grace 0")
	switch {
	case f.RenewedFrom != "":
		p.Notef("warning: this secret was renewed from %s, which has the token's current secret; unless that is its owner, rotate the token with %s", cli.Visible(f.RenewedFrom), flags)
	case !f.Enrolled || f.Previous:
	case f.Revoked:
		p.Notef("the token's machine is locked out; enroll it again with a string from: %s", c.Command("jeton token create", "--enroll", f.Owner+"/"+f.Name))
	default:
		p.Notef("an enrolled machine has this secret; if the secret has leaked, enroll the machine again with a string from: %s", c.Command("jeton token rotate", flags, f.Owner+"/"+f.Name))
	}
}

// findingText describes a finding. With gathered, the nodes were asked for their latest uses.
func findingText(f jetonclient.Finding, gathered bool) string {
	var b strings.Builder
	line := func(label, value string) {
		if value != "" {
			fmt.Fprintf(&b, "%-10s %s\n", label+":", cli.Visible(value))
		}
	}
	if !f.Found {
		line("Fingerprint", f.Fingerprint)
		return b.String()
	}
	at := func(millis int64) string {
		if millis == 0 {
			return ""
		}
		return cli.Minute(millis)
	}
	kind, used, state := strings.ReplaceAll(string(f.Kind), "_", " "), cmp.Or(at(f.LastUsed), "not recorded"), "not accepted"
	if f.Previous {
		kind += ", the secret before the last rotation"
	}
	if k := token.Kind(f.Kind); k == token.KindService || k == token.KindImported || k == token.KindJWT {
		unused := "never"
		if k == token.KindJWT {
			unused = "not since the trust was created or changed"
		}
		used = cmp.Or(cli.UsedHour(f.LastUsed), unused)
		if !gathered || f.UsesMissingFrom != nil {
			used += " (not counting the last minute)"
		}
	}
	switch {
	case f.Active:
		state = "valid"
	case f.Revoked:
		state = "revoked on all nodes"
	case f.Unanswered != nil:
		state = "unknown on " + strings.Join(f.Unanswered, ", ")
	case f.Expires != 0 && time.UnixMilli(f.Expires).Before(time.Now()):
		state += ", because it has expired"
	}
	line("Kind", kind)
	line("Owner", f.Owner)
	if token.Kind(f.Kind).IsOAuth() {
		line("Made from", f.Name)
	} else {
		line("Name", f.Name)
	}
	line("Nodes", strings.Join(f.Nodes, ", "))
	line("Created", at(f.Created))
	line("Expires", at(f.Expires))
	line("Last used", used)
	line("State", state)
	line("Fingerprint", f.Fingerprint)
	return b.String()
}
