package files

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"jeton/internal/system/localfile"
	"jeton/internal/text/spelling"
	"jeton/model/account"
	"jeton/model/token"
)

// ErrUnknownUserName marks a UserLineError of a well-formed line of the roles file with a name that is
// probably a mistake. The other names on the line keep their role.
var ErrUnknownUserName = errors.New("has an unknown name")

// maxUnknownNames limits the warnings of unknownNames, each of which searches all users.
const maxUnknownNames = 20

// unknownNames finds the names in the roles file that silently grant nothing.
func unknownNames(roles []byte, users *Users) (wrong []UserLineError) {
	isUser := keyOf(users.byName)
	for line := range localfile.NewLines(roles).WithNames(isUser).All() {
		role, names, err := roleEntry(line.Entry)
		if err != nil {
			continue
		}
		report := func(format string, a ...any) {
			wrong = append(wrong, UserLineError{UsersRolesFile, line.Number, fmt.Errorf("%w: %s", ErrUnknownUserName, fmt.Sprintf(format, a...))})
		}
		if lower := strings.ToLower(role); lower != role && len(wrong) < maxUnknownNames {
			if _, ok := account.ReservedRole(lower); ok {
				report("%q is not a built-in role; did you mean %q?", role, lower)
			}
		}
		for name := range names {
			if len(wrong) >= maxUnknownNames {
				return wrong
			}
			if isUser(name) || reserved(name) || resemblesComment(name) { // parseUsersRolesFile reports the last two
				continue
			}
			switch _, err := token.ParseHash(name); {
			case err == nil:
				report("it is a password hash, so the line belongs in the file %s", UsersFile)
			case isUser(role):
				report("%q is not in the file %s, but %q is; the role comes first, as in ROLE:USER,USER", name, UsersFile, role)
			case users.Len() == 0:
				report("%q is not in the file %s, which has no users", name, UsersFile)
			default:
				report("%q is not in the file %s and gets no role; the nearest name there is %q", name, UsersFile, spelling.Nearest(name, users.Names(), math.MaxInt))
			}
		}
	}
	return wrong
}
