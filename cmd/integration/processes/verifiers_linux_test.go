package processes_test

import (
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// autoGuard is a running `jeton guard --tls auto`.
type autoGuard struct {
	url             string   // of a public path
	rootFile        string   // the output of `jeton service cert`
	certificateFile string   // what the guard presents
	nameFlags       []string // make openssl verify the guard's host
}

func startAutoGuard(t *testing.T, node, service, host, nameFlag string) autoGuard {
	t.Helper()
	upstream := testkit.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "OK") }))
	process := programtest.NewProcess(t, filepath.Base(service))
	url, tokenFile := "https://"+strings.Replace(process.HTTPAddress, "127.0.0.1", host, 1), filepath.Join(process.Dir, "token")
	programtest.MustClient(t, node, "account", "create", service)
	programtest.MustClient(t, node, "token", "create", service+"/guard", "--output-file", tokenFile)
	programtest.MustClient(t, node, "service", "create", service, "--service-url", url, "--tls", "auto", "--public", "/hello")
	process.Run(programtest.Command(t, "guard", service, "--url", node, "--token-file", tokenFile,
		"--listen", process.HTTPAddress, "--tls", "auto", "--upstream", upstream.URL))
	process.Ready()

	g := autoGuard{url + "/hello", filepath.Join(process.Dir, "root.crt"), filepath.Join(process.Dir, "guard.crt"), []string{nameFlag, host}}
	testkit.WriteFile(t, g.rootFile, programtest.MustClient(t, node, "service", "cert", service))
	conn, err := tls.Dial("tcp", process.HTTPAddress, &tls.Config{InsecureSkipVerify: true}) // openssl will verify the certificate
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	presented := &pem.Block{Type: "CERTIFICATE", Bytes: conn.ConnectionState().PeerCertificates[0].Raw}
	testkit.WriteFile(t, g.certificateFile, string(pem.EncodeToMemory(presented)))
	return g
}

// runInstalled skips the test if the program is missing. The program does not see this machine's proxy settings.
func runInstalled(t *testing.T, program string, args ...string) programtest.Outcome {
	t.Helper()
	if _, err := exec.LookPath(program); err != nil {
		t.Skipf("%s is not installed", program)
	}
	cmd := exec.Command(program, args...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + os.Getenv("HOME")}
	return programtest.Finish(t, cmd)
}

func TestOtherProgramsVerifyAGuardWithItsServicesRoot(t *testing.T) {
	testkit.OnlyIn(t, testkit.Slow)
	t.Parallel()
	testkit.Long(t)
	node := programtest.NewProcess(t, "node0")
	node.Start("--bootstrap")
	byName := startAutoGuard(t, node.Ready(), "shop/orders", "localhost", "-verify_hostname")
	byAddress := startAutoGuard(t, node.Ready(), "shop/stock", "127.0.0.1", "-verify_ip") // clients send no SNI for an address

	check := func(t *testing.T, refusal string, verify func(g autoGuard, rootFile string) programtest.Outcome) {
		t.Helper()
		for _, pair := range [][2]autoGuard{{byName, byAddress}, {byAddress, byName}} {
			g, other := pair[0], pair[1]
			testkit.Eventually(t, g.url+" to be verified", func() error { // on a busy machine, a guard can respond with 503
				if o := verify(g, g.rootFile); o.Code != exit.OK || !strings.Contains(o.Stdout, "OK") {
					return fmt.Errorf("%+v", o)
				}
				return nil
			})
			if o := verify(g, other.rootFile); o.Code == exit.OK || !strings.Contains(o.Stdout+o.Stderr, refusal) {
				t.Errorf("%s with another service's root: %+v, want %q", g.url, o, refusal)
			}
		}
	}
	t.Run("curl", func(t *testing.T) {
		check(t, "curl: (60)", func(g autoGuard, rootFile string) programtest.Outcome {
			return runInstalled(t, "curl", "--disable", "--silent", "--show-error", "--cacert", rootFile, g.url)
		})
	})
	t.Run("Python", func(t *testing.T) {
		check(t, "CERTIFICATE_VERIFY_FAILED", func(g autoGuard, rootFile string) programtest.Outcome {
			return runInstalled(t, "python3", "testdata/get.py", rootFile, g.url)
		})
	})
	t.Run("Java", func(t *testing.T) {
		const quickStart = "-XX:TieredStopAtLevel=1" // the optimizing compiler would cost more than these short runs
		classes := t.TempDir()
		if o := runInstalled(t, "javac", "-J"+quickStart, "-d", classes, "testdata/Get.java"); o.Code != exit.OK {
			t.Fatalf("javac: %+v", o)
		}
		check(t, "PKIX path building failed", func(g autoGuard, rootFile string) programtest.Outcome {
			return runInstalled(t, "java", quickStart, "-cp", classes, "Get", rootFile, g.url)
		})
	})
	t.Run("OpenSSL", func(t *testing.T) {
		check(t, "unable to get local issuer certificate", func(g autoGuard, rootFile string) programtest.Outcome {
			args := append([]string{"verify", "-x509_strict", "-check_ss_sig", "-purpose", "sslserver", "-CAfile", rootFile}, g.nameFlags...)
			return runInstalled(t, "openssl", append(args, g.certificateFile)...)
		})
	})
}
