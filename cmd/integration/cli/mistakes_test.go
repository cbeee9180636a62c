package cli_test

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/program"
	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// typed splits a command line as a shell does, with single quotes only.
func typed(line string) (words []string) {
	for _, word := range regexp.MustCompile(`'[^']*'|\S+`).FindAllString(line, -1) {
		words = append(words, strings.Trim(word, "'"))
	}
	return words
}

func TestAWrongCommandLineNamesTheMistake(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const create = "service create shop/a "
		for _, mistake := range [][2]string{
			{"audit --since yesterday", `invalid value "yesterday" for --since: must be a duration`},
			{"audit --since -1", "must not be negative"},
			{"ready --timeout 99999w", "longer than 292 years"},
			{"ready --timeout 6M", "minutes or months"},
			{"token create a/b --expires '2127-06-01 14:00 XYZ'", "unknown time zone"},
			{"audit --since '2 months ago'", `"2 months ago"`},
			{"audit --since Yesterday", `"Yesterday"`},
			{"audit --since 'three months ago'", `"three months ago"`},
			{"service Rename", `"Rename"`},
			{create + "--rule 'web: Accounts=shop/web'", `"web: Accounts=shop/web" for --rule: "Accounts" is not a key`},
			{create + "--rule 'web: ACCOUNTS=shop/web'", `"ACCOUNTS" is not a key`},
			{"token revoke shop/web/a shop/web/b", "nothing was changed; run the command once for each"},
			{"token revoke shop/web/a --output json shop/web/b", "run the command once for each"},
			{"export shop -o shop.yml", "> FILE"},
			{"gateway nginx shop/orders", "--services NAME"},
			{"account create prod/shop/web", "must have the form NAMESPACE/NAME"},
			{"join", "'jeton start --join TOKEN'"},
			{"node join node3", "'jeton start --join TOKEN'"},
			{"token credentials", "did you mean 'jeton token inspect'?"},
			{"settings unset auth.lease", "settings set NAME="},
			{"guard a/b --public /healthz", "service update --public"},
			{"audit --since", "--since needs a value, as in --since TIME"},
			{"audit -since 2h", "did you mean '--since TIME'?"},
			{"audit --acount a", "did you mean '--account ACCOUNT'?"},
			{"audit --follow", "flags are: --account, --action"},
			{"audit shop/web", `unexpected argument "shop/web"`},
			{"service rename a b", `unknown command "rename"`},
			{"guard", "SERVICE is missing\nSERVICE is a service, such as shop/orders."},
			{"guard a/b --listen http://localhost:8080", `"http://localhost:8080"`},
			{"login https://jeton.example", "--url"},
			{"dev --log-level verbose", "must be one of error, warn"},
			{`role create a --manage a"b`, "stray double quote"},
			{"dev --http-port 70000", "from 0 to 65535"},
			{"token create a/b --name c", "give NAME as an argument"},
			{"token create a/b --expires --renewable", "--expires needs a value"},
			{"token create a/b --expires 1999-06-01", `"1999-06-01" for --expires: must be in the future`},
			{"token create a/b --expires 2127-02-30", "no such day"},
			{"token list --unused 2127-06-01", "must be in the past"},
			{"token create a/b/c --renewable true", "--renewable=false"},
			{"token create a/b/c –expires 3d", "typographic dash"},
			{"token revoke a/b/c shop/web/host2", `unexpected argument "shop/web/host2"`},
			{"account create a/b --description my app", "--description, put the whole value in quotes"},
			{"account create a/b --role one two", "repeat --role"},
			{"user create ann sunshine", "unexpected argument 2"},
			{"issuer create a --preset gthub", "--preset must be one of"},
			{create + "--rule web: accounts=shop/web", "in quotes"},
			{create + "--rule web:accounts=shop/web methods=GET", "in quotes"},
			{create + "--rule 'web: acounts=shop/web metods=GET'", "did you mean accounts=?\n  \"metods\" is not a key; did you mean methods=?"},
			{create + "--rule 'web: roles=a' --rule 'web: roles=b'", "another --rule has the same name"},
			{"token renew shop/web/host1", "jeton token rotate"},
			{"account delete shop/web/host1", "jeton token revoke"},
			{"account disable shop/web/host1", "jeton token revoke"},
			{"account show shop/web/host1", "jeton token show"},
			{"proxy a/b=8001 curl -s", "put -- before that command"},
			{"proxy a/b=8001 curl --silent", "put -- before that command"},
			{"dev go test -run", "put -- before that command"},
		} {
			commandtest.Jeton(t, nil, "", typed(mistake[0])...).Expect(t, exit.Usage, "", mistake[1])
		}
	})
}

func TestNoCommandOnlyCountsItsArguments(t *testing.T) {
	t.Parallel()
	for _, cmd := range allCommands(program.Root(&cli.Program{})) {
		for _, args := range [][]string{nil, {"a/b", "c", "d"}} {
			if cmd.ValidateArgs(args) == nil {
				continue
			}
			o := commandtest.Jeton(t, nil, "", append(strings.Fields(cmd.CommandPath())[1:], args...)...)
			if o.Code != exit.Usage || strings.Contains(o.Stderr, "arg(s)") || strings.Contains(o.Stderr, "unknown command") {
				t.Errorf("%s %v: %+v", cmd.CommandPath(), args, o)
			}
		}
	}
}

func TestAWrongCommandLineHidesWhatCouldBeASecret(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		hides := func(env []string, secret string, lines ...string) {
			for _, line := range lines {
				if o := commandtest.Jeton(t, env, "", typed(strings.ReplaceAll(line, "@@", secret))...); o.Code != exit.Usage || strings.Contains(o.Stderr, secret) {
					t.Errorf("%s: %+v", line, o)
				}
			}
		}
		anywhere := []string{"'@@'", "service '@@'", "audit --since '@@'", "audit '--only=@@'", "dev --nodes 0 --log-level '@@'", "service create a/b --rule 'web: @@'"}
		for _, secret := range []string{"hunter2", "Summer-2024", "p@ssword", "12345678", "kim:sunshine", "correct-horse-battery",
			"1234-5678-9012-3456-7890", "k7Qm2/xW9pL/4zR8v/B1nT6=", "qwhfkzmxnvbrtlpdsgcy", "Open/Sesame"} {
			hides(nil, secret, anywhere...)
		}
		hides([]string{"JETON_PASSWORD=sunshine"}, "sunshine", anywhere...)
		for _, secret := range []string{"sunshine", "Sunshine", "open/sesame", "blue/horse-42", "password=sunshine"} {
			hides(nil, secret, "user create kim @@", "user password kim @@", "login a/b @@", "backup save file @@", "status -p@@",
				"status --user kim @@", "audit --user kim @@", "token --user kim @@ list", "--user kim @@ status")
		}
		hides(nil, "sunshine", "audit password=@@", "audit password=a/@@", "password=@@ status")
	})
}

func TestARefusedChangeNamesTheMistake(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.OperatorAt(t, nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.authc.token.enabled=true"}}).Nodes[0])
		o.Must("account", "create", "shop/web")
		o.Must("token", "create", "shop/web/host1")
		o.Must("service", "create", "shop/bare", "--rule", "web: accounts=shop/web")
		o.Must("service", "create", "shop/orders", "--service-url", "https://orders.example")
		file := func(content string) string { return "'" + testkit.TempFile(t, content) + "'" }
		dir, export, password := "'"+t.TempDir()+"'", file(o.Must("export")), file("a-new-password")
		enrolled := t.TempDir()
		if err := os.WriteFile(filepath.Join(enrolled, "token"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		const create = "service create shop/a "
		for _, mistake := range [][2]string{
			{"token create shop/wbe", "jeton account list"},
			{"role delete raeder", "jeton role list"},
			{"token import nothing.csv", "check the path"},
			{create + "--observe --mode enforce", "give only one of --mode and --observe"},
			{"proxy shop/orders=8001 --token-file '" + enrolled + "'", "--identity"},
			{"backup save - --passphrase-file correct-horse-battery", "put it into a file"},
			{"issuer create lab --preset gitlab --url " + testkit.Serve(t, http.NotFoundHandler()).URL, "--issuer-url"},
			{"whoami --password-file " + password, "add --user"},
			{"user disable shop/web", "'jeton account'"},
			{"proxy shop/orders=8001 --identity " + dir, "check the path"},
			{"backup save - --password-file " + password, "--passphrase-file"},
			{create + "--rule 'web: accounts=web methods=get'", "\n  the rule [web]: [methods]"},
			{create + "--service-url https://bücher.example", "Punycode"},
			{create + "--service-url https://*.example", "wildcard"},
			{create + "--service-url https://a.example:99999", "1 to 65535"},
			{create + "--upstream http://a.example:http", "1 to 65535"},
			{create + "--upstream localhost:8080", "http:// or https://"},
			{"user create ann --password-file " + password, "--new-password-file"},
			{"user password ann --password-file " + password, "--new-password-file"},
			{"audit --user bob", "--account"},
			{"token list --user bob", "--user says who runs the command"},
			{"whoami --token unknown", "account may be disabled"},
			{"apply -f " + file("services: {shop/b: {allow: [{accounts: shop/web}]}}"), "give each rule a name"},
			{"apply -f " + file("accounts: [shop/b]"), "not a list"},
			{"apply -f " + file(o.Must("backup", "save", "-")), "jeton export --from-backup"},
			{"export shpo", `did you mean "shop"?`},
			{"export billing", "check its spelling"},
			{"backup restore --dry-run " + export, "jeton apply -f"},
			{"export --from-backup " + export, "jeton apply -f"},
			{"backup save " + dir, "is a directory: name a file"},
			{"backup save --force " + dir, "is a directory: name a file"},
			{"token create shop/web --output-file " + dir, "is a directory: name a file"},
			{"start --config " + export, "the directory that contains jeton.yml"},
			{"issuer create a --issuer-url https://a.example --jwks-file " + file("-----BEGIN PUBLIC KEY-----"), "is PEM"},
			{"gateway nginx --services shop/orders", "no upstream; an administrator sets it with 'jeton service update --upstream'"},
			{"gateway nginx --services shop/bare", "--service-url"},
			{"gateway nginx --services shop/*", "was skipped"},
			{"proxy shop/bare=0 --token-file " + file(o.Must("token", "create", "shop/web")), "--service-url"},
		} {
			o.Jeton(typed(mistake[0])...).Expect(t, exit.Failed, "", mistake[1])
		}
	})
}

func TestAUselessInputIsAcceptedWithAWarning(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.OperatorAt(t, nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.audit.enabled=true"}}).Nodes[0])
		o.Must("account", "create", "shop/old")
		o.Must("account", "disable", "shop/old")
		for _, mistake := range [][2]string{
			{"token create shop/old/a", "jeton account enable shop/old"},
			{"token create shop/old/b --enroll", "jeton account enable shop/old"},
			{"token rotate shop/old/a", "jeton account enable shop/old"},
			{"audit --action revoke", "delete_service_token"},
			{"audit --account shop", "'shop/*'"},
			{"audit --service orders", "'shop/*'"},
			{"user create ann --role viewer", "no access to Jeton"},
			{"account create shop/web --role viewer", "no access to Jeton"},
			{"role-mapping create admins --username ann --role superuser", "not to the local user"},
			{"service create shop/a --rule 'web: accounts=shop/web roles=viewer'", "write two rules"},
			{"audit --account shop/old/a", "--token-name"},
			{"audit --action put_role,put_user", "not a list"},
			{"role-mapping create staff --group staff --role editor", "no access to Jeton"},
		} {
			if got := o.Jeton(typed(mistake[0])...); got.Code != exit.OK || !strings.Contains(got.Stderr, mistake[1]) {
				t.Errorf("%s: exit code %d, want %q in\n%s", mistake[0], got.Code, mistake[1], got.Stderr)
			}
		}
	})
}

func TestADateWorksInPlaceOfADuration(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t)
		day := func(n int) string { return time.Now().AddDate(0, 0, n).Format(time.DateOnly) }
		o.Must("account", "create", "shop/web")
		o.Must("token", "create", "shop/web/host1", "--expires", day(10))
		for filter, listed := range map[string]bool{"--expiring=" + day(11): true, "--expiring=" + day(9): false, "--unused=" + day(-2): false} {
			if list := o.Must("token", "list", filter); strings.Contains(list, day(10)) != listed {
				t.Errorf("%s:\n%s", filter, list)
			}
		}
		o.Must("token", "rotate", "shop/web/host1", "--grace", day(2)+" 13:00")
		o.Must("node", "join-token", "--expires", day(2))
		o.Must("trust", "list", "--unused", day(-2))
		o.Must("issuer", "list", "--unused", day(-2))
	})
}

func TestTheHelpIsEnoughToCreateAReadOnlyUser(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t)
		help := o.Must("user", "create", "--help")
		example := regexp.MustCompile(`echo '(.*)' \| jeton (.*)\n +jeton (.*)`).FindStringSubmatch(help)
		if example == nil {
			t.Fatal(help)
		}
		commandtest.Jeton(t, o.Env, example[1], typed(example[2])...).Expect(t, exit.OK, "read-only was created\n", "")
		o.Must(typed(example[3])...)
		o.Jeton("user", "create", "kim", "--role", "read_security").Expect(t, exit.OK, "kim was created\n", "is a privilege")

		o.Terminal = o.As("ann", "a-new-password")
		for _, group := range []string{"service", "token", "user", "node", "fleet"} {
			o.Must(group, "list")
		}
		o.Jeton("account", "create", "shop/web").Expect(t, exit.Failed, "", "403")
	})
}

func TestAClusterPrivilegeIsNotTakenForAnApplications(t *testing.T) {
	t.Parallel()
	commandtest.NewTerminal(t).Exits(exit.Usage, "role create watcher --application cluster:monitor", "give cluster privileges with --file")
}
