package httpapi

import "testing"

func TestRoleMappingsHaveElasticsearchsBodies(t *testing.T) {
	address := serve(t, Config{})
	for _, c := range readGolden(t, "testdata/rolemappings.story") {
		t.Run(c.name, func(t *testing.T) { c.check(t, exchange(t, address, c.request)) })
	}
}
