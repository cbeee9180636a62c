package audit

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Entry is an event as it was read from the log's file.
type Entry struct {
	Time    time.Time
	Action  string // event.action, such as put_user or access_denied
	Outcome Outcome
	User    string
	RunBy   string // the caller that runs as User
	Address string // without the port
	Detail  string // what was changed, the action that was allowed or denied, or the token that was refused
}

// Refused is the outcome of an Entry about a credential or an action that was not accepted.
const Refused Outcome = "refused"

// readSize is how much of the end of the file Latest reads, in bytes: some thousand events.
const readSize = 1 << 20

// Latest returns the last events in the current file, the oldest first. There are none if the
// log is written to a pipe.
func (l *Log) Latest() ([]Entry, error) {
	if info, err := os.Stat(l.out.path()); err == nil && !info.Mode().IsRegular() {
		return nil, nil // opening a pipe could block, and take events from its reader
	}
	f, err := os.Open(l.out.path())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.NewSectionReader(f, max(0, info.Size()-readSize), readSize))
	var entries []Entry
	for line := range bytes.Lines(text) {
		if r, ok := ParseRecord(line); ok { // the first line may be incomplete
			entries = append(entries, r.Entry)
		}
	}
	return entries, err
}

// entry returns the Entry of a record whose fields are decoded, except for the Detail of a change.
func (r *Record) entry() (e Entry, ok bool) {
	f := &r.fields
	host, _, _ := net.SplitHostPort(f.Origin)
	at, err := time.Parse(timestamp, f.Timestamp)
	e = Entry{Time: at, Action: f.Event, Outcome: f.Outcome, User: f.User, RunBy: f.RunBy, Address: host, Detail: cmp.Or(f.Action, f.Token)}
	switch {
	case e.Outcome != "":
	case strings.HasSuffix(e.Action, "_denied") || strings.HasSuffix(e.Action, "_failed"):
		e.Outcome = Refused
	default:
		e.Outcome = Success
	}
	return e, err == nil
}

// describe writes the fields of a changed object: apps/ci/build for a service token.
func describe(changed map[string]any) string {
	for _, value := range changed {
		if inner, ok := value.(map[string]any); ok {
			return describe(inner)
		}
	}
	if changed["service"] != nil {
		return fmt.Sprint(changed["namespace"], "/", changed["service"], "/", changed["name"])
	}
	parts := []string{}
	if name, ok := changed["name"].(string); ok {
		parts = append(parts, word(name))
	}
	for _, name := range slices.Sorted(maps.Keys(changed)) {
		if value := words(changed[name]); name != "name" && value != "" {
			parts = append(parts, name+": "+value)
		}
	}
	return strings.Join(parts, ", ")
}

// words writes a decoded JSON value, or the elements of a list with spaces between them.
func words(value any) string {
	list, ok := value.([]any)
	if !ok {
		return word(fmt.Sprint(value))
	}
	all := make([]string, len(list))
	for i, element := range list {
		all[i] = word(fmt.Sprint(element))
	}
	return strings.Join(all, " ")
}

// word quotes a name that could be read as several.
func word(name string) string {
	if strings.ContainsAny(name, ` ,"`) {
		return strconv.Quote(name)
	}
	return name
}
