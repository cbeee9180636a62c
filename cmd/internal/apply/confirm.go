package apply

import (
	"context"
	"slices"
	"strings"

	"jeton/client"
	"jeton/model/resource"
)

// maxConfirmed is how many accounts, and how many services, a node judges separately.
const maxConfirmed = 100

// Revocations returns what changes of these records can have revoked. A name may be NAMESPACE/*. The result
// stays small for any number of records, by covering more than them.
func Revocations(ids ...ID) (r client.Revocations) {
	for _, id := range ids {
		if row := resource.Find(id.Kind); row != nil { // rules match the names of roles, not what they grant
			accounts, services, all := row.Revokes(id.Name)
			r.Accounts, r.Services, r.All = append(r.Accounts, accounts...), append(r.Services, services...), r.All || all
		}
	}
	r.Accounts, r.Services = condensed(r.Accounts), condensed(r.Services)
	if r.All || max(len(r.Accounts), len(r.Services)) > maxConfirmed {
		return client.Revocations{All: true}
	}
	return r
}

// condensed returns each name once, or their namespaces if they are too many.
func condensed(names []string) []string {
	slices.Sort(names)
	if names = slices.Compact(names); len(names) > maxConfirmed {
		for i, name := range names {
			namespace, _, _ := strings.Cut(name, "/")
			names[i] = namespace + "/*"
		}
	}
	return slices.Compact(names)
}

// Confirm asks, in one request, whether what the cluster already matches holds everywhere. An earlier run may have
// revoked something there, and no step will warn about it. ask may return a *BusyError.
func (p *Plan) Confirm(ctx context.Context, ask func(context.Context, client.Revocations) error) error {
	if p.matched == nil {
		return nil
	}
	r := Revocations(p.matched...)
	return untilAccepted(ctx, func() error { return ask(ctx, r) })
}
