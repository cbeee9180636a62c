package cli_test

import (
	"cmp"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/program"
	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

const detailed = " --detailed-exit-codes"

// withoutClient matches the commands that do not send a user's credentials to a cluster. Every other command must
// keep the rules of this file.
var withoutClient = regexp.MustCompile(`^(dev|start|init|ready|join-secret|reset-password|service-tokens|users|node recover|backup inspect|backup decrypt|ca cert|version|docs|guard|proxy|enroll|login|logout|token renew)\b`)

// sampleArguments has arguments that name nothing, by the placeholder in a command's usage.
var sampleArguments = map[string]string{
	"ACCOUNT": "absent/web", "ACCOUNT/NAME": "absent/web/host1", "ACCOUNT[/NAME]": "absent/web/host1", "SERVICE": "absent/orders",
	"NAME": "absent", "ID...": "absent",
}

// sampleLines has what follows a command's name, for the commands that need more than sampleArguments.
func sampleLines(t *testing.T, backup string) map[string]string {
	file := func(text string) string { return testkit.TempFile(t, text) }
	return map[string]string{
		"account update":      "absent/web --description new",
		"apply":               "-f " + file("accounts: {absent/web: {}}"),
		"backup restore":      backup,
		"backup save":         filepath.Join(t.TempDir(), "saved"),
		"export":              "absent",
		"gateway":             "nginx --services absent/orders",
		"issuer create":       "absent --issuer-url https://127.0.0.1:1 --audience jeton --allow-private-addresses",
		"issuer update":       "absent --audience new",
		"node confirm-time":   time.Now().Format(time.DateOnly),
		"role update":         "absent --manage absent/*",
		"role-mapping create": "absent --group staff --role viewer",
		"role-mapping update": "absent --role viewer",
		"service callers":     "absent/orders",
		"service rules":       "absent/orders",
		"service extend":      "absent/orders absent --expires 4h",
		"service update":      "absent/orders --description new",
		"settings set":        "service_token.max_lifetime=90d",
		"token import":        file("account,name,value\nabsent/web,old,legacy_3f9a1c7e5b2d48a6c0e1\n"),
		"trust create":        "absent/web/main --issuer absent --claim sub=main",
		"trust explain":       "--jwt-file " + file(foreignJWT),
		"trust update":        "absent/web/main --claim sub=main",
		"user update":         "absent --role viewer",
	}
}

// clientCommand is a command, and a command line that it accepts.
type clientCommand struct {
	*cobra.Command
	name, line string
}

func clientCommands(admin commandtest.Operator) (all []clientCommand) {
	backup := filepath.Join(admin.TempDir(), "backup")
	admin.Must("backup", "save", backup)
	samples := sampleLines(admin.T, backup)
	for _, cmd := range allCommands(program.Root(&cli.Program{})) {
		name := strings.TrimPrefix(cmd.CommandPath(), "jeton ")
		if cmd.HasSubCommands() || withoutClient.MatchString(name) {
			continue
		}
		var arguments []string
		for _, placeholder := range strings.Fields(cmd.Use)[1:] {
			arguments = append(arguments, sampleArguments[placeholder])
		}
		all = append(all, clientCommand{cmd, name, name + " " + cmp.Or(samples[name], strings.Join(arguments, " "))})
	}
	if len(all) < 70 {
		admin.Fatalf("only %d commands were found", len(all))
	}
	return all
}

// wantOutcome runs a command line that must fail with 1, and with the code if exit codes are detailed.
func wantOutcome(at commandtest.Terminal, line string, code int) {
	at.Helper()
	plain, o := at.Do(line), at.Do(line+detailed)
	if plain.Code != exit.Failed || o.Code != code || o.Stdout != plain.Stdout {
		at.Errorf("jeton %s exits with %d and, with%s, with %d; want 1 and %d, and the same output:\n%s", line, plain.Code, detailed, o.Code, code, o.Text())
	}
}

func TestEveryCommandTellsARefusedCredentialFromAMissingCluster(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		gone := testkit.Serve(t, http.NotFoundHandler())
		gone.Close()
		for _, cmd := range clientCommands(admin) {
			wantOutcome(admin.With("JETON_PASSWORD=", "JETON_TOKEN=a-wrong-token"), cmd.line, exit.Denied)
			wantOutcome(admin.With("JETON_URL="+gone.URL), cmd.line, exit.Unavailable)
		}
	})
}

func TestEveryCommandOnOneRecordSaysThatItDoesNotExist(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		for _, cmd := range clientCommands(admin) {
			_, rest, _ := strings.Cut(cmd.line, cmd.name+" ")
			if strings.HasPrefix(rest, "absent") && cmd.Name() != "create" {
				wantOutcome(admin.Terminal, cmd.line, exit.NotFound)
			}
		}
	})
}

func TestEveryCreationSaysThatItsNameIsTaken(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		for _, cmd := range creations(admin) {
			admin.Succeeds(cmd.line + detailed)
			wantOutcome(admin.Terminal, cmd.line, exit.Conflict)
		}
	})
}

// creations returns the commands create, in an order in which they succeed.
func creations(admin commandtest.Operator) []clientCommand {
	admin.Succeeds("settings set oauth.issuer=https://jeton.example") // for the trust
	all := slices.DeleteFunc(clientCommands(admin), func(cmd clientCommand) bool { return cmd.Name() != "create" })
	trust := slices.IndexFunc(all, func(cmd clientCommand) bool { return cmd.name == "trust create" }) // it needs the issuer
	return slices.Concat(all[:trust], all[trust+1:], all[trust:trust+1])
}

func TestEveryDeletionCanRunAgain(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		var deletions []string
		for _, cmd := range slices.Backward(creations(admin)) {
			deletion, _, _ := cmd.Parent().Find([]string{"delete"})
			name := strings.Fields(cmd.line)[2]
			deletions = append(deletions, cmd.Parent().Name()+" "+deletion.Name()+" "+name+" --yes --ignore-not-found"+detailed)
		}
		for _, cmd := range creations(admin) {
			admin.Succeeds(cmd.line)
		}
		for _, line := range deletions {
			if o := admin.Succeeds(line); strings.Contains(o.Stderr, "--ignore-not-found") || !strings.Contains(o.Stdout, " was ") {
				t.Errorf("the first jeton %s: %+v", line, o)
			}
			if o := admin.Succeeds(line, "note: ignored because of --ignore-not-found"); o.Stdout != "" {
				t.Errorf("the second jeton %s prints %s", line, o.Stdout)
			}
			admin.Succeeds(line+" -o json", `"result": "not_found"`)
			admin.With("JETON_PASSWORD=", "JETON_TOKEN=a-wrong-token").Exits(exit.Denied, line)
		}
		for _, cmd := range clientCommands(admin) {
			if isDeletion := cmd.Name() == "delete" || cmd.HasAlias("delete"); isDeletion && cmd.Flag("ignore-not-found") == nil {
				t.Errorf("%s lacks --ignore-not-found: pass it to Program.Deletion", cmd.name)
			}
		}
		if len(deletions) < 8 {
			t.Errorf("only these deletions were found: %q", deletions)
		}
	})
}

// A script's unset variable makes a flag empty.
func TestAnEmptyAddressCredentialOrFileIsAUsageError(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		refused := admin.With("JETON_PASSWORD=", "JETON_TOKEN=a-wrong-token") // so that nothing changes
		for _, cmd := range clientCommands(admin) {
			check := func(f *pflag.Flag) {
				named := slices.Contains([]string{"FILE", "DIRECTORY", "URL", "TOKEN"}, cli.Placeholder(f)) || f.Name == "user"
				if !named || emptyIsAValue(cmd, f) {
					return
				}
				if o := refused.Do(cmd.line, "--"+f.Name, ""); o.Code != exit.Usage || !strings.Contains(o.Stderr, "--"+f.Name+" is empty") {
					t.Errorf("jeton %s --%s '' exits with %d: %s", cmd.line, f.Name, o.Code, o.Stderr)
				}
			}
			cmd.LocalFlags().VisitAll(check)
			cmd.InheritedFlags().VisitAll(check)
		}
		admin.With("JETON_URL=").Exits(exit.Usage, "whoami", "JETON_URL is empty")
		admin.With("JETON_URL=").Succeeds("whoami --url " + admin.Node.URL())
		for _, line := range []string{"start --join-file=", "start --config=", "dev --data=", "enroll dir --cacert=", "guard shop/orders --tls-cert=", "service-tokens list --config="} {
			admin.Exits(exit.Usage, line, "is empty")
		}
		for _, line := range []string{"join-secret", "backup save", "backup restore", "token import"} {
			admin.Has(admin.Do(line, ""), exit.Usage, "is empty")
		}
		admin.Succeeds("account create shop/web --description=")
	})
}

// emptyIsAValue reports whether the flag sets a field of a record, which an empty value clears.
func emptyIsAValue(cmd clientCommand, f *pflag.Flag) bool {
	isField := cmd.Parent().Name() == "service" || cmd.Parent().Name() == "issuer" || cmd.Parent().Name() == "role-mapping"
	return isField && cmd.LocalFlags().Lookup(f.Name) != nil && f.Name != "url"
}
