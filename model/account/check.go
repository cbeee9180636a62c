package account

import (
	"errors"
	"math"

	"jeton/internal/codes"
)

// maxChecks bounds the privilege checks of one request.
const maxChecks = 10_000

// PrivilegesRequest asks which of some privileges a caller has.
type PrivilegesRequest struct {
	Cluster     []string                `json:"cluster,omitempty"`
	Index       []IndexPrivileges       `json:"index,omitempty"`
	Application []ApplicationPrivileges `json:"application,omitempty"`
}

// PrivilegesAnswer answers a PrivilegesRequest. The keys are a privilege; an index and a
// privilege; or an application, a resource and a privilege.
type PrivilegesAnswer struct {
	HasAll      bool                                  `json:"has_all_requested"`
	Cluster     map[string]bool                       `json:"cluster"`
	Index       map[string]map[string]bool            `json:"index"`
	Application map[string]map[string]map[string]bool `json:"application"`
}

// ParsePrivilegesRequest reads the body of a has_privileges request. Errors are
// *DescriptorError.
func ParsePrivilegesRequest(body []byte) (PrivilegesRequest, error) {
	var q PrivilegesRequest
	empty := true
	err := readBody(body, "failed to parse privileges check", "privileges check", nil, func(r *reader) fields {
		given := func(read func(name string) error) func(name string) error {
			return func(name string) error { empty = false; return read(name) }
		}
		applications := given(r.once("privileges check", r.applications(&q.Application)))
		return fields{
			"cluster": given(r.texts(&q.Cluster)), "index": given(r.indices(&q.Index)),
			"application": applications, "applications": applications,
		}
	})
	switch {
	case err != nil:
	case empty:
		err = malformed("failed to parse privileges check. All privilege fields [cluster,index,applications] are missing")
	default:
		err = q.check()
	}
	if err != nil {
		return PrivilegesRequest{}, err
	}
	return q, nil
}

// Answers returns the number of privileges that the request asks about, each counted for
// each of its indices or resources.
func (q PrivilegesRequest) Answers() int {
	n := len(q.Cluster)
	for _, e := range q.Index {
		n = addProduct(n, len(e.Names), len(e.Privileges))
	}
	for _, e := range q.Application {
		n = addProduct(n, len(e.Resources), len(e.Privileges))
	}
	return n
}

func (q PrivilegesRequest) check() error {
	if err := unknown(checkClusterPrivileges(q.Cluster)); err != nil {
		return err
	}
	for _, e := range q.Index {
		if !e.FieldSecurity.everything() {
			return malformed("Field [field_security] is not supported in a has_privileges request")
		}
		if e.Query != "" {
			return malformed("Field [query] is not supported in a has_privileges request")
		}
		if err := unknown(checkIndexPrivileges(e.Privileges)); err != nil {
			return err
		}
		if err := checkIndexEntry(e); err != nil {
			return err
		}
	}
	for _, e := range q.Application {
		if err := checkApplicationEntry(e, false); err != nil {
			return err
		}
	}
	switch n := q.Answers(); {
	case n == 0:
		return invalid("must specify at least one privilege")
	case n > maxChecks:
		return invalid("the request asks for more than [%d] answers, split it", maxChecks)
	}
	return nil
}

// unknown marks an unknown privilege as a wrong argument: in a role it is a validation
// error, in a has_privileges request it is not.
func unknown(err error) error {
	if e, ok := errors.AsType[*DescriptorError](err); ok {
		return codes.Of(err).Wrap(&DescriptorError{Reason: e.Reason, Argument: true})
	}
	return err
}

// addProduct returns n + a*b, limited to avoid an overflow.
func addProduct(n, a, b int) int { return min(n+a*b, math.MaxInt32) }

// Check answers a request. A pattern is held only if single entries of the roles cover
// everything that it matches. Entries that are limited to some documents or fields count
// too, as in Elasticsearch.
func (r Roles) Check(w *Work, q PrivilegesRequest, resolve Resolver) PrivilegesAnswer {
	var held Descriptor
	for _, d := range r {
		if d != nil {
			held.Cluster = append(held.Cluster, d.Cluster...)
			held.Indices = append(held.Indices, d.Indices...)
			held.Applications = append(held.Applications, d.Applications...)
		}
	}
	a := PrivilegesAnswer{
		HasAll:      true,
		Cluster:     map[string]bool{},
		Index:       map[string]map[string]bool{},
		Application: map[string]map[string]map[string]bool{},
	}
	for _, p := range q.Cluster {
		a.note(a.Cluster, p, w.hasCluster(held.Cluster, p))
	}
	for _, asked := range q.Index {
		w.index(held.Indices, asked, func(name, privilege string, has bool) {
			a.note(inner(a.Index, name), privilege, has)
		})
	}
	for _, asked := range q.Application {
		resources := inner(a.Application, asked.Application)
		w.application(held.Applications, asked, resolve, func(resource, privilege string, has bool) {
			a.note(inner(resources, resource), privilege, has)
		})
	}
	a.HasAll = a.HasAll && w.err == nil
	return a
}

// note records an answer. A privilege that is requested twice, once with restricted
// indices, must be held both times.
func (a *PrivilegesAnswer) note(to map[string]bool, privilege string, held bool) {
	if before, ok := to[privilege]; ok {
		held = held && before
	}
	to[privilege] = held
	a.HasAll = a.HasAll && held
}

func inner[V any](m map[string]map[string]V, key string) map[string]V {
	if m[key] == nil {
		m[key] = map[string]V{}
	}
	return m[key]
}
