package console_test

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// accountWithKeys creates an account with the imported keys k0000, k0001 and so on.
func accountWithKeys(t *testing.T, n *nodetest.Node, account string, count int) {
	t.Helper()
	mustPut(t, n, "/_security/service/"+account, `{"roles":[]}`)
	keys := make([]string, count)
	for i := range keys {
		keys[i] = fmt.Sprintf(`{"account":%q,"name":"k%04d","sha256":"%x"}`, account, i, sha256.Sum256(fmt.Append(nil, account, i)))
	}
	for batch := range slices.Chunk(keys, 500) {
		put(t, n, "/_security/service/_import", `{"keys":[`+strings.Join(batch, ",")+`]}`)
	}
}

// expectRows opens a page, and counts a text that each row has once.
func (p *person) expectRows(page, row string, want int, texts ...string) {
	p.t.Helper()
	_, text := p.open(page)
	if got := strings.Count(text, row); got != want {
		p.t.Errorf("%s has %d rows, want %d", page, got, want)
	}
	testkit.WantIn(p.t, text, texts...)
}

func TestASharedOverviewKeepsTeamsApartAndShowsARepairAtOnce(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		for _, team := range []string{"shop", "bank"} {
			accountWithKeys(t, n, team+"/api", 1000)
			mustPut(t, n, "/_security/role/"+team, `{"global":{"service_account":{"manage":{"names":["`+team+`/*"],"roles":[]}}}}`)
			mustPut(t, n, "/_security/user/"+team, `{"password":"s3krit-password","roles":["`+team+`"]}`)
		}
		newToken(t, n, "bank/api", "extra", "")
		admin, shop, bank := signedIn(t, n, "elastic", nodetest.Password), signedIn(t, n, "shop", "s3krit-password"), signedIn(t, n, "bank", "s3krit-password")
		admin.expect(200, "Tokens <strong>2001<")(admin.open(""))
		shop.expect(200, "Tokens <strong>1000<")(shop.open(""))
		bank.expect(200, "Tokens <strong>1001<")(bank.open(""))

		newToken(t, n, "shop/api", "new", "")
		shop.expect(200, "Tokens <strong>1000<")(shop.open(""))
		time.Sleep(10 * time.Second)
		shop.expect(200, "Tokens <strong>1001<")(shop.open(""))

		story.Must(t, n, "POST", "/_security/service/shop/api/credential/token/k0000/_rotate", "")
		shop.expect(200, "not rotated yet: 999.")(shop.open(""))
		story.Must(t, n, "DELETE", "/_security/service/shop/api/credential/token/k0001", "")
		shop.expect(200, "not rotated yet: 998.")(shop.open(""))

		mustPut(t, n, "/_security/role/shop", `{}`)
		shop.expectRows("", "not rotated yet", 0, "You are signed in")
	})
}

func TestLongListsHavePagesOrSayWhatTheyLeaveOut(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		accountWithKeys(t, n, "shop/api", 60)
		admin := signedIn(t, n, "elastic", nodetest.Password)
		admin.expectRows("left-behind?user=elastic", "jeton token rotate", 50, "left-behind?page=2&amp;user=elastic")
		admin.expectRows("left-behind?user=elastic&page=2", "jeton token rotate", 10, "k0059")
		admin.expectRows("left-behind?user=elastic&page=3", "found no credential", 0, "The list ends before this page")

		mustPut(t, n, "/_security/role/common", `{}`)
		mustPut(t, n, "/_security/user/ann", `{"password":"s3krit-password","roles":["common"]}`)
		for i := range 52 {
			mustPut(t, n, fmt.Sprint("/_security/service/shop/a", i), `{"roles":["common"]}`)
			mustPut(t, n, fmt.Sprint("/_jeton/service/shop/s", i), `{"allow":{"all":{"accounts":["shop/*"]}}}`)
		}
		admin.expectRows("role?role=common", `<a class="tag"`, 50, "1–50 of 53", "role?page=2&amp;role=common")
		admin.expectRows("role?role=common&page=2", `<a class="tag"`, 3, ">ann<")
		admin.expectRows("role?role=common&page=3", `<a class="tag"`, 0, "The list ends before this page")
		admin.expect(200, "the first 50 of 53")(admin.send("delete-role", "role=common"))
		admin.expectRows("account?account=shop/api", `data-label="Rule"`, 50, "the first 50 of 52", "jeton account show shop/api")
	})
}

func TestRolesAreTypedIfThereAreTooManyToList(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		for i := range 101 {
			mustPut(t, n, fmt.Sprint("/_security/role/r", i), `{}`)
		}
		admin := signedIn(t, n, "elastic", nodetest.Password)
		admin.expect(400, `value="r1, typo"`)(admin.send("create-account", "account=shop/api", "more_roles=r1, typo"))
		admin.expect(200, "was created")(admin.send("create-user", "user=ann", "password=s3krit-password", "more_roles=r1"))
		_, page := admin.open("user?user=ann")
		shown := "shown=" + regexp.MustCompile(`name="shown" value="(.*?)"`).FindStringSubmatch(page)[1]
		admin.expect(400, "must end with a quote")(admin.send("change-user", "user=ann", shown, "roles=r1", `more_roles="r2`))
		admin.expect(200, "ann")(admin.send("change-user", "user=ann", shown, "roles=r1", "more_roles=r2, r100"))
		admin.expectRows("user?user=ann", `name="roles"`, 3, `value="r100" checked`)
	})
}
