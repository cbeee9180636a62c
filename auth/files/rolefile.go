package files

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"sync/atomic"

	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
	"jeton/model/account"
)

// This file, with rolefile_*.go, reads the roles in a node's own file `roles.yml` and reloads them when
// the file changes.
//
// The file maps a role's name to its descriptor, which has the fields of the API's JSON.
// A role begins at a line that is not indented. Each role is parsed separately, so an
// error affects only that role: a node reports and skips it. Aliases and merge keys are
// refused, because with them a few lines of YAML can expand to more than fits in memory.
//
// The roles in the cluster's replicated state are not part of this package.

// Roles are the roles of a file. The value never changes; the zero value is empty.
type Roles struct {
	byName map[string]*account.Descriptor
	// withdrawn has the roles from before the file became unreadable.
	withdrawn map[string]*account.Descriptor
}

// ReadRoles returns the roles in the file and its errors. A missing file has no roles.
func ReadRoles(path string) (*Roles, []RoleError, error) {
	data, err := localfile.ReadOrAbsent(path)
	if err != nil {
		return nil, nil, err
	}
	roles, wrong := ParseRoles(data)
	return roles, wrong, nil
}

// Lookup finds a role. The descriptor is shared and must not be changed.
func (r *Roles) Lookup(name string) (*account.Descriptor, bool) {
	d, ok := r.byName[name]
	return d, ok
}

// Withdrawn reports whether the file had the role before it became unreadable. A replicated role of that name, which
// may grant more, must not take its place.
func (r *Roles) Withdrawn(name string) bool { return r.withdrawn[name] != nil }

// Names returns the names of all roles, sorted.
func (r *Roles) Names() []string { return slices.Sorted(maps.Keys(r.byName)) }

// Len returns the number of roles.
func (r *Roles) Len() int { return len(r.byName) }

// String returns a text with the number of roles.
func (r *Roles) String() string { return fmt.Sprintf("%d file roles", r.Len()) }

func (r *Roles) equal(other *Roles) bool {
	return len(r.withdrawn) == len(other.withdrawn) && maps.EqualFunc(r.byName, other.byName, func(a, b *account.Descriptor) bool { return reflect.DeepEqual(a, b) })
}

// RoleStore has the current roles of a node's file.
type RoleStore struct{ *latestRoles }

type latestRoles = localfile.Latest[Roles]

// OpenRoles reads the file and reloads it within 5 s of a change. The file and its directory
// need not exist. An unreadable file does not prevent a node from starting, and has no
// roles, as localfile.FollowGrants describes.
func OpenRoles(on machine.Machine, path string, log *slog.Logger) *RoleStore {
	var followed atomic.Pointer[latestRoles]
	parse := func(data []byte) (*Roles, localfile.InvalidLines) {
		var invalid localfile.InvalidLines
		if l := followed.Load(); l != nil && l.Unreadable() {
			return &Roles{withdrawn: l.Current().byName}, invalid
		}
		roles, wrong := ParseRoles(data)
		for _, e := range wrong {
			log.Warn("an error in the role file", "path", path, "line", e.Line, "role", e.Role, "reason", e.Err.Error())
			if !errors.Is(e, ErrDuplicateRole) {
				invalid.Add(e.Line, e.publicReason())
			}
		}
		return roles, invalid
	}
	loaded := func(r *Roles) { log.Info("loaded the roles of the file", "path", path, "roles", r.Len()) }
	followed.Store(localfile.FollowParsed(on, path, log, parse, (*Roles).equal, loaded))
	return &RoleStore{followed.Load()}
}
