package tokens_test

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// Every example of Elasticsearch's documentation that Jeton implements, as request and answer.
// VALUE stands for a bearer value and NAME for an automatic name.

func TestTheExamplesOfTheDocuments(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		story.Healthy(t, c, "green", 1)
		node0 := c.Nodes[0]
		const service = "/_security/service/elastic/fleet-server"

		// Create service account token API.
		token1 := node0.Do(http.MethodPost, service+"/credential/token/token1", "")
		story.Golden(t, token1, http.StatusOK, `{"created":true,"token":{"name":"token1","value":"VALUE"}}`)
		if len(token1.Header.Values("X-Elastic-Product")) != 1 {
			t.Error("an official client would not know the product")
		}
		value := story.BearerOf(t, token1)
		raw, err := base64.RawStdEncoding.DecodeString(value)
		if err != nil || !strings.HasPrefix(string(raw), "\x00\x01\x00\x01elastic/fleet-server/token1:") {
			t.Errorf("the value decodes to %q, %v", raw, err)
		}
		for _, n := range c.Nodes {
			for name, v := range map[string]string{"without padding": value, "with padding": base64.StdEncoding.EncodeToString(raw)} {
				a := n.Do(http.MethodGet, "/_cluster/health", "", nodetest.Bearer(v))
				story.Golden(t, a, http.StatusOK, `{"cluster_name":"jeton","status":"green","timed_out":false,"number_of_nodes":3,"number_of_data_nodes":3,"active_primary_shards":0,"active_shards":0,"relocating_shards":0,"initializing_shards":0,"unassigned_shards":0,"unassigned_primary_shards":0,"delayed_unassigned_shards":0,"number_of_pending_tasks":0,"number_of_in_flight_fetch":0,"task_max_waiting_in_queue_millis":0,"active_shards_percent_as_number":100.0,"failure_tolerance":1}`)
				if t.Failed() {
					t.Fatalf("base64 %s at %s", name, n.Name)
				}
			}
		}
		auto := node0.Do(http.MethodPost, service+"/credential/token", "")
		story.Golden(t, auto, http.StatusOK, `{"created":true,"token":{"name":"NAME","value":"VALUE"}}`)
		autoName := story.NameInAnswer.FindStringSubmatch(auto.Body)[1]
		story.Golden(t, node0.Do(http.MethodDelete, service+"/credential/token/"+autoName, ""), http.StatusOK, `{"found":true}`)
		story.Golden(t, c.Nodes[1].Do(http.MethodPut, service+"/credential/token/token42", ""), http.StatusOK, `{"created":true,"token":{"name":"token42","value":"VALUE"}}`)

		// Get service account credentials API, with a token of the node's own file.
		const line = "elastic/fleet-server/my-token:{PBKDF2_STRETCH}10000$8QN+eThJEaCd18sCP0nfzxJq2D9yhmSZgI20TDooYcE=$+0ELfqW4D2+/SlHvm/885dzv67qO2SMJg32Mv/9epXk=\n"
		if err := os.WriteFile(node0.ServiceTokens(), []byte(line), 0o600); err != nil {
			t.Fatal(err)
		}
		c.Eventually("the file token to be live", func() error {
			a, err := node0.Try(http.MethodGet, service+"/credential", "")
			if err == nil && !strings.Contains(a.Body, "my-token") {
				err = fmt.Errorf("not yet: %s", a.Body)
			}
			return err
		})
		story.Golden(t, node0.Do(http.MethodGet, service+"/credential", ""), http.StatusOK,
			`{"service_account":"elastic/fleet-server","node_name":"node0","count":3,"tokens":{"token1":{},"token42":{}},"file_tokens":{"my-token":{}}}`)
		// The same for a client of the later releases.
		story.Golden(t, node0.Do(http.MethodGet, service+"/credential", "", nodetest.Header("Accept", "application/vnd.elasticsearch+json;compatible-with=8")), http.StatusOK,
			`{"service_account":"elastic/fleet-server","count":3,"tokens":{"token1":{},"token42":{}},"nodes_credentials":{"_nodes":{"total":3,"successful":3,"failed":0},"file_tokens":{"my-token":{"nodes":["node0"]}}}}`)

		// fleet-server does not have the privilege manage_service_account.
		denied := node0.Do(http.MethodPost, service+"/credential/token/other", "", nodetest.Bearer(value))
		story.Golden(t, denied, http.StatusForbidden, `{"error":{"root_cause":[{"type":"security_exception","reason":"action [cluster:admin/xpack/security/service_account/token/create] is unauthorized for user [elastic/fleet-server], this action is granted by the cluster privileges [manage_service_account,manage_security,all]"}],"type":"security_exception","reason":"action [cluster:admin/xpack/security/service_account/token/create] is unauthorized for user [elastic/fleet-server], this action is granted by the cluster privileges [manage_service_account,manage_security,all]"},"status":403}`)
		story.Golden(t, node0.Do(http.MethodPost, service+"/credential/token/_no", ""), http.StatusBadRequest, `{"error":{"root_cause":[{"type":"action_request_validation_exception","reason":"Validation Failed: 1: invalid service token name [_no]. service account token name must have at least 1 character and at most 256 characters that are alphanumeric (A-Z, a-z, 0-9) or hyphen (-) or underscore (_). It must not begin with an underscore (_).;"}],"type":"action_request_validation_exception","reason":"Validation Failed: 1: invalid service token name [_no]. service account token name must have at least 1 character and at most 256 characters that are alphanumeric (A-Z, a-z, 0-9) or hyphen (-) or underscore (_). It must not begin with an underscore (_).;"},"status":400}`)
		story.Golden(t, node0.Do(http.MethodDelete, service+"/credential/token/token1", ""), http.StatusOK, `{"found":true}`)
		story.Golden(t, node0.Do(http.MethodDelete, service+"/credential/token/token1", ""), http.StatusNotFound, `{"found":false}`)
	})
}
