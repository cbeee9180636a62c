package kubernetes

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestAGuardProtectsTheServiceInItsPod(t *testing.T) {
	r, shop, other := newRelease(t), newNamespace(t, "shop"), newNamespace(t, "other")
	r.install("--set", "trustServiceAccounts.enabled=true")
	orders := r.followGuardManual(shop)
	r.jeton("account", "create", "shop/checkout")
	r.jeton("trust", "create", "shop/checkout/pods", "--issuer", "kubernetes", "--claim", "sub=system:serviceaccount:"+shop.name+":checkout")
	pod := shop.kubectl("get", "pods", "--selector", "app.kubernetes.io/name=orders", "--output", "jsonpath={.items[0].status.podIP}")

	checkout, stranger := orders.startCaller(shop, "checkout"), orders.startCaller(other, "stranger")
	checkout.awaitAnswer("200 shop/checkout")
	if answer := stranger.call(); !strings.HasPrefix(answer, "401") {
		t.Errorf("a pod of another namespace got %q", answer)
	}
	around := stranger.kubectl("exec", stranger.pod, "--", "sh", "-c", "curl --silent --max-time 60 http://"+pod+":8080; echo $?")
	if around != "7" { // curl cannot connect
		t.Errorf("at the service's own port, a pod got %q", around)
	}
	stranger.kubectl("delete", "pod", stranger.pod)
	awaitLocalDecisions(t, pod)

	// Every pod of Jeton is deleted in turn, and so also the one that lends.
	kept := orders.openStream(r.jeton("token", "create", "shop/checkout/kept"))
	revoked := orders.openStream(r.jeton("token", "create", "shop/checkout/revoked"))
	r.kubectl("rollout", "restart", "statefulset/jeton")
	r.awaitNodes(3)
	kept.awaitMore()
	revoked.awaitMore()
	awaitLocalDecisions(t, pod)

	r.jeton("token", "revoke", "shop/checkout", "revoked")
	if revoked.awaitEnd() == nil {
		t.Error("the revoked stream ended like a complete response")
	}
	kept.awaitMore()

	// The service finishes its stream after SIGTERM, and the guard must still be there to pass it on.
	shop.kubectl("rollout", "restart", "deployment/orders")
	if err := kept.awaitEnd(); err != nil {
		t.Errorf("the old pod cut off its stream: %v", err)
	}
	checkout.awaitAnswer("200 shop/checkout")
	if answers := checkout.answers(); !slices.Equal(answers, []string{"200"}) {
		t.Errorf("while the pods were replaced, the caller got %s", answers)
	}

	// Every pod has been replaced, and the root from the start still verifies the guard.
	if later := orders.openStream(r.jeton("token", "create", "shop/checkout/later")); bytes.Equal(later.guardKey, kept.guardKey) {
		t.Error("the new pod's guard has the old pod's key")
	}
}

// guardedService is the service of the manual. Its callers use TLS, and verify the guard with the service's root.
type guardedService struct {
	r        release
	url      string
	rootFile string
}

func (r release) followGuardManual(shop *namespace) guardedService {
	r.t.Helper()
	r.followManual(shop, "docs/protect/guards-kubernetes.md", "", "orders.yaml")
	return guardedService{r, "https://orders." + shop.name + ".svc:8000", save(r.t, r.jeton("service", "cert", "shop/orders")+"\n")}
}

// startCaller starts a caller whose pod has the service's root.
func (g guardedService) startCaller(n *namespace, pod string) caller {
	n.t.Helper()
	n.kubectl("create", "configmap", "service-root", "--from-file", "root.crt="+g.rootFile)
	return g.r.startCaller(n, pod, "--cacert", "/token/root.crt", g.url)
}

// followManual runs the blocks of a page that follow a heading, with this story's namespaces and images. It saves
// a block of YAML as manifest.
func (r release) followManual(shop *namespace, path, heading, manifest string) {
	r.t.Helper()
	page, err := os.ReadFile("../../" + path)
	must(r.t, err)
	_, section, found := strings.Cut(string(page), heading)
	if !found {
		r.t.Fatalf("%s has no heading %q", path, heading)
	}
	text := strings.NewReplacer(
		"--namespace jeton", "--namespace "+r.name,
		"jeton.svc", r.name+".svc",
		"shop.svc", shop.name+".svc",
		"--namespace shop", "--namespace "+shop.name,
		"serviceaccount:shop:", "serviceaccount:"+shop.name+":",
		"registry.example/jeton:VERSION", "jeton-test:current",
		"registry.example/orders:1.0.0", "jeton-test:orders",
		"registry.example/curl:1.0.0", "jeton-test-tools\n          imagePullPolicy: Never",
	).Replace(section)

	dir := r.t.TempDir()
	prelude := fmt.Sprintf("cd '%s'\njeton() { %s; }\n", dir, strings.Join(r.inPod("jeton-1", `"$@"`), " "))
	for _, block := range regexp.MustCompile("(?s)```(sh|yaml)\n(.*?)```").FindAllStringSubmatch(text, -1) {
		if block[1] == "yaml" {
			must(r.t, os.WriteFile(filepath.Join(dir, manifest), []byte(block[2]), 0o600))
		} else {
			run(r.t, "", "sh", "-ec", prelude+block[2])
		}
	}
}

// awaitLocalDecisions waits until the guard at this address has a lease, and admits more requests without
// asking a node.
func awaitLocalDecisions(t *testing.T, address string) {
	t.Helper()
	metric := func(name string) int {
		_, rest, _ := strings.Cut(run(t, "", "curl", "--silent", "--fail", "http://"+address+":8001/metrics"), "\n"+name+" ")
		line, _, _ := strings.Cut(rest, "\n")
		value, err := strconv.ParseFloat(line, 64)
		must(t, err)
		return int(value)
	}
	const local = `jeton_guard_requests_total{result="local"}`
	before := metric(local)
	eventually(t, "the guard decides by itself", func() error {
		if lease, decided := metric("jeton_guard_has_lease"), metric(local)-before; lease == 0 || decided < 10 {
			return fmt.Errorf("it has %d leases, and has decided %d requests", lease, decided)
		}
		return nil
	})
}

// stream is an open request for /stream of the program in the directory orders.
type stream struct {
	t     *testing.T
	lines atomic.Int64
	ended atomic.Bool
	err   error // once ended; nil if the response was complete

	guardKey []byte // the public key in the guard's verified certificate
}

func (g guardedService) openStream(token string) *stream {
	t := g.r.t
	t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(testkit.ReadFile(t, g.rootFile)))
	verifying := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	t.Cleanup(verifying.CloseIdleConnections)

	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, g.url+"/stream", nil)
	must(t, err)
	req.Header.Set("Authorization", "Bearer "+token)
	resp, err := verifying.Do(req)
	must(t, err)
	t.Cleanup(func() { _ = resp.Body.Close() })
	if resp.StatusCode != http.StatusOK {
		t.Fatalf("the stream got %s", resp.Status)
	}
	s := &stream{t: t, guardKey: resp.TLS.PeerCertificates[0].RawSubjectPublicKeyInfo}
	go func() {
		defer s.ended.Store(true)
		lines := bufio.NewScanner(resp.Body)
		for lines.Scan() {
			s.lines.Add(1)
		}
		s.err = lines.Err()
	}()
	return s
}

// awaitMore fails the test unless the stream is still running.
func (s *stream) awaitMore() {
	s.t.Helper()
	before := s.lines.Load()
	eventually(s.t, "the stream continues", func() error {
		if s.ended.Load() {
			s.t.Fatalf("the stream has ended: %v", s.err)
		}
		if s.lines.Load() == before {
			return errors.New("no line has arrived")
		}
		return nil
	})
}

// awaitEnd returns an error if the stream was cut off.
func (s *stream) awaitEnd() error {
	s.t.Helper()
	eventually(s.t, "the stream has ended", func() error {
		if !s.ended.Load() {
			return errors.New("it is still open")
		}
		return nil
	})
	return s.err
}
