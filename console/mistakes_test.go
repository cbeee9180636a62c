package console_test

import (
	"fmt"
	"html"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/console"
	"jeton/internal/testing/testkit"
	"jeton/model/account"
	"jeton/model/resource"
	"jeton/node/nodetest"
)

var controlTag = regexp.MustCompile(`<(?:input|select|textarea)\b[^>]*>`)

// addTrust gives an account the trust main, of the issuer example.
func addTrust(t *testing.T, n *nodetest.Node, principal string) {
	t.Helper()
	nameCluster(t, n)
	mustPut(t, n, "/_jeton/issuer/example", resource.Issuers.Examples[0])
	mustPut(t, n, "/_security/service/"+principal+"/credential/trust/main", resource.Trusts.Examples[0])
}

func TestEveryControlCanShowAMistake(t *testing.T) {
	pages, _ := filepath.Glob("pages/*.html")
	parts, _ := filepath.Glob("pages/parts/*.html")
	// No value of a switch is wrong by itself. A different radio button stands for the group, and the lists whose
	// choices lead on to another page are checked there.
	exempt := regexp.MustCompile(`type="hidden"|name="(limit|{{.Switch}}|renewable|enroll)"|type="radio" name="expires" value="(same|never)"|type="checkbox" name="token"|<select name="account">`)
	for _, file := range slices.Concat(pages, parts) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, tag := range controlTag.FindAllString(string(text), -1) {
			if strings.Contains(tag, " name=") && !strings.Contains(tag, ".Marks") && !exempt.MatchString(tag) {
				t.Errorf("%s: end this control with form.Marks, and follow it with the template \"mistake\": %s", file, tag)
			}
		}
	}
}

// wantMistakeAt checks that a page has the focus on one control, which is described by a text that is not at the top.
// It returns that text.
func wantMistakeAt(t *testing.T, page, control string) string {
	t.Helper()
	focused := slices.DeleteFunc(controlTag.FindAllString(page, -1), func(tag string) bool { return !strings.Contains(tag, " autofocus") })
	if len(focused) != 1 || !strings.Contains(focused[0], control) || !strings.Contains(focused[0], `aria-invalid="true"`) {
		t.Errorf("want the focus on %s, but it is on %q; %s", control, focused, regexp.MustCompile(`role="alert">.*`).FindString(page))
		return ""
	}
	id := regexp.MustCompile(`aria-describedby="([^"]+)"`).FindStringSubmatch(focused[0])[1]
	if strings.Count(page, ` id="`+id+`" class="mistake">`) != 1 || strings.Contains(page, `role="alert"`) {
		t.Errorf("the mistake at %s is missing, repeated or at the top", control)
	}
	before, _, _ := strings.Cut(page, focused[0])
	var around []string
	for _, tag := range regexp.MustCompile(`</?details[^>]*>`).FindAllString(before, -1) {
		if around = append(around, tag); tag == "</details>" {
			around = around[:len(around)-2]
		}
	}
	if slices.ContainsFunc(around, func(tag string) bool { return !strings.Contains(tag, " open") }) {
		t.Errorf("%s is folded away in %q", control, around)
	}
	_, text, _ := strings.Cut(page, ` id="`+id+`" class="mistake">`)
	text, _, _ = strings.Cut(text, "<")
	return html.UnescapeString(text)
}

// mistakes has forms with one wrong value, by their names. & separates the fields, and the last one is wrong.
var mistakes = map[string][]string{
	"sign-in":         {"username=elastic&password=guess", "token=guess"},
	"create-user":     {"password=s3krit-password&user=kim", "password=s3krit-password&user=bö", "password=s3krit-password&user=oidc:a#0123456789abcdef0123", "user=bob&password=short", "user=bob&password=", "user=bob&password=LONG", "user=bob&roles=gone"},
	"change-user":     {"user=kim&roles=gone"},
	"change-password": {"user=kim&password=short", "user=kim&password="},
	"create-role": {
		"role=team", "role=rö", "role=r&cluster=fly", "role=r&description=LONG", "role=r&grant=a&manage=", "role=r&manage=shop/*&grant=/(/",
		"role=r&privileges=read&privileges=read&application=shop&application=Bad-name", "role=r&application=shop&privileges=", "role=r&application=shop&privileges=re ad",
		"role=r&application=shop&privileges=read&resources=/(/", "role=r&privileges=&privileges=&privileges=read&application=&application=&application=",
		"role=r&privileges=read&application=sh op", "role=r&privileges=read&application=s*p", "role=r&privileges=read&application=sh", "role=r&privileges=read&application=shop-a/b",
		"role=r&manage=/(/", "role=r&manage=/shop", "role=r&manage=shop/*&grant=/shop",
	},
	"change-role":    {`role=team&manage="shop`},
	"create-account": {"account=shop/web", "account=shop/a b", "account=a b/web", "account=elastic/mine", "account=shop/new&description=LONG", "account=shop/new&roles=gone"},
	"change-account": {"account=shop/web&roles=gone"},
	"create-token": {
		"account=shop/web&token=t", "account=shop/web&token=a b", "account=shop/web&token=new&renewable=true&days=", "account=shop/web&token=new&days=9999",
		"account=shop/web&token=new&limit=true&roles=rö",
	},
	"rotate-token":  {"account=shop/web&token=t&hours=9999", "account=shop/web&token=t&hours=1&renewable=true&days=", "account=shop/web&token=expired&hours=1&days="},
	"leaked-token":  {"value=LONG"},
	"create-issuer": {"url=https://a.example&issuer=example", "url=https://a.example&issuer=a b", "issuer=new&url=ftp://a", "issuer=new&url=https://a.example&ca=none", "issuer=new&url=https://a.example&jwks={"},
	"change-issuer": {"issuer=example&url=https://issuer.example&jwks_url=nowhere"},
	"create-trust": {
		"account=shop/web&issuer=example&claims=sub=1&trust=main", "account=shop/web&issuer=example&claims=sub=1&trust=a b", "account=shop/web&trust=new&claims=sub=1&issuer=gone",
		"account=shop/web&trust=new&issuer=example&claims=sub", "account=shop/web&trust=new&issuer=example&claims=sub=*", "account=shop/web&trust=new&issuer=example&claims=sub=",
		"account=shop/web&trust=new&issuer=example&claims==1", "account=shop/web&trust=new&issuer=example&claims=sub=1\n/sub=1", "account=shop/web&trust=new&issuer=example&claims=/a~b=1",
		"account=shop/web&trust=new&issuer=spiffe&claims=sub=1", "account=shop/web&trust=new&issuer=github&claims=ref=refs/heads/main",
	},
	"change-trust":   {"account=shop/web&trust=main&claims="},
	"explain-trusts": {"jwt=none"},
	"create-role-mapping": {
		"roles=a&groups=g&role_mapping=a,b", "role_mapping=m&groups=g&roles=", "role_mapping=m&roles=a&groups=", "role_mapping=m&roles=a&claims=hd", "role_mapping=m&roles=a&usernames=/(/",
		"role_mapping=m&roles=a&claims=hd=/(/", `role_mapping=m&roles=a&rules={"field":{"username":"/(/"}}`, `role_mapping=m&roles=a&rules={"field":{"metadata.hd":"/(/"}}`,
	},
	"change-role-mapping": {`role_mapping=staff&roles=a&rules={"none":1}`, "role_mapping=staff&groups=g&roles=a&roles=rö"},
	"create-service":      {"service=shop/orders", "service=shop/a b", "service=shop/new&url=https://orders.example"},
	"change-service":      {"service=shop/orders&outage=2d", "service=shop/orders&outage=6M", "service=shop/orders&public=/healthz&public=healthz", "service=shop/orders&url=&tls=auto"},
	"explain-service":     {"service=shop/orders&account=web", "service=shop/orders&account=shop/web&people=staff"},
	"admit-to-service":    {"service=shop/orders&account=billing/report&methods=GET&paths=/orders&expires=soon"},
	changeRule: { // a rule that is named like a field must not draw the mistake to that field
		"service=shop/orders&expires=never&accounts=a/b&name=a b", "service=shop/orders&name=n&accounts=a/b&until=2027-13-01",
		"service=shop/orders&expires=never&name=name&accounts=", "service=shop/orders&expires=never&name=name&accounts=web",
		"service=shop/orders&expires=never&name=name&roles=rö", "service=shop/orders&expires=never&name=name&people=rö",
		"service=shop/orders&expires=never&name=name&accounts=a/b&people=staff", "service=shop/orders&expires=never&name=name&accounts=a/b&paths=admin",
		"service=shop/orders&expires=never&name=name&accounts=a/b&methods=GET&other_methods=get", "service=shop/orders&expires=never&name=name&accounts=a/b&methods=get",
	},
	extendRule: {"service=shop/orders&rule=web&until=tomorrow", "service=shop/orders&rule=web&expires="},
	"audit":    {"since=yesterday", "since=1h&until=6M", "until=2h&since=1h", "name=t&about=LONG"},
	"tokens":   {"q=LONG"},
}

// withoutMistakes has the other forms: those that only have buttons, the further searches, and edit-account, which has no
// field yet.
var withoutMistakes = regexp.MustCompile(`^(delete|enable|revoke|refresh|forget)-|^(sign-out|edit-account|services|fleet|accounts?|new-token|trusts|issuers|users|people|roles|role-mappings)$`)

func TestEveryFormShowsAMistakeAtItsField(t *testing.T) {
	t.Parallel()
	for _, pattern := range console.Patterns() {
		if form, isForm := strings.CutPrefix(pattern, "POST /_console/"); isForm && mistakes[form] == nil && !withoutMistakes.MatchString(form) {
			t.Errorf("add a wrong value for the form %s to mistakes", form)
		}
	}
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.audit.enabled=true"}}).Nodes[0]
		s := newShopAt(t, n, `{"url":"https://orders.example","allow":{"web":{"accounts":["shop/web"],"expires":"2040-01-01T00:00:00Z"}}}`)
		s.call(s.report, "GET", "/orders", 403)
		addTrust(t, n, "shop/web")
		for name, url := range map[string]string{"spiffe": "spiffe://example.org", "github": "https://token.actions.githubusercontent.com"} {
			mustPut(t, n, "/_jeton/issuer/"+name, strings.Replace(resource.Issuers.Examples[0], "https://issuer.example", url, 1)) // has its keys, so nothing is fetched
		}
		mustPut(t, n, "/_security/role_mapping/staff", resource.RoleMappings.Examples[0])
		newToken(t, n, "shop/web", "expired", `{"expiration":"1s"}`)
		time.Sleep(2 * time.Second)

		var shown []string
		refuse := func(p *person, form, entered string) {
			t.Helper()
			t.Logf("%s %.200s", form, entered)
			shown = append(shown, p.wantLastFieldRefused(form, entered))
		}
		for form, cases := range mistakes {
			for _, entered := range cases {
				refuse(s.ann, form, entered)
			}
		}
		_, page := s.ann.open("audit?until=yesterday")
		wantMistakeAt(t, page, `name="until" value="yesterday"`)
		refuse(s.ann, "create-token", "account=shop/web&token="+s.web)
		mustPut(t, n, "/_cluster/settings", `{"persistent":{"service_token.max_lifetime":"30d"}}`)
		refuse(s.ann, "create-token", "account=shop/web&token=new&days=90")

		// Lee has two delegations. Only the second covers lab/*, and neither grants the roles of the other.
		mustPut(t, n, "/_security/role/lab", `{"global":{"service_account":{"manage":{"names":["shop/*","lab/*"],"roles":["lab-*"]}}}}`)
		mustPut(t, n, "/_security/role/lab-read", `{}`)
		mustPut(t, n, "/_security/user/lee", `{"password":"s3krit-password","roles":["team","lab"]}`)
		lee := signedIn(t, n, "lee", "s3krit-password")
		refuse(lee, "create-service", "service=billing/ledger")
		refuse(lee, "create-account", "account=billing/ledger")
		refuse(lee, "create-account", "account=lab/new&roles=shop-read")
		refuse(lee, "create-account", "account=shop/new&roles=shop-read&roles=lab-read")

		// With this many roles, forms offer the held roles as boxes, and other roles are typed into more_roles.
		var tooMany []string
		for i := range account.MaxRoles + 1 {
			tooMany = append(tooMany, fmt.Sprintf("shop-%x", i)) // hexadecimal, so that no name contains a number that a message quotes
		}
		for batch := range slices.Chunk(tooMany, 500) {
			put(t, n, "/_security/role", `{"roles":{"`+strings.Join(batch, `":{},"`)+`":{}}}`)
		}
		typed := "more_roles=" + strings.Join(tooMany, ",")
		refuse(lee, "create-account", "account=lab/new&more_roles=shop-read")
		refuse(lee, "create-account", "account=shop/new&more_roles=shop-read,lab-read")
		refuse(s.ann, "create-account", "account=shop/new&"+typed)
		refuse(s.ann, "change-account", "account=shop/web&"+typed+"&roles=shop-read")
		refuse(s.ann, "create-user", "user=bob&password=s3krit-password&"+typed)
		refuse(s.ann, "change-user", "user=kim&"+typed+"&roles=team")
		_, page = s.ann.send("create-token", strings.Split("account=shop/web&token=new&limit=true&roles="+strings.Join(tooMany, "&roles="), "&")...)
		shown = append(shown, wantMistakeAt(t, page, ` name="roles"`))

		wantEveryWordingIn(t, shown)
	})
}

// wantLastFieldRefused sends a form, written as in mistakes, and returns the mistake that the page shows at the last field.
func (p *person) wantLastFieldRefused(form, entered string) string {
	p.t.Helper()
	fields := strings.Split(strings.ReplaceAll(entered, "LONG", strings.Repeat("a", 70_000)), "&")
	name, value, _ := strings.Cut(fields[len(fields)-1], "=")
	control := ` name="` + name + `"`
	if strings.Count(entered, "&"+name+"=") > 1 { // the row matters too
		control += ` value="` + html.EscapeString(value) + `"`
	}
	_, page := p.send(form, fields...)
	return wantMistakeAt(p.t, page, control)
}

// wantEveryWordingIn checks that each row of wordings is the first match for one of the mistakes that pages have shown.
func wantEveryWordingIn(t *testing.T, shown []string) {
	t.Helper()
	patterns := console.Wordings()
	reached := map[int]bool{}
	for _, text := range shown {
		// A page capitalizes the message, or puts an introduction before it.
		text = strings.TrimPrefix(text, "You may not do that. Your identity is limited: ")
		if text == "" {
			continue // wantMistakeAt has reported it
		}
		uncapitalized := strings.ToLower(text[:1]) + text[1:]
		reached[slices.IndexFunc(patterns, func(p *regexp.Regexp) bool { return p.MatchString(text) || p.MatchString(uncapitalized) })] = true
	}
	for row, pattern := range patterns {
		if strings.Contains(pattern.String(), "|") {
			t.Errorf("the wording `%s` has alternatives: give each alternative a separate row", pattern)
		}
		if !reached[row] {
			t.Errorf("no refused form reached the wording `%s`: update the pattern, add a form to mistakes, or delete the row", pattern)
		}
	}
}

func TestEachMistakeHasItsPlace(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{}`)
		form := with(s.ann.editForm(), "outage=2d", "url=orders")
		status, page := s.ann.send("change-service", form...)
		wantMistakeAt(t, page, `name="url"`)
		s.ann.expect(400, `id="mistake-outage"`)(status, page)

		s.kim.expect(403, `role="alert">You may not do that.`)(s.kim.send("change-service", with(s.kim.editForm(), "url=https://orders.example")...))
	})
}
