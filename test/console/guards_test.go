package console

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"jeton/client"
	"jeton/node/nodetest"
)

func TestAServicesPageShowsItsGuards(t *testing.T) {
	t.Parallel()
	b, cluster := openBrowser(t), nodetest.Start(t, 1)
	n := cluster.Nodes[0]
	n.Do("PUT", "/_security/service/shop/orders", `{"roles":[]}`)
	n.Do("PUT", "/_jeton/service/shop/orders", `{"allow":{"shop":{"accounts":["shop/*"]}}}`)
	token := n.Do("PUT", "/_security/service/shop/orders/credential/token/guard", "").JSON(t)["token"].(map[string]any)["value"].(string)
	jeton, err := client.New(client.Config{URL: n.URL(), Token: client.Static(token)})
	if err != nil {
		t.Fatal(err)
	}
	guard, err := jeton.Guard("shop/orders", http.NotFoundHandler(), client.GuardOptions{Name: "orders-7d9c5b6f4-x2x8k"})
	if err != nil {
		t.Fatal(err)
	}
	defer guard.Close()
	cluster.Eventually("the guard caches a credential", func() error {
		request := httptest.NewRequest("GET", "/", nil)
		request.Header.Set("Authorization", "Bearer "+token)
		if guard.ServeHTTP(httptest.NewRecorder(), request); guard.Status().Local == 0 {
			return errors.New("it has asked about every request")
		}
		return nil
	})

	b.signIn(n)
	b.sees("Guards")
	b.open(n.URL() + "/_console/service?service=shop/orders")
	b.sees("orders-7d9c5b6f4-x2x8k")
	b.check("service-guards")
	b.open(n.URL() + "/_console/fleet")
	b.sees("orders-7d9c5b6f4-x2x8k")
	b.check("fleet")
}
