package console_test

import (
	"fmt"
	"regexp"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/model/token"
	"jeton/node/nodetest"
)

func TestTheLeakPageSaysToEnrollAMachineAgain(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		text := newToken(t, n, "elastic/fleet-server", "host1", `{"enroll_within":"1h"}`)
		ann := signedIn(t, n, "elastic", nodetest.Password)
		ann.expect(200, "<dd>enrollment string</dd>")(ann.send("leaked-token", "value=Here it is ("+text+")."))

		value := token.Bearer{Namespace: "elastic", Service: "fleet-server", Name: "host1", Secret: token.NewSecret()}
		put(t, n, "/_jeton/enrollment", fmt.Sprintf(`{"enrollment_string":%q,"hash":%q}`, text, token.HashFast(value.Secret).Text()))
		status, page := ann.send("leaked-token", "value="+value.Encode())
		ann.expect(200, "jeton token rotate elastic/fleet-server/host1 --enroll")(status, page)
		sealed := regexp.MustCompile(`name="sealed" value="([^"]+)"`).FindStringSubmatch(page)[1]
		ann.expect(200, "jeton token create elastic/fleet-server/host1 --enroll")(ann.send("revoke-leaked-token", "sealed="+sealed))
	})
}
