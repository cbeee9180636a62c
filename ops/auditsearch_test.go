package ops

import (
	"context"
	"slices"
	"testing"

	"jeton/auth/audit"
)

func TestASearchOfTheAuditLogNamesTheNodesThatItMisses(t *testing.T) {
	here, _, dead := threeNodes(t)
	dead.Dead = true
	result, err := here.SearchAudit(t.Context(), here.operator, audit.Query{})
	var got []AuditStatus
	for _, n := range result.Nodes {
		got = append(got, n.Status)
	}
	if err != nil || !slices.Equal(got, []AuditStatus{AuditOff, AuditOff, AuditUnreachable}) {
		t.Errorf("%+v, %v", result, err)
	}
}

func TestTheHistoryBeginsAtTheFirstStartOrTheLastDeletion(t *testing.T) {
	here, second, third := threeNodes(t)
	lacks := func(cause audit.Cause, before string) func(context.Context, []byte) ([]byte, error) {
		return func(context.Context, []byte) ([]byte, error) {
			return []byte(`{"gaps":[{"cause":"` + string(cause) + `","before":"` + before + `T00:00:00Z"}]}`), nil
		}
	}
	second.Answers[topicAudit] = lacks(audit.NewNode, "2026-01-01")
	for cause, day := range map[audit.Cause]string{audit.NewNode: "2026-01-01", audit.RolledAway: "2026-02-01"} {
		third.Answers[topicAudit] = lacks(cause, "2026-02-01")
		want := []string{"the continuous history in the searched logs begins at " + day + "T00:00:01Z"}
		if result, err := here.SearchAudit(t.Context(), here.operator, audit.Query{}); err != nil || !slices.Equal(result.Notes, want) {
			t.Errorf("%s: %q, %v", cause, result.Notes, err)
		}
	}
}

func threeNodes(t *testing.T) (first, second, third *node) {
	w := newWorld(t)
	first, second, third = w.node(), w.node(), w.node()
	first.bootstrap()
	return first, second, third
}
