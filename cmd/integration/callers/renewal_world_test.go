package callers_test

import (
	"net/http"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/story"
	"jeton/node"
	"jeton/node/nodetest"
)

// world is a cluster with the account shop/web, which the service shop/orders admits.
type world struct {
	*nodetest.Cluster
	node *nodetest.Node
}

func newWorld(t *testing.T, nodes int) world {
	c := nodetest.StartWith(t, nodes, nodetest.Options{
		Settings: []string{story.TokenServiceOn, "xpack.security.audit.enabled=true"},
		Tune:     func(_ string, o *node.Options) { o.UpkeepInterval = 200 * time.Millisecond },
	})
	w := world{c, c.Nodes[nodes-1]}
	for _, account := range []string{"shop/web", "shop/orders", "shop/other"} {
		story.Must(t, w.node, http.MethodPut, "/_security/service/"+account, `{"roles":[]}`)
	}
	story.Must(t, w.node, http.MethodPut, "/_jeton/service/shop/orders", `{"url":"https://orders.example","allow":{"web":{"accounts":["shop/web"]}}}`)
	return w
}

func (w world) admin(t *testing.T) commandtest.Terminal { return commandtest.Admin(t, w.node.URL()) }
