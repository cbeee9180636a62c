package files

import (
	"fmt"
	"slices"
	"strings"

	"jeton/internal/system/localfile"
	"jeton/model/token"
)

// userLine returns the line of a user. It returns an error if parsing the line would give
// another name or hash.
func userLine(name string, hash token.Hash) (string, error) {
	line := name + ":" + hash.Text()
	if !localfile.IsEntry(line) || strings.Contains(name, ",") {
		return "", fmt.Errorf("user name %q %w", name, ErrUnwritable)
	}
	n, h, err := userEntry(line)
	if err != nil || n != name || h.Text() != hash.Text() {
		return "", fmt.Errorf("user name %q %w", name, ErrUnwritable)
	}
	return line, nil
}

// checkRole returns an error if parsing the line of the role would give another name.
func checkRole(role string) error {
	if text := role + ":"; localfile.IsEntry(text) {
		if r, _, err := roleEntry(text); err == nil && r == role {
			return nil
		}
	}
	return fmt.Errorf("role name %q %w", role, ErrUnwritable)
}

// replaceUser replaces the first line of the user with line and removes the others.
func replaceUser(text []byte, name, line string) []byte {
	return localfile.NewLines(text).Rewrite(func(entry string) string {
		if user, _, err := userEntry(entry); err == nil && user == name {
			entry, line = line, ""
		}
		return entry
	}).Bytes()
}

// addToRole adds the user to the role's first line, or adds such a line.
func addToRole(lines localfile.Lines, role, user string) localfile.Lines {
	done := false
	lines = lines.Rewrite(func(entry string) string {
		r, users, err := roleEntry(entry)
		if err != nil || r != role || done {
			return entry
		}
		done = true
		return roleLine(role, append(slices.Collect(users), user))
	})
	if done {
		return lines
	}
	return lines.Append(roleLine(role, []string{user}))
}

// removeFromRoles removes the user from the lines of all roles that are not in keep, and
// lines that are then empty.
func removeFromRoles(lines localfile.Lines, user string, keep []string) localfile.Lines {
	return lines.Rewrite(func(entry string) string {
		role, names, err := roleEntry(entry)
		if err != nil || slices.Contains(keep, role) {
			return entry
		}
		users := slices.Collect(names)
		if !slices.Contains(users, user) {
			return entry
		}
		if users = slices.DeleteFunc(users, func(u string) bool { return u == user }); len(users) == 0 {
			return ""
		}
		return roleLine(role, users)
	})
}

func roleLine(role string, users []string) string { return role + ":" + strings.Join(users, ",") }
