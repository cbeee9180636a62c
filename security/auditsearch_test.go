package security

import (
	"context"
	"slices"
	"testing"

	"jeton/cluster/peer"
	"jeton/security/account"
	"jeton/security/audit"
)

func TestARoleWithReadAuditWaitsUntilEveryNodeCanReadIt(t *testing.T) {
	first, _, _ := mixed(t)
	_, err := first.PutRole(t.Context(), elastic, "oncall", account.Descriptor{Cluster: []string{"monitor", "read_audit"}})
	expectError(t, err, &UpgradeError{Older: []string{"node-1"}})
}

func TestASearchOfTheAuditLogNamesTheNodesThatItMisses(t *testing.T) {
	here, older, dead := threeNodes(t)
	older.Answers[topicAudit] = func(context.Context, []byte) ([]byte, error) {
		return nil, &peer.Refusal{Reason: "unknown topic: this node runs an older release"}
	}
	dead.Dead = true
	result, err := here.SearchAudit(t.Context(), elastic, audit.Query{})
	var got []AuditStatus
	for _, n := range result.Nodes {
		got = append(got, n.Status)
	}
	if err != nil || !slices.Equal(got, []AuditStatus{AuditOff, AuditOlder, AuditUnreachable}) {
		t.Errorf("%+v, %v", result, err)
	}
}
