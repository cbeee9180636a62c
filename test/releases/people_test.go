package releases

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"jeton/internal/testing/signintest"
	"jeton/internal/testing/testissuer"
	"jeton/node/nodetest"
)

// startWithProvider starts today's node in the test's process, where people can sign in.
func startWithProvider(t *testing.T, provider *signintest.Provider) (*nodetest.Cluster, *node) {
	c := nodetest.StartWith(t, 1, nodetest.Options{
		Settings: append(provider.Settings, "xpack.security.http.ssl.enabled=true", "xpack.security.audit.enabled=true"),
	})
	c.Trust(c.CACert())
	c.Nodes[0].Do(http.MethodPut, "/_security/user/elastic/_password", `{"password":"`+password+`"}`)
	c.Password = password
	address, err := url.Parse(c.Nodes[0].URL())
	must(t, err)
	return c, &node{t: t, name: "node0", dir: c.Nodes[0].Dir, http: address.Host}
}

func TestCommandsOfTheFourthReleaseLeavePeopleAndRoleMappingsAlone(t *testing.T) {
	old, provider := release(t, fourthRelease), signintest.NewProvider(t)
	c, n := startWithProvider(t, provider)

	const mapping = "/_security/role_mapping/platform"
	n.do(http.MethodPut, "/_security/role/watcher", `{"cluster":["monitor"]}`)
	n.do(http.MethodPut, mapping, `{"enabled":true,"roles":["superuser","watcher"],"rules":{"field":{"groups":"platform"}}}`)
	before := string(n.get(mapping))
	ann := "Bearer " + provider.Token(t, c.Nodes[0], testissuer.Claims{"sub": "1", "preferred_username": "ann", "groups": "platform"})
	n.as(ann, http.MethodPut, "/_security/service/shop/web", `{"roles":[]}`)
	n.as(ann, http.MethodPost, tokenPath("shop/web", "laptop"), "")

	n.write("exported.yml", n.command(old, "export"))
	n.do(http.MethodPut, "/_security/service/shop/unlisted", `{"roles":[]}`)
	n.commands(old, []step{
		{"user list", "elastic"},
		{"token list", "laptop"},
		{"status", "node0"},
		{"audit", "oidc:ann#"},
		{"role show watcher", "monitor"},
		{"apply -f exported.yml --prune --yes", "shop/unlisted"},
		{"backup save people.backup", ""},
		{"backup restore people.backup", ""},
		{"role delete watcher", "watcher"},
	})
	if after := string(n.get(mapping)); after != before {
		t.Errorf("the mapping was %s, and is %s", before, after)
	}
	n.wantStatus(http.StatusOK, "a person's session", ann)
}

// wantNoPeopleYet checks an upgraded node while the old one is still a member.
func wantNoPeopleYet(next string, upgraded, old *node) {
	upgraded.t.Helper()
	for line, advice := range map[string]string{
		"role-mapping create platform --group platform --role superuser": old.name,
		"login --no-browser": "upgrade all nodes",
	} {
		if _, stderr, err := upgraded.tryCommand(next, strings.Fields(line)...); err == nil || !strings.Contains(stderr, advice) || !strings.Contains(stderr, "upgrade") {
			upgraded.t.Errorf("jeton %s in a mixed cluster: %v\n%s", line, err, stderr)
		}
	}
	user := "at-" + upgraded.name
	upgraded.write("password", "a-new-password\n")
	upgraded.command(next, "user", "create", user, "--role", "viewer", "--new-password-file", "password")
	old.wantStatus(http.StatusOK, "a user from an upgraded node", basic(user, "a-new-password"))
	rotated := upgraded.command(next, "token", "rotate", "apps/ci", "renewed", "--grace", "0")
	old.wantStatus(http.StatusOK, "a token that an upgraded node has rotated", "Bearer "+rotated)
}
