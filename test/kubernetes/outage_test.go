package kubernetes

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
)

func TestServicesOutlastAnOutage(t *testing.T) {
	r, shop := newRelease(t), newNamespace(t, "shop")
	r.install("--set", "trustServiceAccounts.enabled=true")
	guarded := r.followGuardManual(shop)
	r.jeton("account", "create", "shop/checkout")
	r.jeton("trust", "create", "shop/checkout/pods", "--issuer", "kubernetes", "--claim", "sub=system:serviceaccount:"+shop.name+":checkout")
	token := r.jeton("token", "create", "shop/checkout/laptop")

	gateway := "http://orders." + r.name + ".svc:8000"
	admin := r.newClient(r.ca())
	for name, keys := range map[string]string{
		"shop/orders":   `"outage": "1h", "public": ["/healthz"], "tls": "auto", "url": "` + guarded.url + `"`,
		"front/catalog": `"outage": "1h", "upstream": "http://127.0.0.1:8080", "url": "` + gateway + `"`,
		"front/ledger":  `"upstream": "http://127.0.0.1:8080", "url": "` + gateway + `/ledger"`,
	} {
		record := `{` + keys + `, "allow": {"checkout": {"accounts": ["shop/checkout"]}}}`
		_, err := admin.expect(http.StatusOK, http.MethodPut, "/_jeton/service/"+name, basic("elastic", r.secret("elastic_password")), record)
		must(t, err)
	}
	var nodes []string
	for i := range 3 {
		nodes = append(nodes, fmt.Sprintf("https://jeton-%d.%s.svc:9200", i, r.name))
	}
	r.startOrders("--services", "front/*", "--resolver", "none", "--node", strings.Join(nodes, ","))
	answers := func(want, url string) func() error {
		return prints(want, "curl", "--silent", "--max-time", "30", "--write-out", " [%{http_code}]", "--header", "Authorization: Bearer "+token, "--cacert", guarded.rootFile, url)
	}
	const admitted = "shop/checkout [200]"
	eventually(t, "the strict service admits its caller", answers(admitted, gateway+"/ledger"))
	checkout := guarded.startCaller(shop, "checkout")
	checkout.awaitAnswer("200 shop/checkout")
	awaitLocalDecisions(t, shop.kubectl("get", "pods", "--selector", "app.kubernetes.io/name=orders", "--output", "jsonpath={.items[0].status.podIP}"))

	r.cutOff("jeton-0", "jeton-2")
	r.awaitUnready("jeton-1")
	eventually(t, "the Service jeton leads to no node", func() error {
		if _, err := r.newClient(r.ca()).expect(http.StatusOK, http.MethodGet, "/livez", "", ""); err == nil {
			return errors.New("a node answers")
		}
		return nil
	})
	for range 5 {
		must(t, answers("[503]", gateway+"/ledger")())
		must(t, answers(admitted, gateway)())
	}
	if got := checkout.answers(); !slices.Equal(got, []string{"200"}) {
		t.Errorf("while the majority was lost, the guard's caller got %s", got)
	}

	// The new pod's guard has no certificate and knows no caller, so it asks the node that is left.
	shop.kubectl("rollout", "restart", "deployment/orders")
	shop.kubectl("rollout", "status", "deployment/orders")
	eventually(t, "the new guard admits a caller", answers(admitted, guarded.url))
}
