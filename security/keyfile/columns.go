package keyfile

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"jeton/security/token"
)

// Column is a column of the file that has no effect on the import.
type Column struct {
	Number int    // from 1
	Name   string // in lower case; may be empty
}

// String returns a form for messages.
func (c Column) String() string {
	if c.Name == "" {
		return fmt.Sprintf("column %d (without a name)", c.Number)
	}
	return fmt.Sprintf("column %d (%.40s)", c.Number, token.Redact(c.Name))
}

// Ref returns the name of the column, or its number if a shell would need quotes for the name.
func (c Column) Ref() string {
	if plainName.MatchString(c.Name) {
		return c.Name
	}
	return strconv.Itoa(c.Number)
}

func (c Column) isIn(refs []string) bool {
	return slices.ContainsFunc(refs, func(ref string) bool {
		return ref == strconv.Itoa(c.Number) || c.Name != "" && columnName(ref) == c.Name
	})
}

// columnName returns the form in which names are compared. It reads bytes that are not UTF-8 as
// Latin-1, which is right for the accented letters of Windows-1252.
func columnName(cell string) string {
	if !utf8.ValidString(cell) {
		var latin1 []rune
		for _, b := range []byte(cell) {
			latin1 = append(latin1, rune(b))
		}
		cell = string(latin1)
	}
	return strings.ReplaceAll(strings.ToLower(strings.TrimSpace(cell)), "sha-256", "sha256")
}

var (
	plainName = regexp.MustCompile(`^[a-z][\w-]{0,39}$`)
	// limitingName is refused whatever the cells have: an empty list of scopes is a limit too.
	limitingName = regexp.MustCompile(`^exp|expir|until|valid|^role$|^scopes?$|revoked|enabled|disabled|^active$`)
	// historyName describes the past of a key, such as last_active or created_from_ip.
	historyName = regexp.MustCompile(`^(last|creat|updat|modif|activated.?(at|on|by))|changed|since$`)
)

// harmlessCells has the names that suggest a limit, each with the cells that say there is none. The
// first match counts. A list that begins with a space includes the empty cell.
var harmlessCells = []struct {
	name  *regexp.Regexp
	cells map[string]bool
}{
	{ // a mark on a dead or limited key
		regexp.MustCompile(`revo[ckq]|révo|delet|remov|destroy|discard|archiv|suspend|block|locked|banned|cancel|retire|terminat|deprecat|supersed|replaced|` +
			`compromis|leak|inactiv|deactiv|disabl|paused|frozen|gesperrt|gelöscht|read.?only|restrict|limited|single.?use|one.?time|^ro$`),
		setOf(` null \n none never false f no n 0 - faux falsch non nein`),
	},
	{ // the state of a key
		regexp.MustCompile(`status|statut|(^|[^a-z]|key|token)(state|état)$|activ(e|ated|o)($|[^a-z])|actif|aktiv|enable|usable|approved|` +
			`writ(e|able)|^(is.?)?(live|alive|allowed)$`),
		setOf("active enabled valid ok live current approved true t yes y on 1 actif aktiv activo vrai wahr oui ja"),
	},
	{ // the limit itself, where 0 and "none" can be the strictest
		regexp.MustCompile(`limit|quota|remaining|max.?use|scope|role|permission|privilege|grant|abilit|polic|access.?(level|type|mode|right|$)|` +
			`allow|whitelist|deny|cidr|subnet|referr?er|origins|audience|lifetime|sunset|deadline|ablauf|gültig|caduc|échéance|` +
			`not.?(after|before)|(end|start)s?.?(at|on|date|time)|good.?thr|` +
			`(^|[^a-z])(ips?|ttl|acls?|ends?|exp|eol|rights|perms|max.?age|methods|paths|endpoints|domains|hosts|networks?)($|[^a-z])`),
		setOf(` null \n never - -1 * all any full unlimited 0.0.0.0/0`),
	},
}

// These are words of a cell, in lower case.
var (
	saysDead = setOf("revoked disabled inactive deactivated deleted expired suspended blocked banned locked cancelled canceled " +
		"retired archived terminated compromised leaked invalid readonly restricted révoqué révoquée désactivé expiré gesperrt widerrufen")
	// excusing words come before one that is not about this key: "replaces the revoked key".
	excusing = setOf("not never non the a an replaces")
)

func setOf(words string) map[string]bool {
	set := map[string]bool{}
	for word := range strings.SplitSeq(words, " ") {
		set[word] = true
	}
	return set
}

// watchedColumn is an ignored column that the user has not named as ignorable. Ignoring it must
// not make a key stronger than it was.
type watchedColumn struct {
	Column
	harmless map[string]bool // from harmlessCells; nil if the name suggests no limit
	filled   bool            // a row has something in it
	limitsAt int             // the first line that says that a key is dead or limited, or 0
}

func watch(c Column, headerLine int) watchedColumn {
	w := watchedColumn{Column: c}
	if limitingName.MatchString(c.Name) {
		w.limitsAt = headerLine
	}
	for _, kind := range harmlessCells {
		if w.harmless == nil && kind.name.MatchString(c.Name) && !historyName.MatchString(c.Name) {
			w.harmless = kind.cells
		}
	}
	return w
}

func (w *watchedColumn) see(cell string, line int) {
	if w.limitsAt != 0 {
		return
	}
	cell = columnName(cell)
	w.filled = w.filled || cell != ""
	if w.harmless != nil && !w.harmless[cell] || describesLimit(cell) {
		w.limitsAt = line
	}
}

// describesLimit reports whether a cell says by itself that a key is dead or limited.
func describesLimit(cell string) bool {
	previous := ""
	for word := range strings.FieldsFuncSeq(cell, func(r rune) bool { return !unicode.IsLetter(r) }) {
		if saysDead[word] && !excusing[previous] || previous == "read" && word == "only" || previous == "not" && (word == "use" || word == "active" || word == "valid") {
			return true
		}
		previous = word
	}
	return cell == "read" || cell == "ro" || strings.HasPrefix(cell, "read:") || strings.HasSuffix(cell, ":read")
}

func (w *watchedColumn) refusal() RowError {
	return RowError{w.limitsAt, fmt.Sprintf("%s seems to say that a key is dead or limited, but would be ignored: "+
		"rename it to expires or roles if it has those, or else remove the keys that must not work and add --ignore-column %s", w.Column, w.Ref())}
}
