package console

import (
	"crypto/sha256"
	"encoding/hex"
	"html/template"
	"math"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"jeton/security"
	"jeton/security/account"
)

// A list of names is written as in CSV: commas separate the names, a name with a comma stands in
// double quotes, and a quote inside quotes is doubled. Spaces around a name do not count.

// formatNames returns the text that parseNames reads as these names.
func formatNames(names []string) string {
	written := make([]string, len(names))
	for i, name := range names {
		if written[i] = name; strings.ContainsAny(name, `,"`) {
			written[i] = quoteName(name)
		}
	}
	return strings.Join(written, ", ")
}

func quoteName(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// firstName matches a quoted or a plain name and the comma after it. encoding/csv would either
// refuse a space after the closing quote or accept a quote that is never closed.
var firstName = regexp.MustCompile(`^\s*(?:"((?:[^"]|"")*)"\s*|([^",\s][^,]*)?)(?:,|$)`)

// parseNames returns the names in text. It also returns the runs of names without quotes as they
// were written: each of them may have been meant as fewer names.
func parseNames(text string) (names, unquoted []string, err error) {
	names = []string{}
	run := 0
	for at := 0; at < len(text); {
		match := firstName.FindStringSubmatch(text[at:])
		if match == nil {
			return nil, nil, invalid(`a name in double quotes must end with a quote, before the next comma. Nothing was changed. Write the roles like this: viewer, "a,b"`)
		}
		name := strings.TrimSpace(match[2])
		if match[1] != "" {
			name = strings.ReplaceAll(match[1], `""`, `"`)
			unquoted, run = append(unquoted, text[run:at]), at+len(match[0])
		}
		if name != "" {
			names = append(names, name)
		}
		at += len(match[0])
	}
	return names, append(unquoted, text[run:]), nil
}

// enteredRoles returns the roles in a form about a user or an account that has the roles held.
func (c *console) enteredRoles(r *request, held []string) ([]string, error) {
	text := r.PostForm.Get("roles")
	roles, unquoted, err := parseNames(text)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(roles, func(role string) bool { return hasToken(role) && !slices.Contains(held, role) }) {
		return nil, tokenIn("roles")
	}
	// Somebody who types the role reports,superuser without quotes must not grant superuser.
	known := slices.Clone(held)
	if strings.Contains(text, ",") && r.may(account.ActionGetRole, "") {
		found, err := c.Security.SearchRoles(r.Context(), r.who, security.NameSearch{Text: ",", Limit: math.MaxInt})
		if err != nil {
			return nil, err
		}
		for _, role := range found.Items {
			known = append(known, role.Name)
		}
	}
	for _, role := range known {
		if !strings.Contains(role, ",") || !strings.Contains(text, role) {
			continue
		}
		if slices.ContainsFunc(unquoted, regexp.MustCompile(`(^|,)\s*`+regexp.QuoteMeta(role)+`\s*(,|$)`).MatchString) {
			return nil, invalid("[" + role + "] is the name of one role, and also a list of roles. Nothing was changed. For the one role, write " + quoteName(role) + ". For the list, put each role in double quotes")
		}
	}
	return roles, nil
}

// sameRoles is the notice after a form that has left the roles as they are.
const sameRoles = "The roles are the same as before. Nothing was changed."

// changedRoles returns the roles that are to replace those held. changed is false if there is
// nothing to save, and if there is an error.
func (c *console) changedRoles(r *request, held []string) (roles []string, changed bool, err error) {
	text, shown := r.PostForm.Get("roles"), r.PostForm.Get("shown")
	switch present := formatNames(held); {
	case !r.PostForm.Has("roles"):
		return nil, false, errForm
	case text == present, digest(text) == shown:
		return held, false, nil
	case shown != "" && shown != digest(present):
		// The form might give back a role that somebody has just taken away.
		return nil, false, &refusal{http.StatusConflict, "somebody else has changed the roles since you opened the page. Nothing was changed. Compare them with what you entered, and save again"}
	}
	roles, err = c.enteredRoles(r, held)
	return roles, err == nil && !slices.Equal(roles, held), err
}

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:16])
}

// rolesField is the field in which roles are changed.
type rolesField struct {
	Value template.HTML
	Shown string // identifies the roles that the page was made from
	Again bool   // the form was refused, and Value is what was entered
}

// RolesField returns the field for a user or an account that has the roles held.
func (l layout) RolesField(held []string) rolesField {
	text := formatNames(held)
	f := rolesField{template.HTML(template.HTMLEscapeString(text)), digest(text), l.r.PostForm.Has("roles")}
	if f.Again {
		f.Value = l.Value("roles")
	}
	return f
}
