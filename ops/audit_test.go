package ops

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/model/token"
)

// The CA's key can sign certificates for nodes, so the audit log says whether a backup
// has it.
func TestTheAuditLogSaysWhetherABackupHasTheCAsKey(t *testing.T) {
	n := oneNode(t)
	n.Audited.Recorded()
	n.backup("")
	n.backup("correct horse battery")
	var saved []string
	for _, line := range n.Audited.Recorded() {
		if strings.Contains(line, "save_backup") {
			saved = append(saved, line[strings.Index(line, "ca_key"):])
		}
	}
	if len(saved) != 2 || saved[0] != "ca_key=false" || saved[1] != "ca_key=true" {
		t.Errorf("%q", saved)
	}
}

func TestARefusedNodeIsAudited(t *testing.T) {
	n := oneNode(t)
	j := n.joinToken(time.Hour)
	n.Audited.Recorded()
	wrong := token.NewSecret()
	n.world.Secret(wrong.Reveal())
	if err := n.admit(joinToken{j.id, wrong}, joining("id-9", "node-9")); err == nil {
		t.Error("admitted")
	}
	n.Audited.Expect("authentication_failed node-9 at _join_token")
	if err := n.admit(j, joining("id-9", "node-9")); err != nil {
		t.Error(err)
	}
	n.Audited.Expect(" admit_node create.node id=id-9 name=node-9 join_token=" + j.id)
}

func TestEveryOperationOnTheClusterIsAuditedWithItsUser(t *testing.T) {
	page, err := os.ReadFile("../docs/reference/audit.md")
	if err != nil {
		t.Fatal(err)
	}
	n := oneNode(t)
	ctx := auth.WithRequest(t.Context(), &auth.Request{ID: "r1"})
	for _, c := range []struct {
		change func() error
		want   string
	}{
		{func() error { return second(n.PutClusterSettings(ctx, n.operator, texts("auth.lease=7s"))) }, "put_cluster_settings change.cluster_settings names=[auth.lease]"},
		{func() error { return second(n.SaveBackup(ctx, n.operator, token.Secret{})) }, "save_backup create.backup index=3 ca_key=false"},
		{func() error { return n.TransferLeadership(ctx, n.operator, "node-0") }, "transfer_leadership change.leadership.node id=id-0 name=node-0"},
		{func() error { return n.DemoteNode(ctx, n.operator, "node-0") }, "demote_node change.demote.node id=id-0 name=node-0"},
		{func() error { return n.PromoteNode(ctx, n.operator, "node-0") }, "promote_node change.promote.node id=id-0 name=node-0"},
		{func() error { return n.RemoveNode(ctx, n.operator, "node-0") }, "remove_node delete.node id=id-0 name=node-0"},
		{func() error { return n.Leave(ctx, n.operator) }, "leave_node delete.node id=id-0 name=node-0"},
	} {
		n.must(c.change())
		changes := slices.DeleteFunc(n.Audited.Recorded(), func(s string) bool { return strings.HasPrefix(s, "access_granted ") })
		if !slices.Equal(changes, []string{"operator " + c.want}) {
			t.Errorf("events %q, want %s", changes, c.want)
		}
		if name, _, _ := strings.Cut(c.want, " "); !strings.Contains(string(page), "`"+name+"`") {
			t.Errorf("docs/reference/audit.md does not have %s", name)
		}
	}
}

func second[T any](_ T, err error) error { return err }
