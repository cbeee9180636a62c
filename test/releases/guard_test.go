package releases

import (
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

const lastWithoutGuards = "4dc7338"

func TestAGuardSaysThatItsNodesAreTooOld(t *testing.T) {
	n := newNode(t, "node0")
	n.bootstrap(release(t, lastWithoutGuards))
	n.do(http.MethodPut, "/_security/service/shop/orders", `{"roles":[]}`)
	token := strings.TrimPrefix(n.createToken("shop/orders", "guard", ""), "Bearer ")

	var log testkit.Log
	guard := exec.Command(current(t), "guard", "shop/orders", "--listen", "0", "--upstream", "http://"+testkit.FreeAddress(t))
	guard.Env = []string{"JETON_URL=https://" + n.http, "JETON_CACERT=" + n.path("data", "ca.crt"), "JETON_TOKEN=" + token}
	guard.Stderr = &log
	must(t, guard.Start())
	t.Cleanup(func() { _, _ = guard.Process.Kill(), guard.Wait() })
	n.until("is named in the guard's log", func() bool {
		return strings.Contains(log.String(), n.http+" runs a release without guards: upgrade all nodes first")
	})
}
