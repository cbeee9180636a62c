package protect

import (
	"errors"
	"testing"
	"time"

	"jeton/auth"
	"jeton/internal/testing/storetest"
	"jeton/model/resource"
)

// The operation authorizes twice: for any service, and then for the service of the instance.
func TestForgettingAnInstanceNeedsTheDelegationOfItsServiceUntilItProposes(t *testing.T) {
	for name, role := range map[string]string{"any delegation": `{}`, "the delegation of the service": storetest.Delegating(`"bank/*"`, `"bank-*"`)} {
		t.Run("without "+name, func(t *testing.T) {
			n, ann := shop(t)
			n.TokenOf(t, "shop/orders")
			n.loseGuards("shop/orders", 1)
			n.World.Later(10 * time.Minute)
			list, err := n.ListFleet(t.Context(), ann)
			if err != nil || len(list.Instances) != 1 {
				t.Fatalf("the fleet is %+v, %v", list, err)
			}
			put, entries := resource.Services.Actions().Put, -1
			n.Audited.AfterGranting(put, func() {
				n.Audited.AfterGranting(put, func() {
					n.StoreRole("shop-admin", role)
					entries = n.World.Entries()
				})
			})
			// The context has no request, because the audit log has only a request's first grant of an action.
			_, err = n.ForgetInstance(t.Context(), ann, list.Instances[0].ID)
			if _, refused := errors.AsType[*auth.PermissionError](err); !refused || n.World.Entries() != entries {
				t.Errorf("got %v and %d log entries, want a refusal and %d", err, n.World.Entries(), entries)
			}
		})
	}
}
