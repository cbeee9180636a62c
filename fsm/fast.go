package fsm

import (
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// Most lines of a snapshot are service tokens and outcomes. encoding/json takes 10 µs to
// read one of them. So they are read and written here, as long as they have exactly the
// form in which they are written and no character that JSON escapes. Everything else is
// left to encoding/json, with the same result.

// rareInToken has the fields for which this file and compact.go have no place. They leave a token
// that has one to encoding/json. A new field is rare without being named here.
var rareInToken = fieldsExcept[ServiceToken]("Account", "Name", "ID", "Hash", "Created", "Creator", "Expires", "LastUsed", "Tracked")

// fieldSet has the positions of some fields of the struct T.
type fieldSet[T any] []int

func fieldsExcept[T any](names ...string) (set fieldSet[T]) {
	for field := range reflect.TypeFor[T]().Fields() {
		if !slices.Contains(names, field.Name) {
			set = append(set, field.Index[0])
		}
	}
	return set
}

func (set fieldSet[T]) anySet(record *T) bool {
	v := reflect.ValueOf(record).Elem()
	return slices.ContainsFunc(set, func(i int) bool { return !v.Field(i).IsZero() })
}

// scanner reads JSON from the beginning of text. Once something is unexpected, failed is
// true and the results mean nothing.
type scanner struct {
	text   string
	failed bool
}

// skip reports whether the text continues like this, and then skips it.
func (s *scanner) skip(text string) (found bool) {
	s.text, found = strings.CutPrefix(s.text, text)
	return found
}

func (s *scanner) expect(text string) {
	if !s.skip(text) {
		s.failed = true
	}
}

// string reads the rest of a string of which the first quote was skipped.
func (s *scanner) string() string {
	value, rest, found := strings.Cut(s.text, `"`)
	if !found || !plain(value) {
		s.failed = true
	}
	s.text = rest
	return value
}

// number reads a number that is not negative.
func (s *scanner) number() int64 {
	end := 0
	for end < len(s.text) && '0' <= s.text[end] && s.text[end] <= '9' {
		end++
	}
	n, err := strconv.ParseInt(s.text[:end], 10, 64)
	if err != nil || end > 1 && s.text[0] == '0' {
		s.failed = true
	}
	s.text = s.text[end:]
	return n
}

// plain reports whether the text is the same in JSON. Do not make it stricter: existing
// compact log entries would become unreadable.
func plain(text string) bool {
	for i := range len(text) {
		if escaped[text[i]] {
			return false
		}
	}
	return true
}

// escaped has the bytes that encoding/json may not write as they are.
var escaped = func() (set [256]bool) {
	for c := range set {
		set[c] = c < ' ' || c > '~' || strings.ContainsRune(`"\<>&`, rune(c))
	}
	return set
}()

func (s *scanner) serviceToken() (t ServiceToken) {
	s.expect(`{"account":"`)
	t.Account = s.string()
	s.expect(`,"name":"`)
	t.Name = s.string()
	if s.skip(`,"id":"`) {
		t.ID = s.string()
	}
	s.expect(`,"hash":"`)
	t.Hash = Sensitive(s.string())
	s.expect(`,"created":`)
	t.Created = s.number()
	s.expect(`,"creator":{"principal":"`)
	t.Creator.Principal = s.string()
	s.expect(`,"realm":"`)
	t.Creator.Realm = s.string()
	s.expect(`}`)
	if s.skip(`,"expires":`) {
		t.Expires = s.number()
	}
	if s.skip(`,"last_used":`) {
		t.LastUsed = s.number()
	}
	t.Tracked = s.skip(`,"tracked":true`)
	s.expect(`}`)
	return t
}

// scanLine reads a line of a snapshot that has a service token, a used JWT or an outcome.
func scanLine(text string) (l line, ok bool) {
	s := scanner{text: text}
	if !s.skip(`{"outcome":{"id":"`) {
		l.Restorable, ok = ScanRestorable(text)
		return l, ok
	}
	l.Outcome = &Outcome{ID: s.string()}
	s.expect(`,"index":`)
	l.Outcome.Index = uint64(s.number())
	s.expect(`,"code":"`)
	l.Outcome.Code = Code(s.string())
	s.expect("}}\n")
	return l, !s.failed && s.text == ""
}

// appendServiceToken appends the JSON of the token, or returns nil if that is not simple.
func appendServiceToken(b []byte, t *ServiceToken) []byte {
	if rareInToken.anySet(t) || t.Created < 0 || t.Expires < 0 || t.LastUsed < 0 {
		return nil
	}
	for _, text := range []string{t.Account, t.Name, t.ID, string(t.Hash), t.Creator.Principal, t.Creator.Realm} {
		if !plain(text) {
			return nil
		}
	}
	b = append(append(b, `{"account":"`...), t.Account...)
	b = append(append(b, `","name":"`...), t.Name...)
	if t.ID != "" {
		b = append(append(b, `","id":"`...), t.ID...)
	}
	b = append(append(b, `","hash":"`...), t.Hash...)
	b = strconv.AppendInt(append(b, `","created":`...), t.Created, 10)
	b = append(append(b, `,"creator":{"principal":"`...), t.Creator.Principal...)
	b = append(append(b, `","realm":"`...), t.Creator.Realm...)
	b = append(b, `"}`...)
	if t.Expires != 0 {
		b = strconv.AppendInt(append(b, `,"expires":`...), t.Expires, 10)
	}
	if t.LastUsed != 0 {
		b = strconv.AppendInt(append(b, `,"last_used":`...), t.LastUsed, 10)
	}
	if t.Tracked {
		b = append(b, `,"tracked":true`...)
	}
	return append(b, '}')
}

// rareInOAuthToken is rareInToken for appendOAuthToken.
var rareInOAuthToken = fieldsExcept[OAuthToken]("ID", "Access", "Refresh", "Created", "Expires", "Until", "Owner", "Client")

// appendOAuthToken appends the JSON of the token, or returns nil if that is not simple. A busy
// token endpoint causes many snapshots. They are rarely read, so encoding/json reads these lines.
func appendOAuthToken(b []byte, t *OAuthToken) []byte {
	if rareInOAuthToken.anySet(t) || !t.plain() {
		return nil
	}
	b = append(append(b, `{"id":"`...), t.ID...)
	b = append(append(b, `","access":"`...), t.Access...)
	if t.Refresh != "" {
		b = append(append(b, `","refresh":"`...), t.Refresh...)
	}
	b = strconv.AppendInt(append(b, `","created":`...), t.Created, 10)
	b = strconv.AppendInt(append(b, `,"expires":`...), t.Expires, 10)
	b = strconv.AppendInt(append(b, `,"until":`...), t.Until, 10)
	b = append(append(b, `,"owner":{"username":"`...), t.Owner.Username...)
	b = append(append(append(b, `","realm":"`...), t.Owner.Realm...), '"')
	if len(t.Owner.Details) > 0 {
		b = append(append(b, `,"details":`...), t.Owner.Details...)
	}
	b = append(append(b, `},"client":{"username":"`...), t.Client.Username...)
	b = append(append(b, `","realm":"`...), t.Client.Realm...)
	return append(b, `"}}`...)
}
