package audit

import (
	"bytes"
	"fmt"
	"path"
	"strings"
	"time"
)

// Restored is what a restore has changed.
type Restored struct {
	Records []RestoredRecords
	// Incomplete is set if the restore may have changed records that a Query can name, and that Records lacks.
	Incomplete bool
}

// RestoredRecords are the records of one kind that a restore has changed in the same way.
type RestoredRecords struct {
	Kind   string   `json:"kind"`   // such as service_token
	Change string   `json:"change"` // a verb, such as deleted
	Names  []string `json:"names"`
}

// incompleteRestore ends a line, where a search finds it without parsing the line.
const incompleteRestore = `"restored.incomplete":true}`

func (l *line) restored(r Restored) {
	var redacted []RestoredRecords
	for _, records := range r.Records {
		names := make([]string, len(records.Names))
		for i, name := range records.Names {
			names[i] = clipName(name)
		}
		redacted = append(redacted, RestoredRecords{records.Kind, records.Change, names})
	}
	if redacted != nil {
		l.value("restored.records", redacted)
	}
	if r.Incomplete {
		l.value("restored.incomplete", true)
	}
}

func (q Query) hasNames() bool { return q.Token != "" || q.Account != "" || q.Service != "" }

// selectsRestored reports whether the query's names select a record that a restore has changed.
func (q Query) selectsRestored(kind, name string) bool {
	var about subject
	var service string
	switch kind {
	case "service_token", "trust":
		account, token := path.Split(name)
		about = subject{strings.TrimSuffix(account, "/"), token}
	case "service":
		about.account, service = name, name
	case "service_account", "user", "person":
		about.account = name
	}
	return q.hasService(service) && q.isAbout(about)
}

// maxRestoredPhrases keeps the sentence of a restore short.
const maxRestoredPhrases = 5

// restoredIn describes the records of a restore that the query's names select, or returns nil.
func (q Query) restoredIn(r Record) (phrases []string) {
	selected := 0
	for _, records := range r.fields.Restored {
		for _, name := range records.Names {
			if !q.selectsRestored(records.Kind, name) {
				continue
			}
			if selected++; selected <= maxRestoredPhrases {
				phrases = append(phrases, records.Change+" the "+strings.ReplaceAll(records.Kind, "_", " ")+" "+word(name))
			}
		}
	}
	if selected > maxRestoredPhrases {
		phrases = append(phrases, fmt.Sprintf("changed %d more, which the JSON event names", selected-maxRestoredPhrases))
	}
	return phrases
}

// For returns the record with a Sentence that says what a restore did to the records that the query asks for.
func (r Record) For(q Query) Record {
	if r.fields.Restored != nil {
		r.fields.Differences = q.restoredIn(r)
	}
	return r
}

// noteIncompleteRestore adds a gap if the query might select a record whose name the line lacks.
func (s *search) noteIncompleteRestore(line []byte, at time.Time) {
	if !s.query.hasNames() || !bytes.HasSuffix(line, []byte(incompleteRestore)) || at.Before(s.query.Since) || s.tooNew(at) {
		return
	}
	if r, ok := ParseRecord(line); ok && s.query.selectsWithoutNames(r) {
		s.Gaps = append(s.Gaps, Gap{Cause: Unlisted, After: at, Before: at.Add(time.Millisecond)})
	}
}
