package operations_test

import (
	"net/http"
	"os"
	"testing"
	"time"

	"jeton/internal/system/localfile"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

func TestAFileThatTheNodeCannotReadGrantsNothingAfterTenSeconds(t *testing.T) {
	t.Parallel()
	for file, refusal := range map[string]int{
		"service_tokens": http.StatusUnauthorized, "users": http.StatusUnauthorized,
		"users_roles": http.StatusForbidden, "roles.yml": http.StatusForbidden,
	} {
		t.Run(file, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				w := start(t, 1, nil)
				n := w.Running()[0]
				// The file's role hides this one, and must not make way for it.
				story.Must(t, n, http.MethodPut, "/_security/role/ops", `{"cluster":["all"]}`)
				w.writeFile(n, "users", "kim:"+story.QuickHash(t, "kims-password").Text()+"\n")
				w.writeFile(n, "users_roles", "ops:kim\n")
				w.writeFile(n, "roles.yml", "ops: {cluster: [monitor]}\n")
				route, caller := "/_cluster/health", story.As("kim", "kims-password")
				if file == "service_tokens" {
					route, caller = "/_security/_authenticate", story.FileToken(t, w.Cluster, n)
				}
				story.Answers(t, w.Cluster, n, http.StatusOK, route, caller)
				path := story.ConfigOf(n, file)
				content, err := os.ReadFile(path)
				if err != nil {
					t.Fatal(err)
				}
				// No mode stops root, who may run this test, but a node reads no file of this size.
				if err := os.Truncate(path, localfile.MaxSize+1); err != nil {
					t.Fatal(err)
				}

				time.Sleep(9 * time.Second)
				story.WantStatus(t, http.StatusOK, n.Do(http.MethodGet, route, "", caller), "during a short fault")
				time.Sleep(4 * time.Second)
				story.WantStatus(t, refusal, n.Do(http.MethodGet, route, "", caller), "during a long fault")
				w.prints(n, "status", "node0 cannot read "+file, "stop working")

				w.writeFile(n, file, string(content))
				story.Answers(t, w.Cluster, n, http.StatusOK, route, caller)
			})
		})
	}
}
