package console_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
	"jeton/model/token"
	"jeton/node/nodetest"
)

func TestATeamEnrollsAMachineAndEnrollsItAgain(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{}`)
		enroll := func(page string) {
			t.Helper()
			_, text, _ := strings.Cut(page, `<code id="secret">`)
			text, _, _ = strings.Cut(text, "<")
			value := token.Bearer{Namespace: "shop", Service: "web", Name: "host1", Secret: token.NewSecret()}
			put(t, s.Node, "/_jeton/enrollment", fmt.Sprintf(`{"enrollment_string":%q,"hash":%q}`, text, token.HashFast(value.Secret).Text()))
			if a := s.Do("GET", "/_security/_authenticate", "", nodetest.Bearer(value.Encode())); a.Status != 200 || strings.Contains(page, "Bearer") {
				t.Fatalf("the machine gets %d after this page:\n%s", a.Status, page)
			}
		}
		looksWell := func(badge string) {
			t.Helper()
			if _, page := s.kim.open("tokens?q=host1"); !strings.Contains(page, badge) || strings.Contains(page, ` warn"`) || !strings.Contains(page, ">Rotate<") {
				t.Errorf("want %s, a button and no warning:\n%s", badge, page)
			}
		}
		_, page := s.kim.send("create-token", "account=shop/web", "token=host1", "enroll=true")
		looksWell(">awaits enrollment<")
		enroll(page)
		looksWell(">enrolled<")

		s.kim.expect(200, `name="enroll" value="true"`)(s.kim.open("rotate-token?account=shop/web&token=host1"))
		_, page = s.kim.send("rotate-token", "account=shop/web", "token=host1", "hours=0", "enroll=true")
		enroll(page)

		newToken(t, s.Node, "shop/web", "late", `{"enroll_within":"1s"}`)
		time.Sleep(2 * time.Second)
		s.kim.expect(200, `warn">enrollment string expired`)(s.kim.open("tokens?q=late"))
	})
}
