package console

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// form has the values of a form's fields: those of a record, or what was entered if the form was refused.
type form struct {
	Again   bool // it was refused
	values  url.Values
	ofTeam  bool // the caller may save it only through a delegation
	refused *refusedForm
}

// Form returns the named form, with the stored values if it edits a record.
func (l layout) Form(name string, stored ...url.Values) form {
	if l.refused != nil && l.refused.name == name {
		return form{Again: true, values: l.refused.values, refused: l.refused}
	}
	return form{values: append(stored, nil)[0]}
}

// Query is Form for a form that changes nothing. It keeps what was entered beside its result.
func (l layout) Query(name string) form {
	if l.route.name != name {
		return form{}
	}
	return form{Again: true, values: l.r.Form, refused: l.refused}
}

// SearchForm returns the form that searches the page's list.
func (l layout) SearchForm() form {
	if !l.route.search {
		return form{}
	}
	return l.Form(l.route.name)
}

// Refused reports whether the page shows a form that was refused.
func (l layout) Refused() bool { return l.refused != nil }

// Conflict reports whether the form was refused because somebody else has changed what it edits.
func (f form) Conflict() bool { return f.refused != nil && f.refused.conflict }

// Shown returns the value of the field shown. A refused form gets the present version only together with the news of
// a conflict. Otherwise, correcting a mistake could overwrite a change that the user has not seen.
func (f form) Shown(present string) template.HTML {
	if f.Again && !f.Conflict() && f.values.Get("shown") != "" {
		return f.Text("shown")
	}
	return escaped(present)
}

// Text returns the value of a field.
func (f form) Text(field string) template.HTML { return f.TextAt(field, 0) }

// TextAt returns the value of a field that is repeated in rows.
func (f form) TextAt(field string, row int) template.HTML {
	text := strings.ReplaceAll(valueAt(f.values, field, row), "\r\n", "\n")
	if f.Again {
		return entered(text)
	}
	return escaped(text)
}

// All returns the values of a field that is repeated.
func (f form) All(field string) []string { return f.values[field] }

// Has reports whether a field has the value, as a ticked box or a selected option.
func (f form) Has(field, value string) bool { return slices.Contains(f.values[field], value) }

// Rows returns how many rows repeated fields need: those that are filled in, and two more.
func (f form) Rows(fields ...string) int {
	filled := 0
	for _, field := range fields {
		for row, value := range f.values[field] {
			if value != "" {
				filled = max(filled, row+1)
			}
		}
	}
	return filled + 2
}

func valueAt(values url.Values, field string, row int) string {
	if row < len(values[field]) {
		return values[field][row]
	}
	return ""
}

// text returns a field of the form without the spaces around it.
func (r *request) text(field string) string {
	return strings.TrimSpace(strings.ReplaceAll(r.PostForm.Get(field), "\r\n", "\n"))
}

// ticked reports whether a box is ticked.
func (r *request) ticked(field string) bool { return r.PostForm.Get(field) == "true" }

func tick(on bool) []string { return []string{strconv.FormatBool(on)} }

// oneLine returns a text as an input element can hold it.
func oneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text)
}

// edited returns what was entered over a stored text. A field that was left alone keeps what it
// cannot show, such as line breaks.
func (r *request) edited(field, stored string) string {
	if text := r.text(field); strings.TrimSpace(oneLine(text)) != strings.TrimSpace(oneLine(strings.ReplaceAll(stored, "\r\n", "\n"))) {
		return text
	}
	return stored
}

// lineOf is the value of a field for edited.
func lineOf(stored string) []string {
	return []string{oneLine(strings.ReplaceAll(stored, "\r\n", "\n"))}
}

// version identifies what a page has shown. Its form sends it back as the field shown.
func version[T any](shown T) string {
	text, err := json.Marshal(shown)
	if err != nil {
		panic(err) // it came from the state, which is JSON
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:16])
}

// checkShown refuses a form whose page has shown an older version of something.
func (r *request) checkShown(what, present string) error {
	if shown := r.PostForm.Get("shown"); shown != "" && shown != present {
		return &refusal{http.StatusConflict, "somebody else has changed " + what + " since you opened the page. Nothing was changed. Compare the page with what you entered, and send the form again"}
	}
	return nil
}
