package files

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"jeton/internal/system/localfile"
	"jeton/model/token"
)

// Errors of the functions that read and edit the files.
var (
	ErrUserExists   = errors.New("already exists")
	ErrUserNotFound = errors.New("does not exist")

	// ErrNoUsersFile: the users file does not exist.
	ErrNoUsersFile = errors.New("does not exist; adding a user creates it")

	// ErrUnwritable: the name would have another meaning in the files.
	ErrUnwritable = errors.New("cannot be written to the files: choose one of printable ASCII without ':' and ',' and without '#' at the start")
)

// MalformedUsersError refuses to edit files with malformed lines.
type MalformedUsersError struct {
	Dir   string
	Lines []UserLineError
}

func (e *MalformedUsersError) Error() string {
	reasons := make([]string, len(e.Lines))
	for i, l := range e.Lines {
		reasons[i] = l.Error()
	}
	return fmt.Sprintf("nothing was changed in %s; correct or remove these lines first: %s", e.Dir, strings.Join(reasons, "; "))
}

// ReadUsers returns the users in the files of the config directory, and the errors in these
// files, including those marked ErrUnknownUserName. It fails with ErrNoUsersFile if there is no users
// file; the roles file need not exist.
func ReadUsers(dir string) (*Users, []UserLineError, error) {
	f, err := readUserFiles(dir)
	if err != nil {
		return nil, nil, err
	}
	if f.users == nil {
		return nil, nil, f.missing()
	}
	users, wrong := ParseUsers(f.users, f.roles)
	return users, append(wrong, unknownNames(f.roles, users)...), nil
}

// AddUser adds a user with exactly these roles, and creates the files if necessary. The
// warnings of this and the next functions are sentences for the user of the command. The
// errors are the ones above, *MalformedUsersError, and those of localfile.
func AddUser(dir, name string, hash token.Hash, roles []string) (warnings []string, err error) {
	line, err := userLine(name, hash)
	if err != nil {
		return nil, err
	}
	return editUsers(dir, func(f *userFiles) ([]replacement, error) {
		if _, ok := f.current.Lookup(name); ok {
			return nil, fmt.Errorf("user %q %w", name, ErrUserExists)
		}
		newRoles, err := f.withRoles(name, roles)
		if err != nil {
			return nil, err
		}
		newUsers := replacement{UsersFile, localfile.NewLines(f.users).Append(line).Bytes()}
		if resemblesComment(name) { // the roles file can name only an existing user of this kind
			return append([]replacement{newUsers}, newRoles...), nil
		}
		// Write the roles first, so that the new user never has roles that a deleted user
		// with this name has left.
		return append(newRoles, newUsers), nil
	})
}

// DeleteUser removes a user and all of the user's roles.
func DeleteUser(dir, name string) (warnings []string, err error) {
	return editUsers(dir, func(f *userFiles) ([]replacement, error) {
		if err := f.expect(name); err != nil {
			return nil, err
		}
		newRoles, err := f.withRoles(name, nil)
		newUsers := replacement{UsersFile, replaceUser(f.users, name, "")}
		if resemblesComment(name) { // without the user, the roles of "kim #2" would be those of "kim"
			return append(newRoles, newUsers), err
		}
		// Remove the user first: roles of a name without a hash have no effect.
		return append([]replacement{newUsers}, newRoles...), err
	})
}

// SetPassword replaces a user's hash.
func SetPassword(dir, name string, hash token.Hash) (warnings []string, err error) {
	line, err := userLine(name, hash)
	if err != nil {
		return nil, err
	}
	return editUsers(dir, func(f *userFiles) ([]replacement, error) {
		if err := f.expect(name); err != nil {
			return nil, err
		}
		return []replacement{{UsersFile, replaceUser(f.users, name, line)}}, nil
	})
}

// ChangeUserRoles first adds roles to a user and then removes others. It is not an error if
// the user already has the ones to add or lacks the ones to remove.
func ChangeUserRoles(dir, name string, add, remove []string) (warnings []string, err error) {
	return editUsers(dir, func(f *userFiles) ([]replacement, error) {
		if err := f.expect(name); err != nil {
			return nil, err
		}
		user, _ := f.current.Lookup(name)
		return f.withRoles(name, without(append(append([]string{}, user.Roles...), add...), remove))
	})
}

// replacement is a file's new text.
type replacement struct {
	file string // UsersFile or UsersRolesFile
	text []byte
}

// editUsers writes the replacements that change returns, in their order, while it holds the
// lock for edits of both files.
func editUsers(dir string, change func(f *userFiles) ([]replacement, error)) (warnings []string, err error) {
	unlock, warnings, err := localfile.LockForEdit(filepath.Join(dir, UsersFile))
	if err != nil {
		return nil, err
	}
	defer unlock()
	f, err := readUserFiles(dir)
	if err != nil {
		return warnings, err
	}
	if err := f.understand(); err != nil {
		return warnings, err
	}
	replacements, err := change(f)
	if err != nil {
		return warnings, err
	}
	for _, r := range replacements { // so that a read-only file does not leave half of an edit
		if err := localfile.CheckWritable(filepath.Join(dir, r.file)); err != nil {
			return warnings, err
		}
	}
	for i, r := range replacements {
		more, err := localfile.WriteShared(filepath.Join(dir, r.file), r.text)
		warnings = append(warnings, more...)
		switch notDurable := errors.Is(err, localfile.ErrNotDurable); {
		case notDurable && i == len(replacements)-1:
			return warnings, err
		case notDurable: // a power cut could keep only the later file, and give a new user a deleted user's roles
			return warnings, localfile.Incomplete(dir, errors.New(err.Error())) // unwrapped, or it would only be a warning
		case err != nil && i > 0:
			return warnings, localfile.Incomplete(dir, fmt.Errorf("%s was written, but %s was not: %w", replacements[0].file, r.file, err))
		case err != nil:
			return warnings, err
		}
	}
	return warnings, nil
}
