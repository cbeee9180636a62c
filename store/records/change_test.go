package records_test

import (
	"testing"

	"jeton/internal/testing/storetest"
	"jeton/model/resource"
	"jeton/model/service"
)

func TestADelegationThatIsNewerThanTheRequestCoversNoFieldForAdministrators(t *testing.T) {
	n, ann := storetest.Shop(t)
	n.StoreRole("shop-admin", storetest.Delegating(`"shop/*","billing/*"`, `"shop-*"`))
	put := func(settings service.Service) error {
		_, _, err := n.Put(t.Context(), ann, resource.Services, resource.Name{"billing", "api"}, &settings)
		return err
	}

	storetest.ExpectOutside(t, put(service.Service{Mode: service.Enforce, Upstream: "http://billing.example"}), "only an administrator may set or change [upstream]")
	storetest.ExpectPermitted(t, put(service.Service{Mode: service.Enforce}))
}
