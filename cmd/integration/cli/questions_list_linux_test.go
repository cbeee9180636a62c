package cli_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// question is a confirmation that a terminal gets.
type question struct {
	askedIn string // the file below cmd/internal/cli, and the function
	text    string // a part of what the terminal shows
	// flag is what a script needs. It is "" only before a change that takes access away, because nothing may
	// block a revocation.
	flag string
	// prepare returns the command line. The cluster has three nodes, and the token shop/web/t.
	prepare func(w commandtest.Operator) string
}

var questions = []question{
	{"tokens/token_output.go reserving", "overwrites", "--yes", func(w commandtest.Operator) string {
		return "token create shop/web --output-file " + testkit.TempFile(w.T, "my notes\n")
	}},
	{"tokens/token_oldvalue.go confirmRotation", "still in use", "--yes", func(w commandtest.Operator) string {
		w.Succeeds("token rotate shop/web/t")
		callOrders(w)
		testkit.Eventually(w.T, "the use of the previous secret", func() bool { return strings.Contains(w.Must("token", "list"), "(in use)") })
		return "token rotate shop/web/t"
	}},
	{"cluster/ca.go confirmSwitch", "without --prepare", "--yes", func(commandtest.Operator) string { return "ca rotate" }},
	{"cluster/ca.go confirmSwitch", "not every guard and proxy is known", "--yes", func(w commandtest.Operator) string {
		w.Succeeds("ca rotate --prepare")
		return "ca rotate"
	}},
	{"cluster/ca.go confirmSwitch", "lack the next CA", "--yes", nil}, // TestAScriptConfirmsASwitchAndTheStatusNamesWhoWasLeftBehind has a guard
	{"apply/apply.go confirm", "This deletes", "--yes", func(w commandtest.Operator) string {
		return "apply --prune -f " + testkit.TempFile(w.T, "accounts: {shop/api: {}}")
	}},
	{"apply/apply.go confirm", "drops conditions", "--yes", func(w commandtest.Operator) string {
		w.Succeeds("role-mapping create staff --role a --group a --claim amr=mfa")
		return "apply -f " + testkit.TempFile(w.T, "role_mappings: {staff: {roles: a, rules: {field: {groups: a}}}}")
	}},
	{"record/drops.go ConfirmDrops", "drops the condition", "--yes", func(w commandtest.Operator) string {
		w.Succeeds("role-mapping create staff --role a --group a --claim amr=mfa")
		return "role-mapping update staff --group b"
	}},
	{"backup/backup_restore.go confirmRestore", "would delete or overwrite", "--yes", func(w commandtest.Operator) string {
		backup := testkit.TempFile(w.T, w.Must("backup", "save", "-"))
		w.Succeeds("token create shop/web/later")
		return "backup restore " + backup
	}},
	{"filetools/reset_password.go confirmReset", "will be replaced", "--batch", func(w commandtest.Operator) string {
		return "reset-password -u elastic --config " + filepath.Join(w.Node.Dir, "config") + " --url " + w.Node.URL()
	}},

	// Dropping a role, or another value of a list.
	{"record/drops.go ConfirmDrops", "drops reader", "", func(w commandtest.Operator) string {
		w.Succeeds("account update shop/web --role reader")
		return "account update shop/web --role writer"
	}},
	// Cutting off a caller.
	{"record/cutoff.go confirm", "cuts off callers", "", func(w commandtest.Operator) string {
		callOrders(w)
		return "service delete shop/orders"
	}},
	{"apply/apply.go confirm", "cuts off callers", "", func(w commandtest.Operator) string {
		callOrders(w)
		return "apply -f " + testkit.TempFile(w.T, "services: {shop/orders: {}}")
	}},
	{"cluster/fleet_removal.go ConfirmRemoval", "may cut off guards or proxies", "", func(commandtest.Operator) string { return "node remove node2" }},
	// Replacing roots that may be stolen.
	{"record/service_roots.go confirmRotation", "Replace all roots?", "", func(commandtest.Operator) string { return "service rotate-roots" }},
}

func callOrders(w commandtest.Operator) {
	w.Must("service", "create", "shop/orders", "--rule", "web: accounts=shop/web")
	w.Calls("shop/web", "GET /", http.StatusOK)
}

func TestAScriptConfirmsEachQuestionUnlessItTakesAccessAway(t *testing.T) {
	t.Parallel()
	for _, q := range questions {
		if q.prepare == nil {
			continue
		}
		t.Run(q.text, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				w := commandtest.OperatorAt(t, nodetest.Start(t, 3).Nodes[0]).WithAccounts("shop/web")
				line := q.prepare(w)
				testkit.WantIn(t, declineAtTerminal(w, line), q.text, "[y/N]")
				w.Stdin = ""
				if q.flag != "" {
					w.Exits(exit.Failed, line, "nothing was changed", q.flag)
				}
				w.Succeeds(line + " " + q.flag)
			})
		})
	}
}

// declineAtTerminal answers a command's question with n, and returns what the terminal has shown.
func declineAtTerminal(w commandtest.Operator, line string) string {
	w.Helper()
	keyboard, terminal := commandtest.NewPTY(w.T)
	if _, err := keyboard.WriteString("n\n"); err != nil {
		w.Fatal(err)
	}
	if code := commandtest.Run(w.T, strings.Fields("jeton "+line), terminal, io.Discard, terminal, w.Env); code != exit.Failed {
		w.Errorf("jeton %s was declined, and exits with %d", line, code)
	}
	_ = terminal.Close()
	shown, _ := io.ReadAll(keyboard) // a closed terminal ends with an error
	return string(shown)
}

func TestEveryQuestionIsListed(t *testing.T) {
	t.Parallel()
	// These are the parts of which the questions are made, and the prompts for secrets.
	listed := map[string]int{
		"cutoff.go ConfirmMistake": 2, "cutoff.go ConfirmAtTerminal": 2, "cutoff.go ConfirmCutOff": 1, "cutoff.go ConfirmLoss": 1, "cutoff.go hasTerminal": 1,
		"secret.go Confirm": 2, "secret.go AskSecret": 1, "secret.go askLine": 1, "identity/paste.go readText": 1,
		"secret.go IsTyped": 1, "secret.go ReadToken": 1, "secret.go ReadPassphrase": 1, "credentials.go userPassword": 1,
		"access/user.go newPassword": 1, "filetools/users.go newPassword": 1,
		"backup/backup_passphrase.go readNew": 1, "backup/backup_passphrase.go checkStdin": 1, "backup/backup_passphrase.go restorePassphrase": 1,
	}
	for _, q := range questions {
		listed[q.askedIn]++
	}
	found := questionsInSource(t)
	for place, calls := range found {
		if calls != listed[place] {
			t.Errorf("%s asks %d times, and is listed %d times: ask with ConfirmMistake, and add the question to the list", place, calls, listed[place])
		}
	}
	for place := range listed {
		if found[place] == 0 {
			t.Errorf("%s no longer asks: remove it from the list", place)
		}
	}
}

// asking matches the functions that ask a question, read an answer, or tell a terminal from a script.
var asking = regexp.MustCompile(`^(Confirm(Mistake|AtTerminal|CutOff|Loss)?|readAnswer|hasTerminal|IsTerminalIn|IsTyped)$`)

// questionsInSource counts the calls of those functions, by the file and function that makes them.
func questionsInSource(t *testing.T) map[string]int {
	const root = "../../internal/cli/"
	found := map[string]int{}
	err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		function := ""
		for node := range ast.Preorder(file) {
			switch node := node.(type) {
			case *ast.FuncDecl:
				function = node.Name.Name
			case *ast.CallExpr:
				if asks(node) {
					found[strings.TrimPrefix(path, root)+" "+function]++
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func asks(call *ast.CallExpr) bool {
	callee := types.ExprString(call.Fun)
	confirmsRevocation := len(call.Args) > 0 && types.ExprString(call.Args[0]) == "ctx" // those methods ask a node
	return asking.MatchString(callee[strings.LastIndex(callee, ".")+1:]) && !confirmsRevocation
}
