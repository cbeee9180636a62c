package releases

import (
	"errors"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"
)

// scriptLines has no flag that the latest release lacks. A line's words are separated by spaces, and _ is a space
// within a word. Each line runs twice, so that most also fail.
const scriptLines = `
account create shop/web
account show shop/web
account list -o csv
token create shop/web/a --expires 90d -o json
token create shop/web/b
token create shop/web/c --output-file token
token rotate shop/web/c --grace 0 --output-file token
token list shop -o csv
token show shop/web/a -o json
token revoke shop/web/a
token revoke shop/web/a -o json
token revoke --names-file names.csv
token revoke --value-file names.csv
token create elastic/kibana/a
token revoke elastic/kibana/a -o json
token revoke shop/absent/a
token list shop/absent
token list --token wrong
token list --url http://127.0.0.1:1
service create shop/orders --rule web:_accounts=shop/web_methods=GET_expires=4h
service explain shop/orders --account shop/web
service explain shop/orders --account shop/web --method PUT
service explain shop/orders --account shop/absent
service explain shop/absent
service rules shop/orders -o csv
service rules shop/absent
service delete shop/orders --yes
role create reader --manage shop/*
role delete reader -o json
user create kim --new-password-file names.csv
user delete kim
issuer delete absent
trust delete shop/web/absent
role-mapping delete absent
apply -f accounts.yml --check
apply -f accounts.yml
account delete shop/web
account delete shop/web --force
account show shop/web
backup save saved
health
status --token wrong`

// varying matches secrets and times.
var varying = regexp.MustCompile(`AAEAA[\w-]+|\d{4}-\d\d-\d\d[T ][\d:.]+Z?|\d{13}`)

// scriptResult is what a script sees of a command.
type scriptResult struct {
	code   int
	stdout string
}

// runLine runs a line of a script in the node's directory.
func (n *node) runLine(program, line string) (r scriptResult) {
	n.t.Helper()
	args := strings.Fields(line)
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "_", " ")
	}
	stdout, _, err := n.tryCommand(program, args...)
	if exited, ok := errors.AsType[*exec.ExitError](err); ok {
		r.code = exited.ExitCode()
	} else {
		must(n.t, err)
	}
	r.stdout = varying.ReplaceAllString(stdout, "…")
	return r
}

func TestAScriptGetsTheExitCodesAndTheOutputOfTheLatestRelease(t *testing.T) {
	old, next := release(t, latestRelease), current(t)
	start := func(program string) *node {
		n := newNode(t, "node0")
		n.bootstrap(program)
		n.write("names.csv", "service_account,name\nshop/web,b\n")
		n.write("accounts.yml", "accounts: {shop/cart: {}}\n")
		return n
	}
	before, now := start(old), start(next)
	codes := map[int]bool{}
	for line := range strings.Lines(strings.TrimSpace(scriptLines)) {
		for range 2 {
			want, got := before.runLine(old, line), now.runLine(next, line)
			if codes[want.code] = true; got != want {
				t.Errorf("jeton %q gives %+v, but the latest release gives %+v", line, got, want)
			}
		}
	}
	if !codes[0] || !codes[1] || !codes[2] || len(codes) != 3 {
		t.Errorf("the lines have the exit codes %v, want 0, 1 and 2", codes)
	}
}

// difference is a way in which a script fares differently from the latest release, where each of its lines succeeds.
// The last line differs, and those before it prepare that.
type difference struct {
	lines  string // separated by semicolons
	code   int
	prints string // which the latest release does not
}

// intendedDifferences are those that the changelog names.
var intendedDifferences = []difference{
	{lines: "whoami --url=", code: 64},
	{lines: "whoami --token=", code: 64},
	{lines: "backup save unprotected --passphrase-file=", code: 64},
	{lines: "account create lab/web; token create lab/web/minutes --expires 6M", code: 64},
	{lines: "token create lab/web/dated --renewable --expires " + time.Now().AddDate(0, 1, 0).Format(time.DateOnly), code: 64},
	{lines: "token create lab/web/ending --expires 9d; token rotate lab/web/ending --renewable", code: 64},
	{lines: "token create lab/web/kept; token revoke --names-file reviewed.csv", code: 1},
	{lines: "token create lab/web/again; token revoke --names-file earlier.csv", code: 1},
	{lines: "role create watcher --application cluster:monitor", code: 64},
	{lines: "token import keys.csv", code: 1},
	{lines: "token create lab/web/json --output-file secret -o json", prints: `"name"`},
	{lines: "token create lab/web/other --output-file keys.csv", code: 1},
	{lines: "token create lab/web/busy --output-file first; token rotate lab/web/busy; whoami --token-file first; token rotate lab/web/busy", code: 1},
	{lines: "token create lab/web/listed; token revoke --names-file listed.txt -o json", prints: `"skipped"`},
	{lines: "account create lab/guests --description Gäste; export lab", prints: `G\u00e4ste`},
	{lines: "account show lab/guests -o json", prints: `G\u00e4ste`},
	{lines: "token list", prints: "elastic/kibana/twin"},
	{lines: "token create elastic/kibana/twin", code: 1},
	{lines: "user create twin --new-password-file listed.txt", code: 1},
	{lines: "backup save earlier.backup; account create lab/later; backup restore earlier.backup", code: 1},
	{lines: "ca rotate", code: 1},
	{lines: "account create lab/merged --replace", code: 64},
	{lines: "role-mapping create mfa --role viewer --group a --claim amr=mfa; role-mapping update mfa --group b", code: 1},
	{lines: "service create lab/reads --rule web:_accounts=lab/web_methods=GET; apply -f widened.yml", code: 1},
	{lines: "account create lab/leaked; account disable lab/leaked; apply -f leaked.yml", prints: "No changes"},
}

// intendedWithoutANode are the differences while one of three nodes is down.
var intendedWithoutANode = []difference{
	{lines: "status", code: 1},
	{lines: "token list", code: 1},
	{lines: "token list --unused 1h", code: 1},
	{lines: "token inspect lab/web --all-nodes", code: 1},
	{lines: "audit", code: 1},
	{lines: "fleet list", code: 1},
	{lines: "service create lab/api; service callers lab/api", code: 1},
	{lines: "token create elastic/kibana/a; token revoke elastic/kibana/a", code: 1},
	{lines: "user create kim --new-password-file listed.txt; user disable kim", code: 1},
}

func TestAScriptMeetsTheIntendedDifferencesFromTheLatestRelease(t *testing.T) {
	old, next := release(t, latestRelease), current(t)
	start := func(program string) []*node {
		nodes := newCluster(t, program, "xpack.security.audit.enabled=true")
		n := nodes[0]
		n.write("reviewed.csv", "service_account,name,decision\nlab/web,kept,KEEP\n")
		n.write("earlier.csv", "service_account,name,creation\nlab/web,again,2020-01-01T00:00:00Z\n")
		n.write("keys.csv", "account,name,value,estado\nlab/web,dead,a-key-from-before-0123456789,revocada\n")
		n.write("listed.txt", "lab/web/listed\n")
		n.write("widened.yml", "services: {lab/reads: {allow: {web: {accounts: [lab/web]}}}}\n")
		n.write("leaked.yml", "accounts: {lab/leaked: {}}\n")
		must(t, os.MkdirAll(n.path("config"), 0o700))
		n.command(program, append([]string{"users", "useradd", "twin", "-p", "a-long-password"}, n.local()...)...)
		n.command(program, append([]string{"service-tokens", "create", "elastic/kibana", "twin"}, n.local()...)...)
		n.until("has read its files", func() bool {
			status, _ := n.try(basic("twin", "a-long-password"), http.MethodGet, whoAmI, "")
			return status == http.StatusOK && strings.Contains(n.command(program, "token", "list", "elastic/kibana"), "twin")
		})
		return nodes
	}
	before, now := start(old), start(next)
	compare := func(differences []difference) {
		for _, d := range differences {
			var was, got scriptResult
			for line := range strings.SplitSeq(d.lines, ";") {
				if got.code != 0 {
					t.Errorf("%s: a line before the last exits with %d", d.lines, got.code)
				}
				if was, got = before[0].runLine(old, line), now[0].runLine(next, line); was.code != 0 {
					t.Errorf("jeton %s: the latest release exits with %d", line, was.code)
				}
			}
			if got.code != d.code || (d.prints != "" && (!strings.Contains(got.stdout, d.prints) || strings.Contains(was.stdout, d.prints))) {
				t.Errorf("want %+v, got %+v, and the latest release gives %+v", d, got, was)
			}
		}
	}
	compare(intendedDifferences)
	before[2].stop()
	now[2].stop()
	compare(intendedWithoutANode)
}
