package files

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"jeton/internal/system/localfile"
)

// userFiles has the text of both files, nil for one that does not exist, and their parsed
// content.
type userFiles struct {
	dir          string
	users, roles []byte
	current      *Users
	rolesOf      map[string][]string
}

func readUserFiles(dir string) (*userFiles, error) {
	users, err := localfile.ReadOrAbsent(filepath.Join(dir, UsersFile))
	if err != nil {
		return nil, err
	}
	roles, err := localfile.ReadOrAbsent(filepath.Join(dir, UsersRolesFile))
	if err != nil {
		return nil, err
	}
	return &userFiles{dir: dir, users: users, roles: roles}, nil
}

// understand parses the files. It returns a MalformedUsersError if a line is malformed.
func (f *userFiles) understand() error {
	hashes, wrong := parseUsersFile(f.users)
	rolesOf, more := parseUsersRolesFile(f.roles, keyOf(hashes))
	understood := func(e UserLineError) bool { return errors.Is(e, ErrDuplicateUser) || errors.Is(e, ErrUserNoEffect) }
	wrong = slices.DeleteFunc(append(wrong, more...), understood)
	if len(wrong) > 0 {
		return &MalformedUsersError{f.dir, wrong}
	}
	f.current, f.rolesOf = combine(hashes, rolesOf), rolesOf
	return nil
}

// expect returns an error if the user does not exist.
func (f *userFiles) expect(name string) error {
	if f.users == nil {
		return f.missing()
	}
	if _, ok := f.current.Lookup(name); !ok {
		return fmt.Errorf("user %q %w", name, ErrUserNotFound)
	}
	return nil
}

func (f *userFiles) missing() error {
	return fmt.Errorf("%s %w", filepath.Join(f.dir, UsersFile), ErrNoUsersFile)
}

// withRoles returns the roles file in which the name has exactly these roles, or nothing
// if it already has them.
func (f *userFiles) withRoles(name string, want []string) ([]replacement, error) {
	for _, role := range want {
		if err := checkRole(role); err != nil {
			return nil, err
		}
	}
	isUser := func(n string) bool {
		_, ok := f.current.Lookup(n)
		return ok || n == name
	}
	lines := removeFromRoles(localfile.NewLines(f.roles).WithNames(isUser), name, want)
	before, _ := parseUsersRolesFile(f.roles, isUser) // a deleted user with this name may have left roles
	for _, role := range without(want, before[name]) {
		lines = addToRole(lines, role, name)
	}
	text := lines.Bytes()
	if bytes.Equal(text, f.roles) {
		return nil, nil
	}
	// Next to a comment, one name can read as another: "kim" before " #2" as "kim #2".
	got, _ := parseUsersRolesFile(text, isUser)
	others := maps.Clone(f.rolesOf)
	delete(others, name)
	own := got[name]
	delete(got, name)
	if !slices.Equal(own, without(want, nil)) || !maps.EqualFunc(got, others, slices.Equal) {
		return nil, fmt.Errorf("nothing was changed: a comment in %s would be read as part of a user's name; move it to a line of its own", filepath.Join(f.dir, UsersRolesFile))
	}
	return []replacement{{UsersRolesFile, text}}, nil
}

// without returns the sorted distinct strings of list that are not in others.
func without(list, others []string) []string {
	rest := slices.Compact(slices.Sorted(slices.Values(list)))
	return slices.DeleteFunc(rest, func(s string) bool { return slices.Contains(others, s) })
}
