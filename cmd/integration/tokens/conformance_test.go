package tokens_test

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/auth/files"
	"jeton/internal/testing/guardtest"
	"jeton/internal/testing/signintest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
	"jeton/node/nodetest"
)

// ending creates a credential under a unique name, and returns how to make it invalid.
type ending func(s *stage) (held, func())

// endings lists every way in which each kind of credential becomes invalid. The keys are the types
// in package auth that implement its interface Credential.
var endings = map[string]map[string]ending{
	"serviceTokenCredential": {
		"deleted":          onServiceToken(http.MethodDelete, "/credential/token/t", ""),
		"rotated":          onServiceToken(http.MethodPost, "/credential/token/t/_rotate", `{"grace_period":"0"}`),
		"account disabled": onServiceToken(http.MethodPut, "", `{"roles":["superuser"],"enabled":false}`),
		"account deleted":  onServiceToken(http.MethodDelete, "?force=true", ""),
		"replaced": func(s *stage) (held, func()) {
			return s.serviceToken(""), func() {
				s.change(http.MethodDelete, s.account()+"/credential/token/t", "")
				s.serviceToken("")
			}
		},
		"imported elsewhere, and deleted": func(s *stage) (held, func()) {
			h := s.serviceToken("")
			s.importCopy("/_security/service/ads/"+s.name, h.token)
			return h, func() { s.change(http.MethodDelete, s.account()+"/credential/token/t", "") }
		},
		"imported into its own account, and deleted": onCopiedToken(http.MethodDelete, "/credential/token/t", ""),
		"imported into its own account, and rotated": onCopiedToken(http.MethodPost, "/credential/token/t/_rotate", `{"grace_period":"0"}`),
		"narrow, and deleted": func(s *stage) (held, func()) {
			return s.serviceToken(`{"roles":[]}`), func() { s.change(http.MethodDelete, s.account()+"/credential/token/t", "") }
		},
		"renewed": onServiceToken(http.MethodPost, "/credential/token/t/_rotate", `{"grace_period":"0","expiration":"90d"}`),
		"renewed by itself, and deleted": func(s *stage) (held, func()) {
			s.expires = time.Now().Add(8 * time.Second)
			h := s.serviceToken(`{"expiration":"6s","renewable":true}`)
			next, _ := token.ParseBearer(h.token)
			next.Secret = token.NewSecret()
			time.Sleep(3 * time.Second) // the condition is the time itself
			s.change(http.MethodPost, "/_jeton/renewal", `{"hash":"`+token.HashFast(next.Secret).Text()+`"}`, nodetest.Bearer(h.token))
			h.token = next.Encode()
			return h, func() { s.change(http.MethodDelete, s.account()+"/credential/token/t", "") }
		},
		"enrolled, and deleted":                onEnrolledToken(http.MethodDelete, "", ""),
		"enrolled, and given to a new machine": onEnrolledToken(http.MethodPost, "/_rotate", `{"grace_period":"0","enroll_within":"1h"}`),
		"kept through an enrollment, and rotated": func(s *stage) (held, func()) {
			h, rotate := s.serviceToken(""), s.account()+"/credential/token/t/_rotate"
			s.change(http.MethodPost, rotate, `{"enroll_within":"1h"}`)
			s.enroll(story.BearerOf(s.t, s.change(http.MethodPost, rotate, `{"enroll_within":"1h"}`)))
			return h, func() { s.change(http.MethodPost, rotate, "") }
		},
		"deleted in a batch": func(s *stage) (held, func()) {
			h := s.serviceToken("")
			s.change(http.MethodPost, s.account()+"/credential/token/other", "")
			return h, func() {
				s.change(http.MethodPost, "/_jeton/token/_bulk_revoke", `{"names":["`+h.user+`/other","`+h.user+`/t"]}`)
			}
		},
		"deleted by itself": func(s *stage) (held, func()) {
			h := s.serviceToken("")
			return h, func() { s.change(http.MethodDelete, s.account()+"/credential/token/t", "", nodetest.Bearer(h.token)) }
		},
		"grace period ended": func(s *stage) (held, func()) {
			return s.serviceToken(""), func() {
				s.change(http.MethodPost, s.account()+"/credential/token/t/_rotate", `{"grace_period":"100ms"}`)
				time.Sleep(100 * time.Millisecond) // the condition is the time itself
			}
		},
		"expired": func(s *stage) (held, func()) {
			s.expires = time.Now().Add(time.Second) // in its last second, it creates no access tokens
			h := s.serviceToken(`{"expiration":"2s"}`)
			expired := time.After(2 * time.Second)
			return h, func() { <-expired }
		},
		"dropped by a restore": func(s *stage) (held, func()) {
			backup := story.SavedBackup(s.t, s.node())
			return s.serviceToken(""), func() { s.change(http.MethodPost, story.RestorePath, backup, story.Confirmed) }
		},
	},
	"importedKeyCredential": importedKeyEndings,
	"jwtCredential":         jwtEndings,
	"trustCredential":       trustEndings,
	"personCredential":      personEndings,
	"sessionCredential":     personTokenEndings,
	"userCredential": {
		"password changed": onUser(http.MethodPut, "/_password", `{"password":"another-password"}`),
		"overwritten":      onUser(http.MethodPut, "", `{"password":"another-password","roles":["superuser"]}`),
		"disabled":         onUser(http.MethodPut, "/_disable", ""),
		"deleted":          onUser(http.MethodDelete, "", ""),
	},
	"runAsCredential": {
		"runner's password changed": onRunAs(http.MethodPut, "/_security/user/%s-runner/_password", `{"password":"another-password"}`),
		"runner disabled":           onRunAs(http.MethodPut, "/_security/user/%s-runner/_disable", ""),
		"runner's role changed":     onRunAs(http.MethodPut, "/_security/role/%s-runner", `{}`),
		"user disabled":             onRunAs(http.MethodPut, "/_security/user/%s/_disable", ""),
		"user deleted":              onRunAs(http.MethodDelete, "/_security/user/%s", ""),
	},
	"accessTokenCredential": {
		"signed out": func(s *stage) (held, func()) {
			_, session := s.signIn(s.node(), s.user())
			return held{session: session}, func() { s.signOut(session) }
		},
		"invalidated": onAccessToken(func(s *stage, p story.Pair) { s.change(http.MethodDelete, story.OAuth, `{"token":"`+p.Access+`"}`) }),
		"user's tokens invalidated": onAccessToken(func(s *stage, _ story.Pair) {
			s.change(http.MethodDelete, story.OAuth, `{"username":"`+s.name+`"}`)
		}),
		"realm's tokens invalidated": onAccessToken(func(s *stage, _ story.Pair) {
			s.change(http.MethodDelete, story.OAuth, `{"realm_name":"default_native"}`)
		}),
		"revoked": onAccessToken(func(s *stage, p story.Pair) { s.revoke(p.Access) }),
		"imported, and revoked": onAccessToken(func(s *stage, p story.Pair) {
			s.importCopy(s.account(), p.Access)
			s.revoke(p.Access)
		}),
		"refresh token revoked": onAccessToken(func(s *stage, p story.Pair) { s.revoke(p.Refresh) }),
		"later refresh token revoked": onAccessToken(func(s *stage, p story.Pair) {
			s.revoke(story.PairOf(s.t, s.change(http.MethodPost, story.OAuth, story.RefreshGrant(p.Refresh))).Refresh)
		}),
		"earlier refresh token revoked": func(s *stage) (held, func()) {
			h := s.user()
			first := story.PairOf(s.t, s.change(http.MethodPost, story.OAuth, story.PasswordGrant(h.user, h.password)))
			second := story.PairOf(s.t, s.change(http.MethodPost, story.OAuth, story.RefreshGrant(first.Refresh)))
			return held{user: h.user, token: second.Access, derived: true}, func() { s.revoke(first.Refresh) }
		},
	},
	// It stands for the other kinds in a guard's open requests, so their endings cover it.
	"Basis": {},
	// No node can create one. auth/credential_unbound_test.go stores and ends them.
	"unboundCredential": {},
	"fileTokenCredential": {
		"deleted": func(s *stage) (held, func()) {
			b := token.Bearer{Namespace: "elastic", Service: "fleet-server", Name: s.name, Secret: token.NewSecret()}
			h, hash := held{user: b.Account(), token: b.Encode(), inFile: true}, s.hash(b.Secret)
			s.edit(h, http.StatusOK, func(n *nodetest.Node) ([]string, error) {
				return files.CreateToken(n.ServiceTokens(), b.Account(), b.Name, hash)
			})
			return h, func() {
				s.edit(h, http.StatusUnauthorized, func(n *nodetest.Node) ([]string, error) {
					return files.DeleteToken(n.ServiceTokens(), b.Account(), b.Name)
				})
			}
		},
	},
	"fileUserCredential": {
		"deleted": onFileUser(func(s *stage, dir string) ([]string, error) { return files.DeleteUser(dir, s.name) }),
		"password changed": onFileUser(func(s *stage, dir string) ([]string, error) {
			return files.SetPassword(dir, s.name, s.hash(token.NewSecret()))
		}),
	},
}

// The guarantee, for everything that a caller can present: once a credential has become invalid,
// every entrance of every node refuses it, and the access tokens and sessions that were created
// with it. Each was accepted everywhere just before, so whatever a node may cache is cached.
func TestEveryCredentialEndsAtEveryEntranceOfEveryNode(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		testkit.Long(t)
		provider := signintest.NewProvider(t)
		c := nodetest.StartWith(t, 3, nodetest.Options{Settings: append(provider.Settings, story.TokenServiceOn)})
		story.Leased(t, c)
		story.Must(t, c.Nodes[0], http.MethodPut, "/_jeton/service/"+openService, admitsEveryAccount)
		guards, count := guardEachNode(t, c, openService), 0
		for _, kind := range slices.Sorted(maps.Keys(endings)) {
			for how := range testkit.Sample(2, endings[kind]) {
				count++
				testkit.Case(t, kind+"/"+how, func(t *testing.T) {
					s := &stage{t: t, c: c, provider: provider, guards: guards, name: fmt.Sprint("caller", count), turn: count}
					h, end := endings[kind][how](s)
					uses := s.usesOf(h)
					s.expect(uses, true)
					s.expect(uses, true)
					end()
					s.expect(uses, false)
					s.expectStreamsToEnd()
				})
			}
		}
	})
}

func TestEveryKindOfCredentialIsInTheConformanceTest(t *testing.T) {
	files, err := filepath.Glob("../../../auth/*.go")
	if err != nil {
		t.Fatal(err)
	}
	var kinds []string
	method := regexp.MustCompile(`(?m)^func \((?:\w+ )?\*?(\w+)\) identify\((?:\w+ )?\*Directory,`)
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range method.FindAllStringSubmatch(string(source), -1) {
			kinds = append(kinds, match[1])
		}
	}
	slices.Sort(kinds)
	if tested := slices.Sorted(maps.Keys(endings)); !slices.Equal(kinds, tested) {
		t.Errorf("package auth has the kinds %v, but endings has %v: list how each kind becomes invalid", kinds, tested)
	}
}

// stage is the cluster during one ending.
type stage struct {
	t       *testing.T
	c       *nodetest.Cluster
	name    string    // of everything that the ending creates
	turn    int       // selects the next node
	expires time.Time // after it, a slow test no longer expects the credential to be valid

	provider *signintest.Provider
	browser  *http.Transport // nil until the first request to the console

	guards  map[*nodetest.Node]guardtest.Site // each borrows from its node
	streams []guardtest.Stream                // open at the guards
	// merelyExpires: the credential ends in a way that closes no stream.
	merelyExpires bool
}

// node returns the nodes in rotation, so that no change is always made at the leader.
func (s *stage) node() *nodetest.Node {
	s.turn++
	return s.c.Nodes[s.turn%len(s.c.Nodes)]
}

func (s *stage) change(method, path, body string, o ...nodetest.Option) nodetest.Answer {
	s.t.Helper()
	a := s.node().Do(method, path, body, o...)
	story.WantStatus(s.t, http.StatusOK, a, method+" "+path)
	return a
}

func (s *stage) revoke(value string) {
	s.t.Helper()
	s.change(http.MethodPost, "/oauth2/revoke", tokenForm(value), asForm)
}

func (s *stage) account() string { return "/_security/service/apps/" + s.name }

func (s *stage) serviceToken(options string) held {
	s.change(http.MethodPut, s.account(), `{"roles":["superuser"]}`)
	return held{user: "apps/" + s.name, token: story.BearerOf(s.t, s.change(http.MethodPost, s.account()+"/credential/token/t", options))}
}

func (s *stage) user() held {
	s.change(http.MethodPut, "/_security/user/"+s.name, `{"password":"a-long-password","roles":["superuser"]}`)
	return held{user: s.name, password: "a-long-password"}
}

func (s *stage) hash(secret token.Secret) token.Hash {
	algorithm, err := token.ParseAlgorithm("pbkdf2_1000")
	if err != nil {
		s.t.Fatal(err)
	}
	hash, err := algorithm.Hash(secret)
	if err != nil {
		s.t.Fatal(err)
	}
	return hash
}

// edit changes the files of all nodes, and waits until each has read them.
func (s *stage) edit(h held, want int, change func(*nodetest.Node) ([]string, error)) {
	s.t.Helper()
	for _, n := range s.c.Nodes {
		if _, err := change(n); err != nil {
			s.t.Fatal(err)
		}
	}
	for _, n := range s.c.Nodes {
		story.Answers(s.t, s.c, n, want, h.gatewayPath(), h.authorization())
	}
}

func onServiceToken(method, path, body string) ending {
	return func(s *stage) (held, func()) {
		return s.serviceToken(""), func() { s.change(method, s.account()+path, body) }
	}
}

// enroll returns the value that a machine has made. The string is refused everywhere, before and after that, and so is
// its secret in the form of a token.
func (s *stage) enroll(text string) string {
	e, err := token.ParseEnrollment(text)
	if err != nil {
		s.t.Fatal(err)
	}
	refused := func() {
		for _, value := range []string{text, e.Bearer.Encode()} {
			for _, n := range s.c.Nodes {
				for _, path := range []string{story.WhoAmI, "/_jeton/renewal", "/_jeton/auth?account=" + e.Account()} {
					story.WantStatus(s.t, http.StatusUnauthorized, n.Do(http.MethodGet, path, "", nodetest.Bearer(value)), "an enrollment string at "+path)
				}
			}
		}
	}
	refused()
	defer refused()
	own := e.Bearer
	own.Secret = token.NewSecret()
	s.change(http.MethodPost, "/_jeton/enrollment", `{"enrollment_string":"`+text+`","hash":"`+token.HashFast(own.Secret).Text()+`"}`)
	return own.Encode()
}

func onEnrolledToken(method, path, body string) ending {
	return func(s *stage) (held, func()) {
		h := s.serviceToken(`{"enroll_within":"1h"}`)
		h.token = s.enroll(h.token)
		return h, func() { s.change(method, s.account()+"/credential/token/t"+path, body) }
	}
}

func onUser(method, path, body string) ending {
	return func(s *stage) (held, func()) {
		return s.user(), func() { s.change(method, "/_security/user/"+s.name+path, body) }
	}
}

func onRunAs(method, path, body string) ending {
	return func(s *stage) (held, func()) {
		s.user()
		story.Holder(s.t, s.node(), s.name+"-runner", `{"run_as":["`+s.name+`"]}`)
		h := held{user: s.name + "-runner", password: "a-long-password", runAs: s.name}
		return h, func() { s.change(method, fmt.Sprintf(path, s.name), body) }
	}
}

func onAccessToken(end func(*stage, story.Pair)) ending {
	return func(s *stage) (held, func()) {
		h := s.user()
		p := story.PairOf(s.t, s.change(http.MethodPost, story.OAuth, story.PasswordGrant(h.user, h.password)))
		return held{user: h.user, token: p.Access, derived: true}, func() { end(s, p) }
	}
}

func onFileUser(end func(s *stage, dir string) ([]string, error)) ending {
	return func(s *stage) (held, func()) {
		h := held{user: s.name, password: "a-long-password", inFile: true}
		hash := s.hash(token.SecretFrom(h.password))
		dirOf := func(n *nodetest.Node) string { return filepath.Dir(n.ServiceTokens()) }
		s.edit(h, http.StatusOK, func(n *nodetest.Node) ([]string, error) {
			return files.AddUser(dirOf(n), h.user, hash, []string{"superuser"})
		})
		return h, func() {
			s.edit(h, http.StatusUnauthorized, func(n *nodetest.Node) ([]string, error) { return end(s, dirOf(n)) })
		}
	}
}

// held is a credential as its holder has it: a token, or a password.
type held struct {
	user, password, token string
	runAs                 string
	session               []*http.Cookie // of the console, instead of a token or a password
	imported              bool
	inFile, isJWT         bool
	derived               bool      // an access token, with which nothing can be created
	uses                  []attempt // replaces the usual entrances
}

func (h held) isAccount() bool { return strings.Contains(h.user, "/") }

func (h held) authorization() nodetest.Option {
	if h.token != "" {
		return nodetest.Bearer(h.token)
	}
	return story.As(h.user, h.password)
}

func (h held) requirement() string {
	if h.isAccount() {
		return "account=" + h.user
	}
	return "role=superuser&users=true"
}

func (h held) gatewayPath() string { return "/_jeton/auth?" + h.requirement() }
