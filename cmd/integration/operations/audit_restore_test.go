package operations_test

import (
	"encoding/csv"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func auditedOperator(t *testing.T) commandtest.Operator {
	t.Helper()
	return commandtest.OperatorAt(t, nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{story.AuditOn}}).Nodes[0])
}

func TestSearchesByNameFindWhatARestoreChanged(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := auditedOperator(t).WithAccounts("shop/web", "shop/same")
		o.Succeeds("service create shop/old")
		file := filepath.Join(t.TempDir(), "backup")
		o.Must("backup", "save", file)
		o.Succeeds("token create shop/web/later")
		o.Succeeds("service create shop/orders")
		story.WantStatus(t, http.StatusOK, o.Node.Do(http.MethodPut, "/_security/service/shop/web", `{"roles":["viewer"]}`), "add a role")
		confirmed := nodetest.Header("X-Jeton-Confirm", "true")
		story.WantStatus(t, http.StatusOK, o.Node.Do(http.MethodPost, "/_jeton/backup/_restore", testkit.ReadFile(t, file), confirmed), "restore")

		o.Succeeds("audit --token-name shop/web/later", "elastic restored a backup: deleted the service token shop/web/later\n")
		o.Succeeds("audit --service shop/orders", "elastic restored a backup: deleted the service shop/orders\n")
		o.Succeeds("audit --account shop/web", "the service account shop/web")
		for _, untouched := range []string{"--account shop/same", "--service shop/old", "--token-name shop/same/later"} {
			if got := o.Succeeds("audit " + untouched); strings.Contains(got.Stdout, "restore") {
				t.Errorf("%s: %s", untouched, got.Stdout)
			}
		}
	})
}

// The restore deletes only a role, and its event does not list the names of an unrelated cluster's records.
func TestASearchIsIncompleteAfterAUsedClusterWasReplaced(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		other := commandtest.NewOperator(t).WithAccounts("shop/web")
		other.Succeeds("token create shop/web/a")
		restore := "backup restore --yes " + testkit.TempFile(t, other.Must("backup", "save", "-"))

		empty, used := auditedOperator(t), auditedOperator(t)
		time.Sleep(time.Second) // the search begins after the nodes were created
		search := "audit --token-name shop/web/a --since " + time.Now().UTC().Format(time.RFC3339Nano)

		empty.Succeeds(restore)
		empty.Succeeds(search)

		used.Succeeds("account create shop/web")
		used.Succeeds("token create shop/web/a")
		used.Succeeds("account delete shop/web --force")
		story.Must(t, used.Node, http.MethodPut, "/_security/role/reader", "{}")
		used.Succeeds(restore)
		used.Exits(exit.Failed, search, "the event of a restore does not name all the records")
	})
}

func TestASingleEventCountsAsOneInTheCSV(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := auditedOperator(t)
		rows, err := csv.NewReader(strings.NewReader(o.Succeeds("audit --action access_granted --limit 1 -o csv").Stdout)).ReadAll()
		if err != nil || len(rows) != 2 || rows[1][slices.Index(rows[0], "count")] != "1" {
			t.Errorf("%q, %v", rows, err)
		}
	})
}
