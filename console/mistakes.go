package console

import (
	"errors"
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// An error about a field stands at that field. Each control in a template ends with form.Marks, and is followed by
// the template "mistake". The page of a refused form is rendered twice. The first pass finds out which fields the
// form offers, so that an error about a hidden or locked field stays at the top.

// fieldError is an error about what was entered into a field.
type fieldError struct {
	error
	field string
	row   int // of a field that is repeated, or anyRow
}

// anyRow lets the error's text decide which row it is about.
const anyRow = -1

func (e *fieldError) Unwrap() error { return e.error }

// inField marks err as an error about a field. It returns nil if err is nil. Any error may be marked: the function refused
// uses the mark only for the statuses 400 and 401, so a cluster failure stays at the top of the page.
func inField(field string, err error) error { return inRow(field, anyRow, err) }

// inRow is inField for a field that is repeated.
func inRow(field string, row int, err error) error {
	if err == nil {
		return nil
	}
	return &fieldError{err, field, row}
}

// mistake is one reason why a form was refused.
type mistake struct {
	Text   string
	fields []string // that it may be about, the likeliest first
	row    int
}

// ID identifies the text of a mistake that has been placed.
func (m mistake) ID() string { return "mistake-" + m.fields[0] }

// refusedForm is a form that a page shows again, with its mistakes.
type refusedForm struct {
	name     string
	values   url.Values
	conflict bool // somebody else has changed what the form edits
	mistakes []mistake

	offered []string           // the form's fields, in the order of the page
	placed  map[string]mistake // by field
}

// refused returns the form that err has refused. status and text are the console's explanation of err.
func refused(name string, values url.Values, err error, status int, text string) *refusedForm {
	f := &refusedForm{name: name, values: values, conflict: status == http.StatusConflict, placed: map[string]mistake{}}
	e, knowsField := errors.AsType[*fieldError](err)
	if knowsField && (status == http.StatusBadRequest || status == http.StatusUnauthorized) {
		f.mistakes = []mistake{{text, []string{e.field}, e.row}}
	} else {
		f.mistakes = mistakesIn(err, text)
	}
	return f
}

// place gives the mistakes to the fields that the form has offered. It returns the text of the other mistakes.
func (f *refusedForm) place() (rest string) {
	var others []string
	for _, m := range f.mistakes {
		fields := slices.DeleteFunc(slices.Clone(m.fields), func(field string) bool { return !slices.Contains(f.offered, field) })
		if len(fields) == 0 {
			others = append(others, m.Text)
			continue
		}
		field, row := fields[0], m.row
		if row == anyRow {
			field, row = likeliestControl(m.Text, fields, f.values)
		}
		if earlier, has := f.placed[field]; has {
			m.Text, row = earlier.Text+" "+m.Text, earlier.row
		}
		f.placed[field] = mistake{m.Text, []string{field}, row}
	}
	return strings.Join(others, " ")
}

// Mistake returns what is wrong with a field, or nil.
func (f form) Mistake(field string) *mistake {
	if f.refused == nil {
		return nil
	}
	if m, has := f.refused.placed[field]; has {
		return &m
	}
	return nil
}

// MistakeAt is Mistake for a field that is repeated in rows.
func (f form) MistakeAt(field string, row int) *mistake {
	if m := f.Mistake(field); m != nil && m.row == row {
		return m
	}
	return nil
}

// Marks returns the attributes that tie a control to its mistake, if it has any. The first such control gets the focus.
func (f form) Marks(field string) template.HTMLAttr {
	if f.refused != nil && !slices.Contains(f.refused.offered, field) {
		f.refused.offered = append(f.refused.offered, field)
	}
	m := f.Mistake(field)
	if m == nil {
		return ""
	}
	marks := ` aria-invalid="true" aria-describedby="` + template.HTMLEscapeString(m.ID()) + `"`
	if first := slices.IndexFunc(f.refused.offered, func(other string) bool { return f.Mistake(other) != nil }); f.refused.offered[first] == field {
		marks += " autofocus"
	}
	return template.HTMLAttr(marks)
}

// MarksAt is Marks for a field that is repeated in rows.
func (f form) MarksAt(field string, row int) template.HTMLAttr {
	if m := f.Mistake(field); m != nil && m.row != row {
		return ""
	}
	return f.Marks(field)
}
