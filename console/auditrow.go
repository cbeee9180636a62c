package console

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"jeton/auth/audit"
	"jeton/model/person"
)

// auditRow is an event on the audit page.
type auditRow struct {
	audit.Record
	Words  []linkedText      // of its sentence
	Fields map[string]string // of its line, by names such as put.service.name
	// Batch is set if the row stands for many changes. Record is then the newest.
	Batch *batchSummary
}

// linkedText is a part of a sentence. Link may be empty.
type linkedText struct {
	Text, Link string
	Person     bool // Text is the name of an SSO user
}

// mention is a name in a sentence, and the page that shows it. An account and a service may have the same
// name, so before has the word that tells them apart.
type mention struct{ page, before, name string }

func (c *console) auditRow(r *request, record audit.Record) auditRow {
	row := auditRow{Record: record, Fields: map[string]string{}}
	var line map[string]any
	decoder := json.NewDecoder(strings.NewReader(string(record.Line)))
	decoder.UseNumber()
	_ = decoder.Decode(&line) // the search has parsed it
	flatten(row.Fields, "", line)

	rest := record.Sentence()
	for _, m := range row.mentions() {
		at := indexWord(rest, m.before+m.name)
		_, _, isPerson := person.Parse(m.name) // layout.Named links those
		if at < 0 || m.name == "" || isPerson || !r.may(routeNamed(c.routes, m.page).action) {
			continue
		}
		at += len(m.before)
		link := root + m.page + "?" + url.Values{m.page: {m.name}}.Encode()
		row.Words, rest = append(row.Words, linkedText{Text: rest[:at]}, linkedText{Text: m.name, Link: link}), rest[at+len(m.name):]
	}
	row.Words = append(row.Words, linkedText{Text: rest})
	return row
}

func flatten(into map[string]string, prefix string, object map[string]any) {
	for key, value := range object {
		switch value := value.(type) {
		case map[string]any:
			flatten(into, prefix+key+".", value)
		case []any:
			for _, element := range value {
				into[prefix+key] += fmt.Sprintln(element)
			}
		default:
			into[prefix+key] = fmt.Sprint(value)
		}
	}
}

// mentions returns the names that have a page, in the order of the sentence. A name that a caller has only
// claimed gets no link, because it may be a misplaced password.
func (row auditRow) mentions() (all []mention) {
	f, d := row.Fields, row.Decision()
	switch realm := f["user.realm"]; {
	case realm == "_service_account", row.Count() > 0, realm == "" && d.Reason != "" && d.TokenName != "" && !d.Claimed:
		all = append(all, mention{"account", "", row.User})
	case realm == "reserved", realm == "default_native":
		all = append(all, mention{"user", "", row.User})
	}
	for _, key := range slices.Sorted(maps.Keys(f)) {
		if object, isOwned := strings.CutSuffix(key, ".namespace"); isOwned {
			all = append(all, mention{"account", "of ", f[key] + "/" + f[object+".service"]})
		}
	}
	return append(all,
		mention{"service", "guards of ", d.Service}, mention{"service", "service ", d.Service}, mention{"service", "service ", f["put.service.name"]},
		mention{"account", "account ", f["put.service_account.name"]}, mention{"role", "role ", f["put.role.name"]},
		mention{"issuer", "issuer ", f["put.issuer.name"] + f["change.issuer.name"] + f["put.trust.issuer"]},
		mention{"user", "user ", f["put.user.name"] + f["change.enable.user.name"] + f["change.disable.user.name"]},
		mention{"user", "of ", f["change.password.user.name"]},
	)
}

// Usernames returns the users whom the event is by or about, unless their names are only a caller's claim.
func (row auditRow) Usernames() (names []string) {
	if !row.IsChange() && row.Fields["user.realm"] != person.Realm && row.Fields["realm"] != person.Realm {
		return nil
	}
	for key, value := range row.Fields {
		if strings.Contains(key, "user.") || strings.Contains(key, "person.") {
			names = append(names, value)
		}
	}
	return names
}

// indexWord returns where words begin in a sentence, or -1. They must not be the end of a longer word.
func indexWord(sentence, words string) int { return strings.Index(" "+sentence, " "+words) }
