package clients

import (
	"net/http"
	"slices"
	"testing"

	"github.com/elastic/go-elasticsearch/v8/typedapi/types"

	"jeton/node/nodetest"
)

func TestTheTypedClientManagesRoleMappings(t *testing.T) {
	t.Parallel()
	security, ctx := typed(t, asElastic(nodetest.Start(t, 1), 0)).Security, t.Context()
	rules := &types.RoleMappingRule{All: []types.RoleMappingRule{
		{Field: &types.FieldRule{Groups: []string{"platform-team"}}},
		{Except: &types.RoleMappingRule{Field: &types.FieldRule{Username: []string{"guest-*"}}}},
	}}
	for _, want := range []bool{true, false} {
		put, err := security.PutRoleMapping("platform").Enabled(true).Roles("superuser").Rules(rules).Do(ctx)
		if err != nil || put.RoleMapping.Created != want {
			t.Fatalf("put: %+v, %v", put, err)
		}
	}
	// Its response has a warning, which Elasticsearch's lacks.
	everybody := &types.RoleMappingRule{Field: &types.FieldRule{Username: []string{"*"}}}
	if _, err := security.PutRoleMapping("everybody").Enabled(true).Roles("viewer").Rules(everybody).Do(ctx); err != nil {
		t.Fatal(err)
	}
	_, err := security.PutRoleMapping("templated").Enabled(true).Rules(rules).RoleTemplates(types.RoleTemplate{}).Do(ctx)
	wantTypedError(t, err, http.StatusBadRequest, "illegal_argument_exception")

	if all, err := security.GetRoleMapping().Do(ctx); err != nil || len(all) != 2 {
		t.Errorf("all mappings: %+v, %v", all, err)
	}
	got, err := security.GetRoleMapping().Name("platform").Do(ctx)
	if m := got["platform"]; err != nil || len(got) != 1 || !m.Enabled || !slices.Equal(m.Roles, []string{"superuser"}) || len(m.Rules.All) != 2 || m.Rules.All[1].Except == nil {
		t.Errorf("the mapping: %+v, %v", got, err)
	}
	if deleted, err := security.DeleteRoleMapping("platform").Do(ctx); err != nil || !deleted.Found {
		t.Errorf("delete: %+v, %v", deleted, err)
	}
	if exists, err := security.GetRoleMapping().Name("platform").IsSuccess(ctx); err != nil || exists {
		t.Errorf("after its deletion, the mapping exists: %v, %v", exists, err)
	}
}
