package releases

import (
	"net/http"
	"strings"
	"testing"
)

// wantUpgradeAdvice runs today's commands against a node of an earlier release, which lacks what they need.
// It returns that node, and today's program.
func wantUpgradeAdvice(t *testing.T, commit string, lines ...string) (*node, string) {
	t.Helper()
	n, next := newNode(t, "node0"), current(t)
	n.bootstrap(release(t, commit))
	n.command(next, "account", "create", "shop/web")
	n.write("services.yml", "services: {shop/orders: {token_header: X-API-Key}}\n")
	n.write("mappings.yml", "role_mappings: {platform: {roles: [superuser], rules: {field: {groups: platform-team}}}}\n")
	n.write("keys.csv", "account,name,value\nshop/web,old,legacy_3f9a1c7e5b2d48a6c0e1\n")
	n.write("key", "legacy_3f9a1c7e5b2d48a6c0e1\n")
	for _, line := range lines {
		if _, stderr, err := n.tryCommand(next, strings.Fields(line)...); err == nil || !strings.Contains(stderr, "upgrade") || strings.Contains(stderr, "no handler") {
			t.Errorf("jeton %s at %s: %v\n%s", line, commit, err, stderr)
		}
	}
	return n, next
}

func TestANewCommandAsksForAnUpgradeOfTheFourthRelease(t *testing.T) {
	n, next := wantUpgradeAdvice(t, fourthRelease, "service create shop/orders --token-header X-API-Key", "apply -f services.yml",
		"role-mapping list", "role-mapping create platform --group platform-team --role superuser", "role-mapping show platform",
		"role-mapping delete platform", "apply -f mappings.yml", "whoami", "token list --created-by elastic", "user left-behind elastic", "login --no-browser")

	// These ask about people too, but must do what they did before.
	n.do(http.MethodPut, "/_security/user/kim", `{"password":"a-long-password","roles":["viewer"]}`)
	n.createToken("shop/web", "laptop", "")
	n.commands(next, []step{
		{"token list", "laptop"},
		{"user list", "kim"},
		{"user disable kim", "kim was disabled"},
		{"user delete kim", "kim was deleted"},
	})
}

func TestNewCommandsAskForAnUpgradeOfOlderReleases(t *testing.T) {
	wantUpgradeAdvice(t, thirdRelease, "service list", "service create shop/orders", "service show shop/orders", "service delete shop/orders",
		"service callers shop/orders", "service suggest shop/orders", "service explain shop/orders", "gateway nginx --services */*", "apply -f services.yml")
	wantUpgradeAdvice(t, secondRelease, "issuer list", "trust list", "trust show shop/web main", "export", "audit", "token import keys.csv",
		"token list --imported", "token revoke --value-file key", "token create shop/web narrow --role viewer")
}
