package commandtest

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// Operator is the terminal of the user elastic, together with its node. A command that reads a password gets
// "a-new-password". Like nodetest's Do, an operator retries a 503 only on the real clock.
type Operator struct {
	Terminal
	Node   *nodetest.Node
	Tokens map[string]string // from WithAccounts, by account
}

// NewOperator starts a cluster of one node, and returns its operator.
func NewOperator(t *testing.T) Operator { return OperatorAt(t, nodetest.Start(t, 1).Nodes[0]) }

// OperatorAt returns an operator whose commands go to the node.
func OperatorAt(t *testing.T, n *nodetest.Node) Operator {
	env := []string{"JETON_URL=" + n.URL(), "JETON_CACERT=" + filepath.Join(n.Dir, "data", "ca.crt"), "JETON_PASSWORD=" + nodetest.Password}
	return Operator{Terminal: Terminal{T: t, Env: env, Stdin: "a-new-password\n", retries503: !testkit.IsVirtual(t)}, Node: n}
}

// WithAccounts creates the accounts, each with a token called t, and returns an operator who has those Tokens.
func (o Operator) WithAccounts(accounts ...string) Operator {
	o.Helper()
	o.Tokens = map[string]string{}
	for _, account := range accounts {
		o.Must("account", "create", account)
		o.Tokens[account] = o.Value("token", "create", account+"/t")
	}
	return o
}

// FollowAdvice lets sh read the command at the end of a message, and runs that command.
func (o Operator) FollowAdvice(message string) string {
	o.Helper()
	_, line, _ := strings.Cut(message, ": jeton ")
	words, err := exec.Command("sh", "-c", `printf '%s\0' `+line).Output()
	if err != nil {
		o.Fatalf("the command in %q: %v", message, err)
	}
	return o.Must(strings.Split(strings.TrimSuffix(string(words), "\x00"), "\x00")...)
}

// Calls checks the status that a gateway of shop/orders gets for a request such as "GET /orders". An account
// that is not in Tokens sends an unknown credential.
func (o Operator) Calls(account, request string, want int) {
	o.Helper()
	method, path, _ := strings.Cut(request, " ")
	token, known := o.Tokens[account]
	if !known {
		token = "an-old-key"
	}
	if got := o.Node.Do(method, "/_jeton/check/shop/orders"+path, "", nodetest.Bearer(token)); got.Status != want {
		o.Errorf("%s by %s: status %d, want %d", request, account, got.Status, want)
	}
}
