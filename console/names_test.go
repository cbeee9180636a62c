package console_test

import (
	"encoding/json"
	"fmt"
	"html"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/internal/text/safetext"
	"jeton/model/token"
	"jeton/node/nodetest"
)

// form returns the fields of a form on a page as a browser would send them: name=value.
func (p *person) form(page, action string) (fields []string) {
	p.t.Helper()
	_, text := p.open(page)
	_, text, found := strings.Cut(text, `action="/_console/`+action+`" class="fields"`)
	if !found {
		p.t.Fatalf("%s has no form %s", page, action)
	}
	text, _, _ = strings.Cut(text, "</form>")
	return fieldsOf(text)
}

var (
	control   = regexp.MustCompile(`<input[^>]* name="(\w+)" value="([^"]*)"[^>]*>`)
	textareas = regexp.MustCompile(`<textarea name="(\w+)"[^>]*>([^<]*)`)
	selects   = regexp.MustCompile(`<select name="(\w+)"[^>]*>(?:<option[^>]*>[^<]*</option>)*?<option value="([^"]*)"[^>]* selected`)
)

func fieldsOf(form string) (fields []string) {
	for _, kind := range []*regexp.Regexp{control, textareas, selects} {
		for _, m := range kind.FindAllStringSubmatch(form, -1) {
			if isChoice := strings.Contains(m[0], `type="checkbox"`) || strings.Contains(m[0], `type="radio"`); !isChoice || strings.Contains(m[0], " checked") {
				fields = append(fields, m[1]+"="+html.UnescapeString(m[2]))
			}
		}
	}
	return fields
}

// with returns the fields with other values for some of them.
func with(fields []string, changed ...string) []string {
	return append(slices.DeleteFunc(slices.Clone(fields), func(field string) bool {
		name, _, _ := strings.Cut(field, "=")
		return slices.ContainsFunc(changed, func(c string) bool { return strings.HasPrefix(c, name+"=") })
	}), changed...)
}

// confirm sends a form, and then the confirmation that it asks for.
func (p *person) confirm(form string, fields ...string) (status int, text string) {
	p.t.Helper()
	_, page := p.send(form, fields...)
	return p.send(form, append(fieldsOf(page), "sure=yes")...)
}

func TestSavingRolesKeepsEveryName(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		ann := signedIn(t, n, "elastic", nodetest.Password)
		put(t, n, "/_security/role/reports,superuser", `{}`)
		const held = `["\"a\"","\u003cb\u003e \u0026amp;","reports,superuser","token=x"]`
		for _, c := range []struct{ path, more, page, form string }{
			{"/_security/user/kim", `"password":"s3krit-password","full_name":"Kim","metadata":{"n":1.0}`, "user?user=kim", "change-user"},
			{"/_security/service/apps/ci", `"description":"builds"`, "account?account=apps/ci", "change-account"},
		} {
			setRoles := func(roles string) { n.Do("PUT", c.path, `{"roles":`+roles+`,`+c.more+`}`) }
			stored := func() string { return n.Do("GET", c.path, "").Body }
			hasRoles := func(want string) {
				t.Helper()
				if got := stored(); !strings.Contains(got, `"roles":`+want) {
					t.Errorf("got %s, want the roles %s", got, want)
				}
			}
			setRoles(held)
			before, opened := stored(), ann.form(c.page, c.form)
			ann.expect(200, "Nothing was changed.")(ann.send(c.form, opened...))
			if stored() != before {
				t.Errorf("%s became %s", before, stored())
			}
			ann.expect(200, "viewer</a>")(ann.send(c.form, append(opened, "roles=viewer")...))
			hasRoles(`["\"a\"","<b> &amp;","reports,superuser","token=x","viewer"]`)

			setRoles(`["viewer"]`)
			ann.expect(200, "Nothing was changed.")(ann.send(c.form, opened...))
			ann.expect(409, "Somebody else has changed the roles")(ann.send(c.form, with(opened, "roles=editor")...))
			opened = ann.form(c.page, c.form)
			ann.expect(400, "There is no role [inventroy-read]")(ann.send(c.form, with(opened, "roles=inventroy-read")...))
			hasRoles(`["viewer"]`)
			ann.expect(200, `>reports,superuser</a>`)(ann.send(c.form, append(opened, "roles=reports,superuser")...))
			hasRoles(`["reports,superuser","viewer"]`)
			none := slices.DeleteFunc(ann.form(c.page, c.form), func(field string) bool { return strings.HasPrefix(field, "roles=") })
			ann.expect(200, "changed.")(ann.send(c.form, none...))
			hasRoles(`[]`)
		}
	})
}

func TestAnyNameWorksInFormsAndLinks(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		ann := signedIn(t, n, "elastic", nodetest.Password)
		for _, name := range []string{"CN=kim,OU=x", `"a"  'b'`, "50%2F", "a/../b", "..", "a?token=b#c&d", "-h", "a+b:c;", "*", `\`} {
			shown := func(status int, page string) (int, string) { return status, html.UnescapeString(page) }
			ann.expect(200, "User "+name+" was created.")(shown(ann.send("create-user", "user="+name, "password=s3krit-password")))
			kim := stranger(t, n)
			kim.expect(200, ">"+name+"<")(shown(kim.send("sign-in", "username="+name, "password=s3krit-password")))
			_, list := ann.open("users")
			link := regexp.MustCompile(`href="/_console/(user\?[^"]+)"`).FindStringSubmatch(list)[1]
			ann.expect(200, "The roles of "+name+" were changed.")(shown(ann.send("change-user", append([]string{"roles=viewer"}, ann.form(html.UnescapeString(link), "change-user")...)...)))
			ann.expect(200, "<h1>"+name+" ")(shown(stranger(t, n).send("sign-in", "username=elastic", "password="+nodetest.Password, "next=/_console/user?user="+url.QueryEscape(name))))
			ann.expect(200, "User "+name+" was deleted.")(shown(ann.confirm("delete-user", "user="+name)))
			ann.expect(200, "Role "+name+" was created.")(shown(ann.send("create-role", "role="+name)))
			ann.expect(200, "Role "+name+" was deleted.")(shown(ann.confirm("delete-role", "role="+name)))
		}
	})
}

func TestPagesShowHiddenCharactersAndQuoteCommands(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 1)
		n := c.Nodes[0]
		ann := signedIn(t, n, "elastic", nodetest.Password)
		const text = "a\u009b\u202e\x1bb"
		quoted, _ := json.Marshal(text)
		n.Do("PUT", "/_security/service/apps/ci", fmt.Sprintf(`{"roles":[],"description":%s}`, quoted))
		ann.expect(200, `a\u009b\u202e\x1bb`)(ann.open("accounts"))
		status, page := ann.send("create-account", "account=apps/ci", "description=a\u200cb<")
		ann.expect(400, `value="a&#8204;b&lt;"`)(status, page)
		if page != safetext.Lines(page) {
			t.Errorf("the page has a hidden character: %+q", page)
		}

		hashing, err := token.ParseAlgorithm("pbkdf2_1000")
		if err != nil {
			t.Fatal(err)
		}
		hash, err := hashing.Hash(token.NewSecret())
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(n.ServiceTokens(), []byte("elastic/kibana/-h:"+hash.Text()+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		c.Eventually("the page offers to delete the token", func() error {
			if _, page := ann.open("account?account=elastic/kibana"); !strings.Contains(page, "jeton service-tokens delete -- elastic/kibana -h<") {
				return fmt.Errorf("the page is %s", page)
			}
			return nil
		})
	})
}
