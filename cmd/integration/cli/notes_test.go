package cli_test

import (
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/testkit"
)

func TestHelpMentionsDashesOnlyWhereANameCouldFollow(t *testing.T) {
	for line, want := range map[string]bool{
		"gateway nginx": false, "service show shop/orders": false, "proxy shop/orders=8001": false, "guard shop/orders": false,
		"token revoke apps/ci/build": false, "export shop": false, "settings set a=b": false, "completion bash": false,
		"token create apps/ci": false, "trust delete apps/ci": false,
		"token revoke apps/ci": true, "service-tokens delete elastic/kibana": true,
	} {
		if note := commandtest.NewTerminal(t).Succeeds(line + " --help").Stderr; strings.Contains(note, "dash") != want {
			t.Errorf("%s --help: %q", line, note)
		}
	}
}

func TestAnExpiryDoesNotSeemToEndARenewableToken(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t).WithAccounts("shop/web")
		for _, line := range []string{"create shop/web/a --enroll", "rotate shop/web/a --enroll", "create shop/web/b --renewable", "rotate shop/web/b"} {
			o.Succeeds("token "+line+" --expires 4h", "renew itself forever", "expires=4h")
		}
		for _, line := range []string{"create shop/web/c --enroll", "create shop/web/d --expires 4h"} {
			if note := o.Succeeds("token " + line).Stderr; strings.Contains(note, "forever") {
				t.Errorf("%s: %s", line, note)
			}
		}
	})
}
