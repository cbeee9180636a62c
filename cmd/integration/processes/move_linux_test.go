package processes_test

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// steadyCaller opens a new connection for each call, so it verifies the guard's current certificate.
type steadyCaller struct {
	url, root, token string
	calls            atomic.Int64
}

func (c *steadyCaller) call() error {
	request, err := http.NewRequest(http.MethodGet, c.url+"/orders", nil)
	if err != nil {
		return err
	}
	if c.token != "" {
		request.Header.Set("Authorization", "Bearer "+c.token)
	}
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: testkit.CertPool([]byte(c.root))}, DisableKeepAlives: true}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the status is %s", response.Status)
	}
	return nil
}

// start waits for the first successful call. After that, every failed call fails the test.
func (c *steadyCaller) start(t *testing.T) (stop func()) {
	testkit.Eventually(t, "a call to "+c.url, c.call)
	var stopped atomic.Bool
	done := make(chan struct{})
	go func() {
		defer close(done)
		for ; !stopped.Load(); time.Sleep(20 * time.Millisecond) {
			if err := c.call(); err != nil {
				t.Errorf("a call to %s was lost: %v", c.url, err)
			}
			c.calls.Add(1)
		}
	}()
	stop = func() { stopped.Store(true); <-done }
	t.Cleanup(stop)
	return stop
}

func (c *steadyCaller) awaitCalls(t *testing.T, more int64) {
	want := c.calls.Load() + more
	testkit.Eventually(t, "further calls to "+c.url, func() error {
		if got := c.calls.Load(); got < want {
			return fmt.Errorf("%d calls of %d", got, want)
		}
		return nil
	})
}

func TestAServiceMovesToANewHostWithoutLosingACall(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	node, proxy := programtest.NewProcess(t, "node0"), programtest.NewProcess(t, "proxy")
	node.Start("--bootstrap", "-E", "xpack.security.authc.token.enabled=true")
	jeton := func(args ...string) string { return programtest.MustClient(t, node.Ready(), args...) }
	oldURL := strings.TrimSuffix(startAutoGuard(t, node.Ready(), "shop/orders", "localhost", "").url, "/hello")
	newURL := strings.Replace(oldURL, "localhost", "127.0.0.1", 1)
	jeton("account", "create", "shop/web")
	jeton("service", "update", "shop/orders", "--rule", "web: accounts=shop/web")
	root, token := jeton("service", "cert", "shop/orders"), strings.TrimSpace(jeton("token", "create", "shop/web/t"))
	tokenFile := filepath.Join(proxy.Dir, "token")
	testkit.WriteFile(t, tokenFile, token)
	proxy.Run(programtest.Command(t, "proxy", "shop/orders="+proxy.HTTPAddress, "--url", node.Ready(), "--token-file", tokenFile))
	atOld, atNew := &steadyCaller{url: oldURL, root: root, token: token}, &steadyCaller{url: newURL, root: root, token: token}
	proxied := &steadyCaller{url: "http://" + proxy.HTTPAddress, root: root}
	leaveOldHost := atOld.start(t)
	proxied.start(t)

	jeton("service", "update", "shop/orders", "--tls-host", "localhost", "--tls-host", "127.0.0.1")
	atNew.start(t)
	jeton("service", "update", "shop/orders", "--service-url", newURL)
	atOld.awaitCalls(t, 100) // enough time for a guard to replace its certificate
	leaveOldHost()

	jeton("service", "update", "shop/orders", "--tls-host", "")
	testkit.Eventually(t, "the certificate to lose the old host", func() error {
		if outcome := fmt.Sprint(atOld.call()); !strings.Contains(outcome, "x509:") {
			return fmt.Errorf("the call's error is %s", outcome)
		}
		return nil
	})
	proxied.awaitCalls(t, 10)
}
