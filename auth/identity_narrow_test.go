package auth_test

import (
	"errors"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/store/oauth"
	"jeton/store/tokens"
)

func TestRolesAreRefusedWhereTheyCannotApply(t *testing.T) {
	n := storetest.NarrowNode(t)
	for want, err := range map[string]error{
		"has fixed privileges": storetest.Second(n.CreateServiceToken(t.Context(), storetest.Elastic, "elastic", "kibana", "", tokens.TokenOptions{Roles: []string{}})),
		"more than 1000":       storetest.Second(n.CreateServiceToken(t.Context(), storetest.Elastic, "apps", "worker", "", tokens.TokenOptions{Roles: make([]string, 1001)})),
		"at least 1":           storetest.Second(n.CreateServiceToken(t.Context(), storetest.Elastic, "apps", "worker", "", tokens.TokenOptions{Roles: []string{""}})),
	} {
		if e, ok := errors.AsType[*auth.ValidationError](err); !ok || !strings.Contains(e.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

func TestAScopeIsJudgedByAnUpToDateState(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.PutWorker(true)
	worker := there.ExpectAccepted(storetest.Presented(here.CreateOwn("token1", tokens.TokenOptions{})))
	here.PutWorker(true, "watcher")
	if i := there.LimitedAccess(worker, oauth.AccessRequest{Scope: []string{"watcher"}}); i.Scope != "watcher" {
		t.Errorf("scope %q", i.Scope)
	}
}

func TestTheAuditLogHasTheLimitsOfANewToken(t *testing.T) {
	n := storetest.NarrowNode(t)
	n.Propose(&fsm.PutSettings{Audiences: &[]string{storetest.Orders}})
	n.LimitedAccess(n.WorkerWithRoles([]string{"read", "write"}), oauth.AccessRequest{Scope: []string{"read"}, Audiences: []string{storetest.Orders}})
	log := strings.Join(n.Audited.Recorded(), "\n")
	for _, want := range []string{" roles=[read write]", "realm=_service_account roles=[read] audiences=[" + storetest.Orders + "]"} {
		if !strings.Contains(log, want) {
			t.Errorf("no %q in\n%s", want, log)
		}
	}
}
