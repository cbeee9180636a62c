//go:build unix

package callers_test

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/cli/cluster"
	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// addNode starts a further node, to which the people then send their commands.
func (s *site) addNode() *nodetest.Node {
	n := s.cluster.Add()
	s.cluster.WaitReady()
	s.admin.Env[0], s.ann.Env[1] = "JETON_URL="+n.URL(), "JETON_URL="+n.URL()
	return n
}

func (s *site) leave(n *nodetest.Node) commandtest.Outcome {
	s.Helper()
	defer n.Stop()
	return s.admin.Succeeds("jeton node leave --url " + n.URL())
}

// wantURLs expects these addresses in a directory, in any order, and in the form of JETON_URL.
func (s *site) wantURLs(dir string, want ...string) {
	s.Helper()
	got := strings.Split(s.file(dir, "url"), ",")
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		s.Errorf("the machine has the addresses %q, want %q", got, want)
	}
}

// keepCalling calls every few seconds, for the time d.
func keepCalling(call func(), d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(5 * time.Second) {
		call()
	}
}

func TestEnrolledMachinesOutliveAllNodes(t *testing.T) {
	tell(t, 3, func(s *site) {
		s.ann.Succeeds(createService)
		guard, proxy, timer := s.enroll("shop/orders/a --expires 10m"), s.enroll("shop/web/a --expires 10m"), s.enroll("shop/web/timer")
		if err := os.Remove(proxy + "/cluster.json"); err != nil { // as if 0.6.0 had enrolled it
			s.Fatal(err)
		}
		call, _ := s.serve(guard, proxy)
		var urls []string
		for _, old := range slices.Clone(s.cluster.Nodes) {
			urls = append(urls, s.addNode().URL())
			keepCalling(call, 150*time.Second)
			s.machine("").Succeeds("jeton token renew --identity "+timer, "stored the nodes' changed addresses")
			if said := s.leave(old).Stderr; said != cluster.AuditAdvice {
				s.Errorf("a removal that harms nobody says:\n%s", said)
			}
		}
		keepCalling(call, 2*time.Minute)
		s.machine("").Succeeds("jeton token renew --identity " + timer)
		for _, dir := range []string{guard, proxy, timer} {
			s.wantURLs(dir, urls...)
		}
		time.Sleep(10 * time.Minute) // every token from before has expired
		call()
	})
}

func TestARemovalNamesTheProcessesThatItLeavesWithoutAnAddress(t *testing.T) {
	tell(t, 1, func(s *site) {
		s.ann.Succeeds(createService)
		first, dir := s.cluster.Nodes[0], s.enroll("shop/web/a")
		for service, flags := range map[string][]string{
			"shop/follows": nil, "shop/fixed": {"--url", first.URL()}, "shop/balanced": {"--url", strings.Replace(first.URL(), "127.0.0.1", "localhost", 1)},
		} {
			s.ann.Succeeds("jeton service create " + service + " --rule web:accounts=shop/web")
			commandtest.Start(s.T, nil, append([]string{"proxy", service + "=0", "--identity", dir, "--to", service + "=http://127.0.0.1:1"}, flags...)...).Ready()
		}
		commandtest.Start(s.T, nil, "guard", "shop/orders", "--identity", s.enroll("shop/orders/a"), "--url", first.URL(), "--listen", "0", "--upstream", "http://127.0.0.1:1").Ready()
		s.addNode()
		time.Sleep(3 * time.Minute)

		said := s.admin.Succeeds("jeton node remove "+first.Name, "no member's address left", "shop/fixed", "shop/orders", "load balancer", "was removed")
		_, unchecked, _ := strings.Cut(said.Stderr, "load balancer")
		if strings.Contains(said.Stderr, "shop/follows") || !strings.Contains(unchecked, "shop/balanced") || strings.Count(unchecked, "connected") != 1 {
			s.Errorf("the warning names the wrong processes:\n%s", said.Text())
		}
	})
}

func TestAMachineKeepsWhatAPersonHasAddedToItsAddresses(t *testing.T) {
	tell(t, 1, func(s *site) {
		first, balancer := s.cluster.Nodes[0], "https://"+testkit.FreeAddress(s.T)
		edited := "# Ask the platform team.\n" + first.URL() + "/\n" + balancer + " # the load balancer\n"
		dirs := map[string]string{}
		for way, save := range testkit.WaysToSave() {
			dirs[way] = s.enroll("shop/web")
			testkit.WriteFile(s.T, dirs[way]+"/url", save(edited))
		}
		second := s.addNode()
		for _, dir := range dirs {
			s.machine("").Succeeds("jeton token renew --identity " + dir)
		}
		s.leave(first)
		for way, dir := range dirs {
			s.machine("").Succeeds("jeton token renew --identity " + dir)
			got := s.file(dir, "url")
			if strings.Contains(got, first.ClientAddress()) || !strings.Contains(got, "# Ask the platform team.\n"+balancer+" # the load balancer\n") || !strings.HasSuffix(got, second.URL()) {
				s.Errorf("%s: the file has:\n%s", way, got)
			}
		}
	})
}

func TestAMachineUsesNoAddressAtWhichADifferentClusterAnswers(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		files := testkit.CompanyCertificate(t, "127.0.0.1")
		c := nodetest.StartWith(t, 2, nodetest.Options{Settings: []string{
			"xpack.security.http.ssl.enabled=true", "xpack.security.http.ssl.certificate=" + files.Certificate, "xpack.security.http.ssl.key=" + files.Key,
		}})
		s := &site{T: t, cluster: c, caFile: files.CA}
		s.furnish(c.Nodes[0].URL())
		dir := s.enroll("shop/web/a")
		c.Trust([]byte(testkit.ReadFile(t, files.CA)))
		down := s.addNode()
		address := down.ClientAddress()
		down.Stop()

		certificate, err := tls.LoadX509KeyPair(files.Certificate, files.Key)
		if err != nil {
			t.Fatal(err)
		}
		listener, err := testkit.Machine(t).Listen(address)
		if err != nil {
			t.Fatal(err)
		}
		var requests testkit.Log
		other := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprintf(&requests, "%s %q\n", r.URL, r.Header.Get("Authorization"))
			if r.Header["Authorization"] != nil {
				w.WriteHeader(http.StatusUnauthorized)
			}
			_, _ = io.WriteString(w, `{"cluster_uuid":"staging","certificate":"of staging"}`)
		})}
		defer other.Close()
		go func() {
			_ = other.Serve(tls.NewListener(listener, &tls.Config{Certificates: []tls.Certificate{certificate}}))
		}()

		s.machine("").Succeeds("jeton token renew --identity "+dir, address+" is not added")
		s.wantURLs(dir, c.Nodes[0].URL(), c.Nodes[1].URL())
		if requests.String() != "/_jeton/login/info \"\"\n" {
			t.Errorf("the other server has received:\n%s", &requests)
		}

		// The machine had learned the address before the other cluster took it.
		testkit.WriteFile(t, dir+"/url", "https://"+address+","+c.Nodes[0].URL())
		s.machine("").Succeeds("jeton token renew --identity "+dir, "is not due")
		if strings.Contains(requests.String(), "Bearer") {
			t.Error("the other server has received the token")
		}
	})
}

// plainSite starts a cluster without TLS.
func plainSite(t *testing.T) *site {
	return newSite(t, nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{story.TokenServiceOn, story.AuditOn, shortLogins}}))
}

func TestWithoutTLSOnlyEnrollingAgainRepairsRunningProcesses(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		s := plainSite(t)
		s.ann.Succeeds(createService)
		first, guard, proxy := s.cluster.Nodes[0], s.enroll("shop/orders/a"), s.enroll("shop/web/a")
		call, _ := s.serve(guard, proxy)
		s.addNode()
		time.Sleep(3 * time.Minute)
		s.wantURLs(guard, first.URL())
		s.leave(first)
		s.machine("").Exits(1, "jeton token renew --identity "+guard, "(from "+guard+"/url)", "has been replaced")

		s.machine(s.ann.Succeeds("jeton token rotate shop/orders/a --enroll --grace 0").Stdout).Succeeds("jeton enroll " + guard)
		time.Sleep(loginLifetime + time.Minute)
		if status, body, err := testkit.Get(s.T, s.proxyURL, ""); err != nil || status != http.StatusServiceUnavailable || !strings.Contains(body, "cannot log in") || !strings.Contains(body, proxy+"/url") {
			s.Errorf("a proxy whose access token has expired answers %d %s, %v", status, body, err)
		}
		s.machine(s.ann.Succeeds("jeton token rotate shop/web/a --enroll --grace 0").Stdout).Succeeds("jeton enroll " + proxy)
		time.Sleep(10 * time.Second)
		call()
	})
}

func TestAnUnusableFileDoesNotBreakARunningProcess(t *testing.T) {
	tell(t, 1, func(s *site) {
		s.ann.Succeeds(createService)
		guard, proxy := s.enroll("shop/orders/a --expires 10m"), s.enroll("shop/web/a --expires 10m")
		call, _ := s.serve(guard, proxy)
		if err := os.Remove(guard + "/ca.crt"); err != nil {
			s.Fatal(err)
		}
		testkit.WriteFile(s.T, proxy+"/url", "node0:9200")
		time.Sleep(11 * time.Minute) // the tokens from before have expired
		call()
	})
}

func TestAMachineKeepsAPreviousAddressUntilAnotherAddressWorks(t *testing.T) {
	tell(t, 1, func(s *site) {
		n, dir := s.cluster.Nodes[0], s.enroll("shop/web/a")
		previous := n.URL()
		n.Stop()
		n.KeepAddress()
		n.Begin("http.publish_port=1").Wait()
		time.Sleep(time.Minute)
		s.machine("").Succeeds("jeton token renew --identity "+dir, ":1 is not added")
		s.wantURLs(dir, previous)
	})
}
