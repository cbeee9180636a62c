package files

import (
	"errors"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strings"

	"jeton/internal/system/localfile"
	"jeton/model/account"
	"jeton/model/token"
)

// The files' names in a config directory.
const (
	UsersFile      = "users"
	UsersRolesFile = "users_roles"
)

const (
	maxNameLength = 1024 // bytes, of a user or a role

	// maxUserLineErrors limits the errors that are returned, for a file that is not a user
	// file at all.
	maxUserLineErrors = 100
)

// ErrDuplicateUser marks a UserLineError of a well-formed line that is used.
var ErrDuplicateUser = errors.New("repeats")

// ErrUserNoEffect marks a UserLineError of a well-formed line that names a reserved user.
var ErrUserNoEffect = errors.New("names a reserved user, for whom this file has no effect: change the password with `jeton reset-password`; the roles are fixed")

var (
	errUserNoColon = errors.New("has no ':'")
	errUserName    = errors.New("has a user name that is not 1 to 1024 printable ASCII characters without a blank at either end")
	errComment     = errors.New("seems to have a comment that does not begin with a space and '#': write it as ` # comment`")
	errRoleName    = errors.New("has a role name that is not 1 to 1024 printable ASCII characters without a blank at either end")
)

// UserLineError is an error in a line. It never quotes a malformed line, which may contain a
// password.
type UserLineError struct {
	File string // UsersFile or UsersRolesFile
	Line int    // from 1
	Err  error
}

func (e UserLineError) Error() string { return fmt.Sprintf("line %d of %s %v", e.Line, e.File, e.Err) }

// Unwrap returns the reason, for example ErrDuplicateUser.
func (e UserLineError) Unwrap() error { return e.Err }

// ParseUsers parses both files. It reports and skips malformed lines. If two lines have the
// same user, it uses the later one; lines with the same role are combined; both are
// reported too. Names with roles but no password hash are ignored. It returns the first
// 100 errors of each file.
func ParseUsers(users, roles []byte) (*Users, []UserLineError) {
	hashes, wrong := parseUsersFile(users)
	rolesOf, more := parseUsersRolesFile(roles, keyOf(hashes))
	return combine(hashes, rolesOf), append(wrong, more...)
}

// parseUsersFile returns the hashes by user.
func parseUsersFile(data []byte) (map[string]token.Hash, []UserLineError) {
	hashes := map[string]token.Hash{}
	lines := map[string]int{}
	wrong := entries(UsersFile, localfile.NewLines(data), func(number int, text string) error {
		name, hash, err := userEntry(text)
		if err != nil {
			return err
		}
		earlier := lines[name]
		hashes[name], lines[name] = hash, number
		if earlier > 0 {
			return fmt.Errorf("%w the user of line %d; the later line is used", ErrDuplicateUser, earlier)
		}
		return nil
	})
	return hashes, wrong
}

// parseUsersRolesFile returns the roles of the names for which isUser is true, sorted and each once.
// isUser also tells a name that resembles a comment from a comment.
func parseUsersRolesFile(data []byte, isUser func(string) bool) (map[string][]string, []UserLineError) {
	rolesOf := map[string][]string{}
	lines := map[string]int{}
	wrong := entries(UsersRolesFile, localfile.NewLines(data).WithNames(isUser), func(number int, text string) error {
		role, users, err := roleEntry(text)
		if err != nil {
			return err
		}
		// The words after a comma in such a comment must not get the role.
		for user := range users {
			before, _, marked := strings.Cut(user, "#")
			if (resemblesComment(user) || marked && isUser(before)) && !isUser(user) {
				return errComment
			}
		}
		for user := range users {
			if reserved(user) {
				err = ErrUserNoEffect
				continue
			}
			if has := rolesOf[user]; isUser(user) && (len(has) == 0 || has[len(has)-1] != role) {
				rolesOf[user] = append(has, role)
			}
		}
		earlier := lines[role]
		lines[role] = number
		if earlier > 0 {
			return fmt.Errorf("%w the role of line %d; both lines are used", ErrDuplicateUser, earlier)
		}
		return err
	})
	for user, roles := range rolesOf {
		slices.Sort(roles)
		rolesOf[user] = slices.Compact(roles)
	}
	return rolesOf, wrong
}

// entries calls take for every line that is not blank or a comment, and collects the
// errors.
func entries(file string, lines localfile.Lines, take func(number int, text string) error) (wrong []UserLineError) {
	for line := range lines.All() {
		err := line.Err
		if line.Entry != "" {
			err = take(line.Number, line.Entry)
		}
		if errors.Is(err, ErrDuplicateUser) && len(wrong) >= maxUserLineErrors/2 {
			continue // duplicates must not hide an invalid line
		}
		if err != nil && len(wrong) < maxUserLineErrors {
			wrong = append(wrong, UserLineError{file, line.Number, err})
		}
	}
	return wrong
}

// commentMark matches the start of a comment, also in the syntax of other programs.
var commentMark = regexp.MustCompile(`(^| )(#|;|//)|[#;] `)

// resemblesComment reports whether a name in the roles file means a user only while the
// users file has that user.
func resemblesComment(name string) bool {
	return strings.ContainsAny(name, "#;/") && commentMark.MatchString(name)
}

// keyOf returns a function that reports whether m has a key.
func keyOf[V any](m map[string]V) func(string) bool {
	return func(key string) bool {
		_, ok := m[key]
		return ok
	}
}

func userEntry(text string) (name string, hash token.Hash, err error) {
	name, hashText, ok := strings.Cut(text, ":")
	if !ok {
		return "", token.Hash{}, errUserNoColon
	}
	if !validName(name) {
		return "", token.Hash{}, errUserName
	}
	if reserved(name) {
		return "", token.Hash{}, ErrUserNoEffect
	}
	hash, err = token.ParseHash(hashText)
	if err != nil {
		return "", token.Hash{}, fmt.Errorf("has a hash that %w", err)
	}
	return name, hash, nil
}

// roleEntry returns the users as a sequence, because a line may have millions.
func roleEntry(text string) (role string, users iter.Seq[string], err error) {
	role, list, ok := strings.Cut(text, ":")
	if !ok {
		return "", nil, errUserNoColon
	}
	if role = strings.TrimSpace(role); !validName(role) {
		return "", nil, errRoleName
	}
	users = func(yield func(string) bool) {
		for user := range strings.SplitSeq(list, ",") {
			if user = strings.TrimSpace(user); user != "" && !yield(user) {
				return
			}
		}
	}
	for user := range users {
		if !validName(user) || strings.Contains(user, ":") {
			return "", nil, errUserName
		}
	}
	return role, users, nil
}

func reserved(name string) bool {
	_, ok := account.LookupReservedUser(name)
	return ok
}

func validName(name string) bool {
	if name == "" || len(name) > maxNameLength || name != strings.TrimSpace(name) {
		return false
	}
	return !strings.ContainsFunc(name, func(r rune) bool { return r < ' ' || r > '~' })
}
