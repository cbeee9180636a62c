package account

import (
	"bytes"
	"encoding/json"
)

// Descriptor defines what a role grants. Its JSON form is the wire's role_descriptor,
// with the fields in the documented order. Jeton enforces the cluster privileges and
// run_as; it only stores and shows the rest, and answers has_privileges requests about
// it.
//
// The zero value grants nothing.
type Descriptor struct {
	// Cluster holds names of cluster privileges and patterns of actions.
	Cluster           []string                  `json:"cluster"`
	Global            Global                    `json:"global,omitempty"`
	Indices           []IndexPrivileges         `json:"indices"`
	Applications      []ApplicationPrivileges   `json:"applications"`
	RunAs             []string                  `json:"run_as"`
	Metadata          map[string]any            `json:"metadata"`
	TransientMetadata map[string]any            `json:"transient_metadata"` // nil means {"enabled":true}
	RemoteIndices     []RemoteIndexPrivileges   `json:"remote_indices,omitempty"`
	RemoteCluster     []RemoteClusterPrivileges `json:"remote_cluster,omitempty"`
	Description       string                    `json:"description,omitempty"`
}

// Global is a tree of category, operation and kind of object, with patterns as
// its leaves: {"profile":{"write":{"applications":["kibana*"]}}}.
type Global map[string]map[string]map[string][]string

// IndexPrivileges grants privileges on the indices that match one of the names.
type IndexPrivileges struct {
	Names      []string `json:"names"`
	Privileges []string `json:"privileges"`

	// FieldSecurity limits the entry to some fields, and Query, JSON in a string, to the
	// documents that match. Nil and empty mean no limit.
	FieldSecurity *FieldSecurity `json:"field_security,omitempty"`
	Query         string         `json:"query,omitempty"`

	AllowRestrictedIndices bool `json:"allow_restricted_indices"`
}

// FieldSecurity has patterns of the granted fields and of exceptions among them.
type FieldSecurity struct {
	Grant  []string `json:"grant"`
	Except []string `json:"except,omitzero"` // an empty list is shown as such
}

// ApplicationPrivileges grants an application's own privileges on its resources.
type ApplicationPrivileges struct {
	Application string   `json:"application"`
	Privileges  []string `json:"privileges"`
	Resources   []string `json:"resources"`
}

// RemoteIndexPrivileges are IndexPrivileges on other clusters.
type RemoteIndexPrivileges struct {
	IndexPrivileges
	Clusters []string `json:"clusters"`
}

// RemoteClusterPrivileges grants cluster privileges on other clusters.
type RemoteClusterPrivileges struct {
	Privileges []string `json:"privileges"`
	Clusters   []string `json:"clusters"`
}

// MarshalJSON writes the wire format, which has an empty list or object where nothing is
// set, and never null. It does not escape <, > and &: the surrounding encoder decides
// that.
func (d Descriptor) MarshalJSON() ([]byte, error) {
	type fields Descriptor // without this method
	d.Cluster = orEmpty(d.Cluster)
	d.Indices = orEmpty(d.Indices)
	d.Applications = orEmpty(d.Applications)
	d.RunAs = orEmpty(d.RunAs)
	if d.Metadata == nil {
		d.Metadata = map[string]any{}
	}
	if d.TransientMetadata == nil {
		d.TransientMetadata = map[string]any{"enabled": true}
	}

	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	err := enc.Encode(fields(d))
	return b.Bytes(), err
}

func orEmpty[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

// Superuser is the descriptor of the reserved role superuser: everything,
// except changes to restricted indices. Each call makes a new one.
func Superuser() Descriptor {
	every := []string{"*"}
	return Descriptor{
		Cluster: []string{"all"},
		Indices: []IndexPrivileges{
			{Names: every, Privileges: []string{"all"}},
			{
				Names:                  every,
				Privileges:             []string{"monitor", "read", "view_index_metadata", "read_cross_cluster"},
				AllowRestrictedIndices: true,
			},
		},
		Applications: []ApplicationPrivileges{{Application: "*", Privileges: every, Resources: every}},
		RunAs:        every,
		Metadata:     map[string]any{"_reserved": true},
	}
}
