package httpapi

import (
	"maps"
	"slices"
)

// Endpoint is a route by one of its methods, for tests that start a whole node.
type Endpoint struct {
	Method, Path string
	Params       []string
}

// Endpoints returns every endpoint.
func Endpoints() []Endpoint {
	all := []Endpoint{
		{"GET", gatewayPath, []string{"account", "role", "privilege", "users", "service"}},
		{"GET", checkPath + ":namespace/:name/:rest", nil},
		{"GET", gatewayPath + "/:rest", nil},
		{"GET", "/:unknown", nil},
	}
	for method, rt := range eachRoute {
		all = append(all, Endpoint{method, rt.path, slices.AppendSeq(slices.Collect(maps.Keys(rt.params)), maps.Keys(commonParams))})
	}
	return all
}
