package install

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"jeton/internal/testing/testkit"
)

// publishStub runs `make publish` for a release 1.2.3 whose image has one file with the content.
func publishStub(t *testing.T, repository, content string) (output string, err error) {
	t.Helper()
	clone := t.TempDir()
	shell(t, "../..", `ln -s "$PWD/Makefile" "$PWD/go.mod" "$PWD/packaging" "$PWD/tools" "$1"
		mkdir -p "$1/bin/release/jeton"; cd "$1/bin/release"
		echo "  repository: $2" >jeton/values.yaml; echo "appVersion: 1.2.3" >jeton/Chart.yaml
		tar -c -z -f jeton-1.2.3.tgz jeton
		echo "$3" >file; tar -c --mtime @0 -f layer.tar file
		printf '{"architecture": "amd64", "os": "linux", "rootfs": {"type": "layers", "diff_ids": ["sha256:%.64s"]}}' "$(sha256sum layer.tar)" >config.json
		echo '[{"Config": "config.json", "Layers": ["layer.tar"]}]' >manifest.json
		tar -c -f jeton.image.tar manifest.json config.json layer.tar
		sha256sum *.tgz *.image.tar >jeton_1.2.3_checksums.txt`, clone, repository, content)
	out, err := exec.CommandContext(t.Context(), "make", "-C", clone, "publish").CombinedOutput()
	return string(out), err
}

func TestAFailedLookupDoesNotReplaceARelease(t *testing.T) {
	testkit.OnlyIn(t, testkit.Release)
	address := startRegistry(t)
	registry := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address})
	for _, attempt := range []string{"a new tag", "a retry"} {
		if out, err := publishStub(t, address+"/jeton", "released"); err != nil {
			t.Fatalf("%s: %v\n%s", attempt, err, out)
		}
	}
	if out, err := publishStub(t, address+"/jeton", "different"); err == nil || !strings.Contains(out, "is a different image already") {
		t.Fatalf("a different image: %v\n%s", err, out)
	}

	t.Run("a registry that hides unknown repositories takes a first release", func(t *testing.T) {
		var exists atomic.Bool
		hiding := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			exists.CompareAndSwap(false, r.Method == http.MethodPut)
			if !exists.Load() && strings.HasSuffix(r.URL.Path, "/manifests/1.2.3") {
				w.WriteHeader(http.StatusForbidden)
				return
			}
			registry.ServeHTTP(w, r)
		}))
		defer hiding.Close()
		if out, err := publishStub(t, hiding.Listener.Addr().String()+"/first", "released"); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
	})

	for _, failure := range []struct {
		name   string
		status int // zero closes the connection
		body   string
	}{
		{"the registry is down", 0, ""},
		{"the login is refused", http.StatusUnauthorized, `{"errors": [{"code": "UNAUTHORIZED"}]}`},
		{"the storage fails", http.StatusInternalServerError, "storage: 404 NOT_FOUND"},
	} {
		t.Run(failure.name, func(t *testing.T) {
			var tagged atomic.Bool
			// Only the lookup fails, so setting the tag would replace the release.
			flaky := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch {
				case !strings.HasSuffix(r.URL.Path, "/manifests/1.2.3"):
					registry.ServeHTTP(w, r)
				case r.Method != http.MethodGet:
					tagged.CompareAndSwap(false, r.Method == http.MethodPut)
					registry.ServeHTTP(w, r)
				case failure.status == 0:
					panic(http.ErrAbortHandler)
				default:
					w.WriteHeader(failure.status)
					_, _ = io.WriteString(w, failure.body)
				}
			}))
			defer flaky.Close()
			out, err := publishStub(t, flaky.Listener.Addr().String()+"/jeton", failure.name)
			if err == nil || tagged.Load() || !strings.Contains(out, "cannot find out whether") {
				t.Errorf("error: %v, tagged: %t\n%s", err, tagged.Load(), out)
			}
		})
	}
}
