package httpapi

import "testing"

// The file has the form of a golden file, but all of its requests go to one world, in their order.
func TestTheLifeOfAnIssuerAndItsTrusts(t *testing.T) {
	address := serve(t, Config{})
	for _, c := range readGolden(t, "testdata/issuers.story") {
		t.Run(c.name, func(t *testing.T) { c.check(t, exchange(t, address, c.request)) })
	}
}
