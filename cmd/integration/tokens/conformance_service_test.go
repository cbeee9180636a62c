package tokens_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const (
	openService        = "apps/open"
	admitsEveryAccount = `{"allow":{"all":{"accounts":["*/*"]}}}`
)

var anonymously = nodetest.Header("Authorization", "")

// serviceEndings lists the changes of a service that stop a request for POST /orders/7. An empty
// after deletes the service.
var serviceEndings = map[string]struct {
	before, after string
	anonymous     bool
}{
	"rule removed":      {admitsEveryAccount, `{}`, false},
	"account removed":   {admitsEveryAccount, `{"allow":{"all":{"accounts":["shop/*"]}}}`, false},
	"role required":     {admitsEveryAccount, `{"allow":{"all":{"accounts":["*/*"],"roles":["viewer"]}}}`, false},
	"methods narrowed":  {admitsEveryAccount, `{"allow":{"all":{"accounts":["*/*"],"methods":["GET"]}}}`, false},
	"paths narrowed":    {admitsEveryAccount, `{"allow":{"all":{"accounts":["*/*"],"paths":["/stock"]}}}`, false},
	"deleted":           {admitsEveryAccount, "", false},
	"path made private": {`{"public":["/orders"]}`, `{}`, true},
	"enforced":          {`{"mode":"observe"}`, `{}`, false},
	"enforced for all":  {`{"mode":"observe"}`, admitsEveryAccount, true},
}

// requestsFor returns POST /orders/7 in each form in which a gateway can ask about it.
func requestsFor(service string, credential nodetest.Option) (attempts []attempt) {
	method, uri := nodetest.Header("X-Forwarded-Method", http.MethodPost), nodetest.Header("X-Forwarded-Uri", "/orders/7")
	for _, path := range []string{"/_jeton/auth?service=" + service, "/_jeton/auth/", "/_jeton/check/" + service + "/orders/7"} {
		attempts = append(attempts, attempt{path, func(n *nodetest.Node) int {
			return n.Do(http.MethodPost, path, "", credential, method, uri, nodetest.Header("X-Jeton-Require", "service="+service)).Status
		}})
	}
	return attempts
}

// The guarantee for services. Each change is made twice: with all nodes reachable, and while one that
// has a lease is cut off.
func TestEveryChangeOfAServiceEndsAccessAtEveryNode(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		testkit.Long(t)
		const lease, name = time.Second, "shop/orders"
		c := story.WithGates(t, lease)
		s := &stage{t: t, c: c, name: "caller"}
		token := s.serviceToken("").authorization()
		s.change(http.MethodPut, "/_jeton/service/"+name, `{}`)
		s.guards = guardEachNode(t, c, name)
		for how, e := range serviceEndings {
			for _, cut := range []bool{false, true} {
				testkit.Case(t, fmt.Sprintf("%s/cut off %t", how, cut), func(t *testing.T) {
					method, credential := http.MethodPut, token
					if e.after == "" {
						method = http.MethodDelete
					}
					if e.anonymous {
						credential = anonymously
					}
					s.change(http.MethodPut, "/_jeton/service/"+name, e.before)
					story.LeasedFor(t, c, lease)
					uses := append(requestsFor(name, credential), s.atGuards(credential)...)
					s.expect(uses, true)
					s.expect(uses, true)
					if !cut {
						s.change(method, "/_jeton/service/"+name, e.after)
					} else {
						n := c.Follower()
						defer c.Heal()
						story.Must(t, c.CutOff(n), method, "/_jeton/service/"+name, e.after)
						for _, use := range uses {
							if status := use.try(n); status != http.StatusServiceUnavailable {
								t.Errorf("%s at the node that is cut off: status %d", use.entrance, status)
							}
						}
						c.Heal()
						c.WaitReady()
					}
					s.expect(uses, false)
					s.expectStreamsToEnd()
				})
			}
		}
	})
}
