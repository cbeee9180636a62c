//go:build unix

package callers_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// restartNodes ends the connections that an earlier CA has verified.
func (s *site) restartNodes() {
	for _, n := range s.cluster.Nodes {
		n.Stop()
		n.RestartAtSameAddress()
	}
	time.Sleep(10 * time.Second)
}

func TestEnrolledMachinesRenewAndFollowRotationsOfTheCA(t *testing.T) {
	tell(t, 1, func(s *site) {
		s.ann.Succeeds(createService)
		guard, proxy, timer := s.enroll("shop/orders/a --expires 10m"), s.enroll("shop/web/a --expires 10m"), s.enroll("shop/web/timer")
		call, stop := s.serve(guard, proxy)
		for range 2 {
			unused := s.ann.Succeeds("jeton token create shop/web --enroll").Stdout
			s.admin.Succeeds("jeton ca rotate --prepare")
			s.machine(unused).Exits(1, "jeton enroll "+s.newDirectory(), "the CA was replaced")
			meanwhile := s.ann.Succeeds("jeton token create shop/web --enroll").Stdout
			s.trust(s.ann.Succeeds("jeton ca cert").Stdout)
			s.machine("").Succeeds("jeton token renew --identity "+timer, "stored the cluster's changed CA")
			time.Sleep(5 * time.Minute)
			s.admin.Succeeds("jeton ca rotate")
			s.machine(unused).Exits(1, "jeton enroll "+s.newDirectory(), "if the cluster's CA was replaced")
			s.machine(meanwhile).Succeeds("jeton enroll " + s.newDirectory())
			s.restartNodes()
			call()

			time.Sleep(5 * time.Minute)
			s.machine("").Succeeds("jeton token renew --identity " + timer)
			for _, dir := range []string{guard, proxy, timer} {
				_, got, _ := strings.Cut(s.file(dir, "ca.crt"), "\n") // without its comment
				if want := strings.TrimSpace(s.ann.Succeeds("jeton ca cert").Stdout); got != want {
					s.Fatalf("a machine trusts\n%s\nand not only\n%s", got, want)
				}
			}
		}
		stop()
		call, _ = s.serve(guard, proxy)
		call()
	})
}

func TestOnlyAMachineThatIsConnectedFollowsARotationWithoutPreparation(t *testing.T) {
	tell(t, 1, func(s *site) {
		s.ann.Succeeds(createService)
		asleep := s.enroll("shop/web/asleep")
		before := s.file(asleep, "ca.crt")
		call, _ := s.serve(s.enroll("shop/orders/a"), s.enroll("shop/web/a"))
		time.Sleep(10 * time.Second)
		story.Must(s.T, s.cluster.Leader(), "POST", "/_jeton/ca/_rotate", "")
		time.Sleep(5 * time.Minute)
		s.trust(testkit.ReadFile(s.T, filepath.Join(s.cluster.Nodes[0].Dir, "data", "ca.crt")))
		s.restartNodes()
		call()

		s.machine("").Exits(1, "jeton token renew --identity "+asleep, "has missed a CA rotation")
		if s.file(asleep, "ca.crt") != before {
			s.Error("a machine has taken a CA from a node that it could not verify")
		}
		s.machine(s.ann.Succeeds("jeton token rotate shop/web/asleep --enroll").Stdout).Succeeds("jeton enroll " + asleep)
		s.machine("").Succeeds("jeton token renew --identity " + asleep)
	})
}

func TestACAThatSomebodyAddsOutlastsARotation(t *testing.T) {
	tell(t, 1, func(s *site) {
		dir, first := s.enroll("shop/web/a"), testkit.ReadFile(s.T, s.caFile)
		company := testkit.ReadFile(s.T, testkit.CompanyCertificate(s.T, "localhost").CA)
		testkit.WriteFile(s.T, dir+"/ca.crt", s.file(dir, "ca.crt")+"\n"+company)
		for _, step := range []string{"jeton ca rotate --prepare", "jeton ca rotate --yes"} {
			s.admin.Succeeds(step)
			s.trust(s.admin.Succeeds("jeton ca cert").Stdout)
			s.machine("").Succeeds("jeton token renew --identity "+dir, "changed CA")
		}
		if got := s.file(dir, "ca.crt") + "\n"; !strings.Contains(got, company) || strings.Contains(got, first) {
			s.Errorf("the machine trusts:\n%s", got)
		}
	})
}

func TestAStringCarriesTheCompanysCAAndTheMachineKeepsIt(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		files := testkit.CompanyCertificate(t, "localhost")
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{
			"xpack.security.http.ssl.enabled=true", "xpack.security.http.ssl.certificate=" + files.Certificate, "xpack.security.http.ssl.key=" + files.Key,
		}})
		s := &site{T: t, cluster: c, caFile: files.CA}
		url := strings.Replace(c.Nodes[0].URL(), "127.0.0.1", "localhost", 1)
		s.furnish(url)

		dir := s.newDirectory()
		s.machine(s.ann.Succeeds("jeton token create shop/web/host1 --enroll").Stdout).Succeeds("jeton enroll "+dir, c.Nodes[0].URL()+" is left out")
		s.machine("").Succeeds("jeton token renew --identity " + dir)
		if company, _ := os.ReadFile(files.CA); s.file(dir, "url") != url || s.file(dir, "ca.crt")+"\n" != string(company) {
			t.Errorf("the machine reaches %s, and trusts:\n%s", s.file(dir, "url"), s.file(dir, "ca.crt"))
		}
	})
}
