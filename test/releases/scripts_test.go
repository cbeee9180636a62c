package releases

import (
	"errors"
	"os/exec"
	"regexp"
	"strings"
	"testing"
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
token rotate shop/web/c --grace 1h --output-file token -o json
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
whoami --url=`

// varying matches secrets and times.
var varying = regexp.MustCompile(`AAEAA[\w-]+|\d{4}-\d\d-\d\d[T ][\d:.]+Z?|\d{13}`)

func TestAScriptGetsTheExitCodesAndTheOutputOfTheLatestRelease(t *testing.T) {
	old, next := release(t, latestRelease), current(t)
	type result struct {
		code   int
		stdout string
	}
	// runner returns a function that runs the program's commands at its own new node.
	runner := func(program string) func(args []string) result {
		n := newNode(t, "node0")
		n.bootstrap(program)
		n.write("names.csv", "service_account,name,decision\nshop/web,b,KEEP\n")
		n.write("accounts.yml", "accounts: {shop/cart: {}}\n")
		return func(args []string) (r result) {
			stdout, _, err := n.tryCommand(program, args...)
			if exited, ok := errors.AsType[*exec.ExitError](err); ok {
				r.code = exited.ExitCode()
			} else {
				must(t, err)
			}
			r.stdout = varying.ReplaceAllString(stdout, "…")
			return r
		}
	}
	before, now := runner(old), runner(next)
	codes := map[int]bool{}
	for line := range strings.Lines(strings.TrimSpace(scriptLines)) {
		args := strings.Fields(line)
		for i := range args {
			args[i] = strings.ReplaceAll(args[i], "_", " ")
		}
		for range 2 {
			want, got := before(args), now(args)
			if codes[want.code] = true; got != want {
				t.Errorf("jeton %q gives %+v, but the latest release gives %+v", args, got, want)
			}
		}
	}
	if !codes[0] || !codes[1] || !codes[2] || len(codes) != 3 {
		t.Errorf("the lines have the exit codes %v, want 0, 1 and 2", codes)
	}
}
