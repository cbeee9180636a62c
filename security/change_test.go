package security

import (
	"testing"

	"jeton/model/resource"
	"jeton/model/service"
)

func TestADelegationThatIsNewerThanTheRequestCoversNoFieldForAdministrators(t *testing.T) {
	n, ann := shop(t)
	n.putRole("shop-admin", delegating(`"shop/*","billing/*"`, `"shop-*"`))
	put := func(settings service.Service) error {
		_, _, err := n.Put(t.Context(), ann, resource.Services, resource.Name{"billing", "api"}, &settings)
		return err
	}

	expectOutside(t, put(service.Service{Mode: service.Enforce, Upstream: "http://billing.example"}), "only an administrator may set or change [upstream]")
	expectPermitted(t, put(service.Service{Mode: service.Enforce}))
}
