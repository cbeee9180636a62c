package cluster_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const confirmed = "X-Jeton-Confirmed"

// call is a request that is sent repeatedly.
type call struct {
	method, path, body string
	options            []nodetest.Option
}

func (r call) at(n *nodetest.Node) (nodetest.Answer, error) {
	return n.Try(r.method, r.path, r.body, r.options...)
}

// authority is a credential or a privilege, and how to revoke it.
type authority struct {
	use call
	// good and refused are the statuses of the two possible answers to use.
	good, refused func(nodetest.Answer) bool
	revoke        call
}

func status(want int) func(nodetest.Answer) bool {
	return func(a nodetest.Answer) bool { return a.Status == want }
}

// credentialOf is a credential: 200 until it is revoked, then 401.
func credentialOf(credential nodetest.Option, revoke call) authority {
	return authority{call{http.MethodGet, story.WhoAmI, "", []nodetest.Option{credential}}, status(http.StatusOK), status(http.StatusUnauthorized), revoke}
}

// rightOf is the privilege to read the cluster's health. The credential stays valid when the
// privilege is revoked.
func rightOf(credential nodetest.Option, revoke call) authority {
	return authority{call{http.MethodGet, "/_cluster/health", "", []nodetest.Option{credential}}, status(http.StatusOK), status(http.StatusForbidden), revoke}
}

func put(path, body string) call { return call{method: http.MethodPut, path: path, body: body} }

func remove(path, body string) call {
	return call{method: http.MethodDelete, path: path, body: body}
}

// inUse uses the authority at all nodes until it was revoked and each client has been refused
// several times. Requests after the answer to the revocation must be refused.
func (a authority) inUse(t *testing.T, c *nodetest.Cluster, gone *atomic.Bool) *sync.WaitGroup {
	var clients sync.WaitGroup
	for _, n := range c.Nodes {
		for range 2 {
			clients.Go(func() {
				for refusals := 0; refusals < 3; time.Sleep(time.Millisecond) { // the nodes need the processor too
					late := gone.Load()
					got, err := a.use.at(n)
					switch {
					case err != nil || !a.good(got) && !a.refused(got):
						t.Errorf("at %s: %d %s %v", n.Name, got.Status, got.Body, err)
						return
					case late && a.good(got):
						t.Errorf("%s accepts what was taken away (read by %s)", n.Name, got.Header.Get("X-Jeton-Read"))
						return
					case late:
						refusals++
					}
				}
			})
		}
	}
	return &clients
}

// withASlowFollower starts three nodes with leases. The other two commit a revocation before one
// follower hears of it, so that follower would accept the credential if the leader did not wait.
func withASlowFollower(t *testing.T) *nodetest.Cluster {
	t.Helper()
	c := nodetest.StartWith(t, 3, nodetest.Options{Gates: true, Settings: []string{story.TokenServiceOn}})
	c.Follower().Delay(20 * time.Millisecond)
	story.Leased(t, c)
	return c
}

// This is the central guarantee: once any node has answered the revocation, every node refuses the
// next request.
func TestARevocationUnderTrafficIsFinalOnEveryNode(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := withASlowFollower(t)
		for what, prepare := range testkit.Sample(2, revocations()) {
			for i, at := range c.Nodes {
				testkit.Case(t, what+" at "+at.Name, func(t *testing.T) {
					words := strings.NewReplacer(" ", "-", "'", "").Replace(what)
					a := prepare(t, c.Nodes[(i+1)%3], fmt.Sprint(words, i))
					for _, n := range c.Nodes {
						if got, err := a.use.at(n); err != nil || !a.good(got) {
							t.Fatalf("before the change, at %s: %d %s %v", n.Name, got.Status, got.Body, err)
						}
					}
					var gone atomic.Bool
					clients := a.inUse(t, c, &gone)
					answer, err := a.revoke.at(at)
					gone.Store(true)
					for _, n := range []*nodetest.Node{c.Nodes[(i+1)%3], c.Nodes[(i+2)%3], at} {
						if got, err := a.use.at(n); err != nil || !a.refused(got) {
							t.Errorf("the first request to %s: %d %s %v", n.Name, got.Status, got.Body, err)
						}
					}
					clients.Wait()
					if err != nil || answer.Status != http.StatusOK {
						t.Errorf("the change: %d %s %v", answer.Status, answer.Body, err)
					}
					if by := answer.Header.Get(confirmed); by != "3/3" {
						t.Errorf("confirmed by %q, want 3/3", by)
					}
				})
			}
		}
	})
}

// One of two concurrent deletes finds nothing. That answer, too, guarantees that no node accepts
// the token.
func TestADeleteThatFindsNothingGuaranteesTheSame(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := withASlowFollower(t)
		for i := range 10 {
			name := fmt.Sprint("twice", i)
			a := credentialOf(nodetest.Bearer(story.Create(t, c.Nodes[i%3], name)), remove(story.Tokens+"/"+name, ""))
			var gone atomic.Bool
			clients := a.inUse(t, c, &gone)
			var deletes sync.WaitGroup
			var found atomic.Int32
			for k := range 2 {
				at, other := c.Nodes[(i+k)%3], c.Nodes[(i+k+1)%3]
				deletes.Go(func() {
					got, err := a.revoke.at(at)
					gone.Store(true)
					if used, useErr := a.use.at(other); useErr != nil || !a.refused(used) {
						t.Errorf("after %d of %s, %s says %d %v", got.Status, at.Name, other.Name, used.Status, useErr)
					}
					if err != nil || got.Status != http.StatusOK && got.Status != http.StatusNotFound || got.Header.Get(confirmed) != "3/3" {
						t.Errorf("delete at %s: %d %s %v, confirmed by %q", at.Name, got.Status, got.Body, err, got.Header.Get(confirmed))
					}
					if got.Status == http.StatusOK {
						found.Add(1)
					}
				})
			}
			deletes.Wait()
			clients.Wait()
			if found.Load() != 1 {
				t.Errorf("%d of two deletes have found the token", found.Load())
			}
		}
	})
}

// user creates a user and a role with that name. The role allows reading the cluster's health.
func user(t *testing.T, n *nodetest.Node, name string) nodetest.Option {
	t.Helper()
	story.Must(t, n, http.MethodPut, "/_security/role/"+name, `{"cluster":["monitor"]}`)
	story.Must(t, n, http.MethodPut, "/_security/user/"+name, `{"password":"a-long-password","roles":["`+name+`"]}`)
	return story.As(name, "a-long-password")
}

// accessToken is one of a user of that name.
func accessToken(t *testing.T, n *nodetest.Node, name string) nodetest.Option {
	t.Helper()
	user(t, n, name)
	return nodetest.Bearer(accessOf(t, n, name))
}

func accessOf(t *testing.T, n *nodetest.Node, name string) string {
	t.Helper()
	return story.PairOf(t, story.Must(t, n, http.MethodPost, story.OAuth, story.PasswordGrant(name, "a-long-password"))).Access
}

// worker returns the token of a user-managed service account whose role has that name.
func worker(t *testing.T, n *nodetest.Node, name string) (credential nodetest.Option, account string) {
	t.Helper()
	account = "/_security/service/apps/" + name
	story.Must(t, n, http.MethodPut, "/_security/role/"+name, `{"cluster":["monitor"]}`)
	story.Must(t, n, http.MethodPut, account, `{"roles":["`+name+`"]}`)
	return nodetest.Bearer(story.BearerOf(t, story.Must(t, n, http.MethodPost, account+"/credential/token/t", ""))), account
}

// revocations are all kinds of revocations. Each creates what it revokes, under a unique name.
func revocations() map[string]func(t *testing.T, n *nodetest.Node, name string) authority {
	return map[string]func(t *testing.T, n *nodetest.Node, name string) authority{
		"a token is deleted": func(t *testing.T, n *nodetest.Node, name string) authority {
			return credentialOf(nodetest.Bearer(story.Create(t, n, name)), remove(story.Tokens+"/"+name, ""))
		},
		"a token is rotated": func(t *testing.T, n *nodetest.Node, name string) authority {
			return credentialOf(nodetest.Bearer(story.Create(t, n, name)),
				call{method: http.MethodPost, path: story.Tokens + "/" + name + "/_rotate", body: `{"grace_period":"0"}`})
		},
		"a token that passes gateways is deleted": func(t *testing.T, n *nodetest.Node, name string) authority {
			a := credentialOf(nodetest.Bearer(story.Create(t, n, name)), remove(story.Tokens+"/"+name, ""))
			a.use.path = "/_jeton/auth?account=elastic/fleet-server"
			return a
		},
		"an account loses the role that a gateway requires": func(t *testing.T, n *nodetest.Node, name string) authority {
			credential, account := worker(t, n, name)
			a := rightOf(credential, put(account, `{"roles":[]}`))
			a.use.path = "/_jeton/auth?role=" + name
			return a
		},
		"a user is disabled": func(t *testing.T, n *nodetest.Node, name string) authority {
			return credentialOf(user(t, n, name), put("/_security/user/"+name+"/_disable", ""))
		},
		"a user is deleted": func(t *testing.T, n *nodetest.Node, name string) authority {
			return credentialOf(user(t, n, name), remove("/_security/user/"+name, ""))
		},
		"a password is changed": func(t *testing.T, n *nodetest.Node, name string) authority {
			return credentialOf(user(t, n, name), put("/_security/user/"+name+"/_password", `{"password":"another-password"}`))
		},
		"a user is replaced": func(t *testing.T, n *nodetest.Node, name string) authority {
			return credentialOf(user(t, n, name), put("/_security/user/"+name, `{"password":"another-password","roles":[]}`))
		},
		"a user loses a role": func(t *testing.T, n *nodetest.Node, name string) authority {
			return rightOf(user(t, n, name), put("/_security/user/"+name, `{"roles":[]}`))
		},
		"a role is changed": func(t *testing.T, n *nodetest.Node, name string) authority {
			return rightOf(user(t, n, name), put("/_security/role/"+name, `{"cluster":["manage_token"]}`))
		},
		"a role is deleted": func(t *testing.T, n *nodetest.Node, name string) authority {
			return rightOf(user(t, n, name), remove("/_security/role/"+name, ""))
		},
		"roles are changed in bulk": func(t *testing.T, n *nodetest.Node, name string) authority {
			return rightOf(user(t, n, name), call{method: http.MethodPost, path: "/_security/role", body: `{"roles":{"` + name + `":{"cluster":[]}}}`})
		},
		"roles are deleted in bulk": func(t *testing.T, n *nodetest.Node, name string) authority {
			return rightOf(user(t, n, name), remove("/_security/role", `{"names":["`+name+`","nobodys-role"]}`))
		},
		"a service account is disabled": func(t *testing.T, n *nodetest.Node, name string) authority {
			credential, account := worker(t, n, name)
			return credentialOf(credential, put(account, `{"roles":["`+name+`"],"enabled":false}`))
		},
		"a service account is deleted": func(t *testing.T, n *nodetest.Node, name string) authority {
			credential, account := worker(t, n, name)
			return credentialOf(credential, remove(account+"?force=true", ""))
		},
		"a service account loses a role": func(t *testing.T, n *nodetest.Node, name string) authority {
			credential, account := worker(t, n, name)
			return rightOf(credential, put(account, `{"roles":[]}`))
		},
		"an access token is invalidated": func(t *testing.T, n *nodetest.Node, name string) authority {
			user(t, n, name)
			access := accessOf(t, n, name)
			return credentialOf(nodetest.Bearer(access), remove(story.OAuth, `{"token":"`+access+`"}`))
		},
		"access tokens of a user are invalidated": func(t *testing.T, n *nodetest.Node, name string) authority {
			return credentialOf(accessToken(t, n, name), remove(story.OAuth, `{"username":"`+name+`"}`))
		},
		"access tokens of a realm are invalidated": func(t *testing.T, n *nodetest.Node, name string) authority {
			return credentialOf(accessToken(t, n, name), remove(story.OAuth, `{"realm_name":"default_native"}`))
		},
		"access tokens of a user in a realm are invalidated": func(t *testing.T, n *nodetest.Node, name string) authority {
			return credentialOf(accessToken(t, n, name), remove(story.OAuth, `{"realm_name":"default_native","username":"`+name+`"}`))
		},
		"the owner of an access token is disabled": func(t *testing.T, n *nodetest.Node, name string) authority {
			return credentialOf(accessToken(t, n, name), put("/_security/user/"+name+"/_disable", ""))
		},
		"the owner of an access token is deleted": func(t *testing.T, n *nodetest.Node, name string) authority {
			return credentialOf(accessToken(t, n, name), remove("/_security/user/"+name, ""))
		},
		"the owner of an access token loses a role": func(t *testing.T, n *nodetest.Node, name string) authority {
			return rightOf(accessToken(t, n, name), put("/_security/user/"+name, `{"roles":[]}`))
		},
		"the owner of an access token gets another password": func(t *testing.T, n *nodetest.Node, name string) authority {
			return credentialOf(accessToken(t, n, name), put("/_security/user/"+name+"/_password", `{"password":"another-password"}`))
		},
		"the user who ran as the owner of an access token gets another password": func(t *testing.T, n *nodetest.Node, name string) authority {
			return credentialOf(accessByRunningAs(t, n, name), put("/_security/user/"+name+"-runner/_password", `{"password":"another-password"}`))
		},
		"access tokens that were made by running as their owner are invalidated": func(t *testing.T, n *nodetest.Node, name string) authority {
			return credentialOf(accessByRunningAs(t, n, name), remove(story.OAuth, `{"username":"`+name+`-runner"}`))
		},
		"an application's privilege is changed": applicationPrivilege(func(name string) call {
			return put("/_security/privilege", `{"`+name+`":{"read":{"actions":["data:read/other"]}}}`)
		}),
		"an application's privilege is deleted": applicationPrivilege(func(name string) call {
			return remove("/_security/privilege/"+name+"/read", "")
		}),
	}
}

// applicationPrivilege is tested through an action that it includes.
func applicationPrivilege(revoke func(name string) call) func(*testing.T, *nodetest.Node, string) authority {
	return func(t *testing.T, n *nodetest.Node, name string) authority {
		application := strings.ReplaceAll(name, "-", "")
		story.Must(t, n, http.MethodPut, "/_security/privilege", `{"`+application+`":{"read":{"actions":["data:read/one"]}}}`)
		story.Must(t, n, http.MethodPut, "/_security/role/"+name, `{"applications":[{"application":"`+application+`","privileges":["read"],"resources":["*"]}]}`)
		story.Must(t, n, http.MethodPut, "/_security/user/"+name, `{"password":"a-long-password","roles":["`+name+`"]}`)
		has := func(all bool) func(nodetest.Answer) bool {
			return func(a nodetest.Answer) bool {
				return a.Status == http.StatusOK && strings.Contains(a.Body, fmt.Sprintf(`"has_all_requested":%v`, all))
			}
		}
		ask := `{"application":[{"application":"` + application + `","privileges":["data:read/one"],"resources":["x"]}]}`
		use := call{http.MethodPost, "/_security/user/_has_privileges", ask, []nodetest.Option{story.As(name, "a-long-password")}}
		return authority{use, has(true), has(false), revoke(application)}
	}
}

// sendLater sends a request without its body, and returns when the node has accepted
// the caller and waits for the body. finish sends it.
func sendLater(t *testing.T, n *nodetest.Node, method, path string, o nodetest.Option) (finish func(body string) nodetest.Answer) {
	t.Helper()
	body, pipe := io.Pipe()
	accepted, answer := make(chan struct{}), make(chan nodetest.Answer, 1)
	go func() {
		a, _ := n.Try(method, path, "", o, nodetest.Header("Expect", "100-continue"), nodetest.Header("Content-Type", "application/json"), func(r *http.Request) {
			r.Body, r.ContentLength = body, -1
			trace := &httptrace.ClientTrace{Got1xxResponse: func(int, textproto.MIMEHeader) error { close(accepted); return nil }}
			*r = *r.WithContext(httptrace.WithClientTrace(r.Context(), trace))
		})
		_ = body.CloseWithError(io.ErrClosedPipe)
		answer <- a
	}()
	select {
	case <-accepted:
	case a := <-answer:
		t.Fatalf("%s %s was answered without its body: %d %s", method, path, a.Status, a.Body)
	case <-time.After(nodetest.Patience):
		t.Fatalf("%s does not ask for the body", n.Name)
	}
	return func(text string) nodetest.Answer {
		_, _ = io.WriteString(pipe, text)
		_ = pipe.Close()
		return <-answer
	}
}

// A thief who expects the revocation starts requests before it, and sends their last byte after it.
func TestARevokedCredentialChangesNothingByARequestThatBeganBefore(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 3, nodetest.Options{Settings: []string{story.TokenServiceOn, story.QuickHashing}})
		n, other := c.Nodes[0], c.Nodes[1]
		backup := story.SavedBackup(t, n)
		const all, account = `{"cluster":["all"]}`, "/_security/service/apps/admin"
		password := story.Holder(t, n, "ann", all)
		narrowed := story.Holder(t, n, "bob", all)
		story.Holder(t, n, "eve", all)
		access := story.PairOf(t, story.Must(t, n, http.MethodPost, story.OAuth, story.PasswordGrant("eve", "a-long-password"))).Access
		story.Must(t, n, http.MethodPut, account, `{"roles":["superuser"]}`)
		service := story.BearerOf(t, story.Must(t, n, http.MethodPost, account+"/credential/token/t", ""))
		for name, thief := range map[string]struct {
			credential         nodetest.Option
			method, path, body string // how it is revoked
		}{
			"a password of a deleted user":    {password, http.MethodDelete, "/_security/user/ann", ""},
			"a password of a user's old role": {narrowed, http.MethodPut, "/_security/role/bob", `{}`},
			"an access token":                 {nodetest.Bearer(access), http.MethodDelete, story.OAuth, `{"token":"` + access + `"}`},
			"a service token":                 {nodetest.Bearer(service), http.MethodDelete, account + "/credential/token/t", ""},
		} {
			testkit.Case(t, name, func(t *testing.T) {
				put := sendLater(t, other, http.MethodPut, "/_security/user/backdoor", thief.credential)
				read := sendLater(t, other, http.MethodPost, "/_security/_query/user", thief.credential)
				restore := sendLater(t, other, http.MethodPost, story.RestorePath+"?bring_back", thief.credential)
				story.Must(t, n, thief.method, thief.path, thief.body)
				story.WantStatus(t, http.StatusForbidden, put(`{"password":"a-long-password","roles":["superuser"]}`), "a user")
				story.WantStatus(t, http.StatusForbidden, read(`{}`), "a query")
				story.WantStatus(t, http.StatusForbidden, restore(backup), "a restore")
				story.WantStatus(t, http.StatusNotFound, n.Do(http.MethodGet, "/_security/user/backdoor", ""), "the user")
			})
		}
	})
}
