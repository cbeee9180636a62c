package security

import (
	"context"
	"slices"
	"testing"

	"jeton/cluster/peer"
	"jeton/security/audit"
)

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
